import type { RootAccess } from "@pi-controller/hosts";
import { describe, expect, it } from "vitest";
import { installRestic, packagesFor } from "./programs.ts";

const nothing = { docker: null, compose: null, caddy: null, restic: null };
const debian13 = new Map(
  Object.entries({ "docker.io": "26.1.5", "docker-cli": "26.1.5", "docker-compose": "2.26.1" }),
);

describe("the packages to install", () => {
  it("are all of Debian's on a new system", () => {
    expect(packagesFor(nothing, debian13)).toEqual([
      "docker.io",
      "docker-cli",
      "docker-compose",
      "caddy",
      "restic",
    ]);
  });

  it("match a Docker from Docker's own sources", () => {
    const candidates = new Map([...debian13, ["docker-compose-plugin", "2.40.0"]]);
    const versions = { ...nothing, docker: "28.0.0", caddy: "2.10.0" };
    expect(packagesFor(versions, candidates)).toEqual(["docker-compose-plugin", "restic"]);
  });

  it("cannot be chosen on Debian 12, whose Compose is too old", () => {
    expect(() => packagesFor(nothing, new Map([["docker-compose", "1.29.2"]]))).toThrow(
      "docker-compose-plugin",
    );
  });
});

it("does not update the package lists again for each attempt to install restic without the internet", async () => {
  const files = new Set<string>();
  const commands: (string | undefined)[] = [];
  const access: Pick<RootAccess, "run" | "write"> = {
    write: async (path) => void files.add(path),
    async run(program, [path = "", , , command]) {
      if (program === "env") commands.push(command);
      return { exitCode: 1, stdout: program === "find" && files.has(path) ? path : "", stderr: "" };
    },
  };
  const install = () => installRestic(access as RootAccess, async () => undefined);
  await expect(install()).rejects.toThrow("Backups need restic");
  await expect(install()).rejects.toThrow("Backups need restic");
  expect(commands).toEqual(["update", "install", "install"]);
});
