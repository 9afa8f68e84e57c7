import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { NodePage } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type AskApi, becomesMember, claimMesh, type MeshAccess } from "../../scripts/mesh-setup.ts";
import { architectures, ownArchitecture } from "../../scripts/package/architecture.ts";
import { capabilities, emulator, skipWithout } from "../capabilities.ts";
import { json } from "../support/acts.ts";
import { CONTAINER_IMAGE, containerImage } from "../support/container-image.ts";
import { Containerd } from "../support/containerd.ts";
import { askOver, commandOver } from "../support/machines/installed-peer.ts";
import { Ethernet, type Host } from "../support/namespaces.ts";
import { Cleanup } from "../support/peer-process.ts";
import { makeKit, resetCodeIn } from "../support/reset-code.ts";
import { waitFor } from "../support/wait.ts";

const PREPARED_WITHIN_MS = 900_000;
/** Capabilities that containerd gives root in a container, except NET_BIND_SERVICE, the only one that compose.yaml keeps. */
const droppedCapabilities = [
  ...["AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_RAW"],
  ...["SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"],
];
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.containers))("the container image, in containerd", () => {
  let host: Host;
  let laptop: Host;
  let containerd: Containerd;
  let data: string;
  let access: MeshAccess;

  beforeAll(async () => {
    const archive = await containerImage(cleanup, ownArchitecture());
    const ethernet = new Ethernet();
    cleanup.add(() => ethernet.remove());
    [host, laptop] = [ethernet.addHost("pi-a"), ethernet.addHost("laptop")];
    containerd = await Containerd.start(cleanup, { network: host.namespace });
    await containerd.importImage(archive);
    data = cleanup.temporaryDirectory("pi-controller-container-");
  });

  const ask: AskApi = (path, request) => askOver({ host: laptop }, { host })(path, request);
  /** Like compose.yaml: host networking, a volume, and almost none of root's capabilities. */
  const start = async (name: string) => {
    await containerd.ctr(
      ...["run", "--detach", "--net-host", "--read-only", "--env", "PI_CONTROLLER_GPIO_DRIVER=simulated"],
      ...["--mount", `type=bind,src=${data},dst=/var/lib/pi-controller,options=rbind:rw`],
      ...["/run/pi-controller", "/tmp"].flatMap((path) => ["--mount", `type=tmpfs,dst=${path},options=rw`]),
      ...droppedCapabilities.flatMap((capability) => ["--cap-drop", `CAP_${capability}`]),
      ...[CONTAINER_IMAGE, name],
    );
    const answers = async () => (await ask("/api/v2/session")).status === 200;
    await waitFor("the peer answers", answers);
  };
  const stop = async (name: string) => {
    await containerd.ctr("task", "kill", "--signal", "SIGTERM", name);
    const hasEnded = async () => !(await containerd.ctr("task", "list")).includes("RUNNING");
    await waitFor("the container has ended", hasEnded, { everyMs: 500 });
    await containerd.ctr("container", "delete", name);
  };

  it("serves a node that can be set up, and keeps its mesh in a volume", async () => {
    await start("first");
    const command = ["pi-controller", "status"];
    const status = await containerd.ctr("task", "exec", "--exec-id", "status", "first", ...command);
    const [, code = ""] = /Set-up code +(\S+)/.exec(status) ?? [];
    access = await claimMesh(ask, { code, meshName: "garden" });
    await becomesMember(ask);
    await stop("first");
    await start("second");
    expect((await ask("/api/v2/session")).body).toMatchObject({ state: "member", meshName: "garden" });
  });

  it("runs the output guard", async () => {
    const command = commandOver(ask, access);
    const { items } = await command<NodePage>("GET", "nodes");
    const diagnosis = async () => JSON.stringify(await command("GET", `nodes/${items[0]?.id}/doctor`));
    await expect.poll(diagnosis).toMatch(/A test trip took effect.*whole container/);
  });

  it("keeps Perl off the PATH, where it would enable jobs without a sandbox", async () => {
    const command = ["sh", "-c", "command -v perl || echo none"];
    expect(await containerd.ctr("task", "exec", "--exec-id", "perl", "second", ...command)).toContain("none");
  });

  it("resets a password with the code from pi-controller recover", async () => {
    const { password } = access;
    const kitKey = await makeKit(commandOver(ask, access), password);
    const shown = await containerd.ctr(
      "task",
      "exec",
      "--exec-id",
      "recover",
      "second",
      "pi-controller",
      "recover",
    );
    const request = { kitKey, resetCode: resetCodeIn(shown), newPassword: password };
    expect(await ask("/api/v2/recovery", json("POST", request))).toMatchObject({ status: 200 });
  });
});

describe.skipIf(skipWithout(capabilities.otherProcessor))(
  "the container image for the other architecture",
  () => {
    it(
      "has all libraries that its program needs",
      async () => {
        const architecture = ownArchitecture() === "arm64" ? "amd64" : "arm64";
        const archive = await containerImage(cleanup, architecture);
        const directory = cleanup.temporaryDirectory("pi-controller-container-");
        const root = join(directory, "root");
        mkdirSync(root);
        const tar = (...args: readonly string[]) => execFileSync("tar", args, { cwd: directory });
        tar("-xf", archive);
        const [manifest] = JSON.parse(tar("-xOf", archive, "manifest.json").toString()) as {
          Layers: string[];
        }[];
        for (const layer of manifest?.Layers ?? []) tar("-xzf", layer, "-C", root);
        const [program = ""] = emulator;
        const command = ["-L", root, join(root, "usr/lib/pi-controller/node"), "-p", "process.arch"];
        expect(execFileSync(program, command).toString().trim()).toBe(architectures[architecture]);
      },
      PREPARED_WITHIN_MS,
    );
  },
);
