import { execFileSync } from "node:child_process";
import { chownSync, existsSync, mkdirSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import { localAccess, type RootAccess } from "@pi-controller/hosts";
import { assert, describe, expect, it } from "vitest";
import { readComposeOutput } from "../plan/index.ts";
import { temporaryFolder } from "../testing/folder-data.ts";
import { findNewMounts, giveMountsToOwners } from "./mount-owners.ts";

interface Case {
  readonly imageUser?: string;
  readonly user?: string;
  readonly source?: string;
  readonly isReadOnly?: boolean;
  readonly isVolume?: boolean;
  /** Makes the source a file of the revision. */
  readonly mode?: number;
}

/** @returns the owner that `chown` is given, which only root could really run */
async function ownerGiven(
  { imageUser = "", isReadOnly = false, isVolume = false, mode, source = "data", user = "" }: Case,
  project = temporaryFolder(),
): Promise<string | undefined> {
  const image = temporaryFolder();
  writeFileSync(`${image}/passwd`, "node:x:1000:1000::/:/bin/sh\nnode-red:x:1001:1002::/:/bin/sh\n");
  const local = localAccess();
  let owner: string | undefined;
  const access: RootAccess = {
    ...local,
    async run(program, args, options) {
      const isChown = program === "chown";
      if (program !== "docker" && !isChown) return local.run(program, args, options);
      if (isChown) owner = args.at(-2);
      const stdout =
        args[0] === "cp" ? execFileSync("tar", ["-cf-", "-C", image, "passwd"]).toString() : "id";
      return { exitCode: 0, stdout, stderr: "" };
    },
  };
  const volumes = [{ type: "bind", source: `${project}/${source}`, target: "/data", read_only: isReadOnly }];
  const output = {
    services: {
      web: { user, volumes: isVolume ? [{ type: "volume", source: "v", target: "/v" }] : volumes },
    },
    volumes: { v: { driver_opts: { o: "bind", device: `${project}/${source}` } } },
  };
  const { config } = readComposeOutput({ config: JSON.stringify(output), messages: "" });
  assert(config);
  const revision = temporaryFolder();
  if (mode !== undefined) writeFileSync(`${revision}/${source}`, "", { mode });
  const images = { web: { id: "sha256:1", volumes: [], user: imageUser } };
  const mounts = await findNewMounts(access, { name: "wiki", folder: project, config }, images, revision);
  await giveMountsToOwners(access, project, mounts);
  return owner;
}

describe("a relative mount", () => {
  it.each<[Case, string]>([
    [{ imageUser: "node-red" }, "1001:1002"],
    [{ imageUser: "node" }, "1000:1000"],
    [{ imageUser: "472" }, "472"],
    [{ imageUser: "472", user: "1000:20" }, "1000:20"],
  ])("is created for the user of %j", async (service, owner) => {
    const project = temporaryFolder();
    expect(await ownerGiven(service, project)).toBe(owner);
    expect(existsSync(`${project}/data`)).toBe(true);
  });

  it.each<[string, Case]>([
    ["the service runs as root", { imageUser: "node-red", user: "0:0" }],
    ["the image has no such user", { user: "stranger" }],
    ["it is read-only", { user: "1000", isReadOnly: true }],
    ["it is outside the project", { user: "1000", source: "../elsewhere" }],
  ])("is left to Docker if %s", async (_case, service) => {
    expect(await ownerGiven(service)).toBeUndefined();
  });

  it("is created for root too if a volume is bound to it", async () => {
    const project = temporaryFolder();
    expect(await ownerGiven({ isVolume: true }, project)).toBeUndefined();
    expect(existsSync(`${project}/data`)).toBe(true);
  });

  it("belongs to the service's user even if it is read-only, but only if it is a private file", async () => {
    expect(await ownerGiven({ user: "1000", isReadOnly: true, mode: 0o600 })).toBe("1000");
    expect(await ownerGiven({ user: "1000", isReadOnly: true, mode: 0o644 })).toBeUndefined();
  });

  it.each([
    ["goes to a service's new user", false, "1001"],
    ["keeps its owner in an adopted folder", true, undefined],
  ])("that is a private file %s", async (_claim, isAdopted, owner) => {
    const project = `${temporaryFolder()}/project`;
    if (isAdopted) symlinkSync(temporaryFolder(), project);
    else mkdirSync(project);
    writeFileSync(`${project}/data`, "", { mode: 0o600 });
    if (userInfo().uid === 0) chownSync(`${project}/data`, 1000, 1000);
    expect(await ownerGiven({ user: "1001", mode: 0o600 }, project)).toBe(owner);
  });

  it("is readable for all if it is a private file that services share under different users", async () => {
    const project = temporaryFolder();
    const path = `${project}/key`;
    writeFileSync(path, "", { mode: 0o600 });
    const mounts = ["472", "65534"].map((owner) => ({ path, owner, isPrivateFile: true }));
    await giveMountsToOwners(localAccess(), project, mounts);
    expect(statSync(path).mode & 0o777).toBe(0o644);
  });

  it("stays private in an adopted folder, even if services share it under different users", async () => {
    const project = `${temporaryFolder()}/project`;
    symlinkSync(temporaryFolder(), project);
    const path = `${project}/key`;
    writeFileSync(path, "", { mode: 0o600 });
    // Only root may give a file to another user, so the test's own user comes under two names.
    const { uid, username } = userInfo();
    const mounts = [`${uid}`, username].map((owner) => ({ path, owner, isPrivateFile: true }));
    await giveMountsToOwners(localAccess(), project, mounts);
    expect(statSync(path).mode & 0o777).toBe(0o600);
  });

  it("keeps its owner once it exists", async () => {
    const project = temporaryFolder();
    mkdirSync(`${project}/data`);
    expect(await ownerGiven({ user: "1000" }, project)).toBeUndefined();
  });

  it("is not created behind a symbolic link", async () => {
    const [project, other] = [temporaryFolder(), temporaryFolder()];
    symlinkSync(other, `${project}/data`);
    expect(await ownerGiven({ user: "1000", source: "data/new" }, project)).toBeUndefined();
    expect(existsSync(`${other}/new`)).toBe(false);
  });
});
