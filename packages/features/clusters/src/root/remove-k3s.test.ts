import { chmodSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { directClient, NOT_FOUND_EXIT_CODE, type ProgramResult } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type K3sMachine, startK3sMachine } from "../testing/k3s-machine.ts";
import { writeK3sFiles } from "../testing/k3s-program.ts";
import { type K3sClient, k3sActions } from "./index.ts";

const DATA = "/var/lib/rancher/k3s";
const COMMANDS = "/usr/local/bin";

let machine: K3sMachine;
beforeEach(async () => {
  machine = await startK3sMachine();
});
afterEach(() => machine.stop());

const files = () => writeK3sFiles(machine.directory, "v1.37.1+k3s1");
const pathOf = (path: string): string => join(machine.root, path);
const namesIn = (folder: string): string[] => readdirSync(pathOf(folder)).toSorted();
const textOf = (path: string): string => readFileSync(pathOf(path), "utf8");

/** The machine's host, with the result of one program overridden. */
function hostWhere(name: string, outcome: () => Promise<ProgramResult>): K3sClient {
  const { access } = machine;
  return directClient(k3sActions, {
    ...access,
    run: (program, args, options) => (program === name ? outcome() : access.run(program, args, options)),
  });
}

describe("the K3s data folder", () => {
  it("does not count as a foreign K3s if it is empty or holds only lost+found", async () => {
    mkdirSync(pathOf(DATA), { recursive: true });
    expect((await machine.host.k3s()).state).toBe("removed");
    mkdirSync(pathOf(`${DATA}/lost+found`));
    expect((await machine.host.k3s()).state).toBe("removed");
    await machine.put(`${DATA}/server/token`, "theirs");
    expect((await machine.host.k3s()).state).toBe("foreign");
  });

  it("is emptied but kept on removal if it is a symlink to another disk", async () => {
    mkdirSync(pathOf("/mnt/ssd/lost+found"), { recursive: true });
    mkdirSync(pathOf("/var/lib/rancher"), { recursive: true });
    symlinkSync(pathOf("/mnt/ssd"), pathOf(DATA));
    await machine.host.installK3s(files());
    await machine.host.removeK3s();
    expect(namesIn(DATA)).toEqual(["lost+found"]);
  });
});

it("lists a volume without its size when measuring takes too long", async () => {
  await machine.put(`${DATA}/storage/pvc-1_default_photos/1.jpg`, "photo");
  const host = hostWhere("du", () => Promise.reject(new MeshError("DEADLINE_EXCEEDED", "du took too long")));
  expect(await host.k3sVolumes()).toEqual([{ path: `${DATA}/storage/pvc-1_default_photos`, bytes: null }]);
});

describe("removing K3s", () => {
  it("uses K3s' own iptables on a machine that has none", async () => {
    await machine.host.installK3s(files());
    const scripts = {
      "iptables-save": "printf '%s\\n' '-A INPUT -j ACCEPT' '-A PREROUTING -j CNI-HOSTPORT-DNAT'",
      "iptables-restore": 'cat > "$HOME/restored"',
    };
    for (const [name, script] of Object.entries(scripts)) {
      await machine.put(`${DATA}/data/current/bin/aux/${name}`, `#!/bin/sh\n${script}\n`);
      chmodSync(pathOf(`${DATA}/data/current/bin/aux/${name}`), 0o755);
    }
    const notFound = { exitCode: NOT_FOUND_EXIT_CODE, stdout: "", stderr: "" };
    await hostWhere("iptables-save", async () => notFound).removeK3s();
    expect(textOf("/restored")).toBe("-A INPUT -j ACCEPT\n");
  });

  it("deletes the configuration of network plug-ins, but not Podman's", async () => {
    await machine.host.installK3s(files());
    const kept = ["87-podman.conflist", "88-mine.conflist.cilium_bak"];
    for (const name of ["05-cilium.conflist", "10-kuberouter.conflist", "calico-kubeconfig", ...kept])
      await machine.put(`/etc/cni/net.d/${name}`, "");
    await machine.host.removeK3s();
    expect(namesIn("/etc/cni/net.d")).toEqual(kept);
  });

  it("deletes only the network namespaces of pods", async () => {
    await machine.host.installK3s(files());
    for (const name of ["cni-1234", "vpn"]) await machine.put(`/run/netns/${name}`, "");
    await machine.host.removeK3s();
    expect(namesIn("/run/netns")).toEqual(["vpn"]);
  });
});

describe("the commands bundled with K3s", () => {
  it("are installed and removed together with K3s", async () => {
    await machine.host.installK3s(files());
    expect(namesIn(COMMANDS)).toEqual(["crictl", "ctr", "k3s", "k3s-killall.sh", "kubectl"]);
    expect(textOf(`${COMMANDS}/kubectl`)).toBe(textOf(`${COMMANDS}/k3s`));
    await machine.host.removeK3s();
    expect(namesIn(COMMANDS)).toEqual([]);
  });

  it("never replace, shadow or remove commands that were installed separately", async () => {
    await machine.put(`${COMMANDS}/kubectl`, "theirs");
    await machine.put(`${COMMANDS}/k3s-killall.sh`, "theirs");
    await machine.put("/usr/bin/ctr", "theirs");
    symlinkSync("k3s", pathOf(`${COMMANDS}/crictl`));
    await machine.host.installK3s(files());
    expect(namesIn(COMMANDS)).not.toContain("ctr");
    await machine.host.removeK3s();
    expect(namesIn(COMMANDS)).toEqual(["crictl", "k3s-killall.sh", "kubectl"]);
    expect([textOf(`${COMMANDS}/kubectl`), textOf(`${COMMANDS}/k3s-killall.sh`)]).toEqual([
      "theirs",
      "theirs",
    ]);
  });

  it("are kept on removal if they were replaced after installation", async () => {
    await machine.host.installK3s(files());
    rmSync(pathOf(`${COMMANDS}/kubectl`));
    await machine.put(`${COMMANDS}/kubectl`, "theirs");
    await machine.host.removeK3s();
    expect(namesIn(COMMANDS)).toEqual(["kubectl"]);
  });
});
