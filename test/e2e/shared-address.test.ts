// Features: mesh-address
import { execFileSync } from "node:child_process";
import { directClient, type RootAccess } from "@pi-controller/hosts";
import { addressActions, type SharedAddress } from "@pi-controller/mesh-address/root";
import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Ethernet, type Host } from "../support/namespaces.ts";
import { Cleanup } from "../support/peer-process.ts";

const VIRTUAL = "10.99.0.50";
const cleanup = new Cleanup();
afterEach(() => cleanup.run());

/** The script that the product has keepalived run after it has taken the address. */
async function masterScript({ address }: Host): Promise<string> {
  const files = new Map<string, string>();
  const access: Pick<RootAccess, "read" | "write" | "run"> = {
    read: async (path) => files.get(path),
    write: async (path, text) => void files.set(path, text),
    run: async () => ({ exitCode: 0, stdout: "", stderr: "" }),
  };
  const shared: SharedAddress = {
    address: VIRTUAL,
    interface: "eth0",
    own: address,
    peers: [],
    routerId: 50,
    priority: 100,
    page: { address: "127.0.0.1", port: 8_080 },
  };
  await directClient(addressActions, access as RootAccess).shareAddress(shared);
  const path = /notify_master "(.*)" root/.exec([...files.values()].join("\n"))?.[1];
  return files.get(path ?? "") ?? expect.unreachable("keepalived runs no script");
}

function run({ namespace }: Host, script: string): string {
  return execFileSync("ip", ["netns", "exec", namespace, "sh", "-ec", script], { encoding: "utf8" });
}

function addresses(host: Host, filter: string): readonly string[] {
  return run(host, `ip -4 address show dev eth0 ${filter}`).match(/(?<=inet )[\d.]+/g) ?? [];
}

describe.skipIf(skipWithout(capabilities.namespaces))("the virtual address", () => {
  it("is marked deprecated so that flannel skips it, but only on a node that already has it", async () => {
    const lan = new Ethernet();
    cleanup.add(() => lan.remove());
    const pi = lan.addHost("pi");
    const script = await masterScript(pi);
    run(pi, script);
    expect(addresses(pi, "")).toEqual([pi.address]);

    run(pi, `ip address add ${VIRTUAL}/32 dev eth0`);
    run(pi, script);
    expect(addresses(pi, "-deprecated")).toEqual([pi.address]);
    expect(addresses(pi, "deprecated permanent")).toEqual([VIRTUAL]);
    expect(run(pi, `ip route get ${VIRTUAL}`)).toMatch(/^local /);
  });
});
