import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, describe, expect, it } from "vitest";
import { createJoinToken } from "../../scripts/mesh-setup.ts";
import { bundleDirectory } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { joinsByItself, startMeshOn, startOn } from "../support/hosts.ts";
import { Ethernet } from "../support/namespaces.ts";
import { allSee, Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

const NAMES = ["pi-a", "pi-b", "pi-c"];

function ethernet(options?: { readonly multicast: boolean }): Ethernet {
  const made = new Ethernet(options);
  cleanup.add(() => made.remove());
  return made;
}

describe.skipIf(skipWithout(capabilities.namespaces))("peers on one Ethernet without a default route", () => {
  it("find each other by mDNS alone, and join with the tokens on their cards", async () => {
    const lan = ethernet();
    const hosts = new Map(NAMES.map((name) => [name, lan.addHost(name)]));
    const peers = await startMeshOn(cleanup, hosts, { meshName: "plug-in" });
    for (const peer of peers) {
      const { discovery } = await peer.mesh();
      expect(discovery.filter(({ status }) => status === "active").map((entry) => entry.interface)).toContain(
        "eth0",
      );
    }
    // The clients know nothing about the mesh yet, and run on a separate machine.
    const laptop = lan.addHost("laptop");
    const [program, ...args] = [...laptop.wrapper, join(bundleDirectory, "pictl"), "nodes", "discover"];
    const { stdout } = await promisify(execFile)(program, args, {
      env: { ...process.env, NODE: process.execPath },
    });
    expect(stdout.trim().split("\n")).toHaveLength(1 + NAMES.length);
    expect(stdout).toMatch(/^plug-in +pi-c +https:\/\/10\.99\.0\.3:\d+$/m);
    // The token is gone from the card, so that anyone who takes the card later cannot use it.
    for (const { dataDirectory } of peers) {
      expect(existsSync(join(dataDirectory, "..", "join-token"))).toBe(false);
    }
  });

  it("are admitted later if no member was running when they started", async () => {
    const lan = ethernet();
    const first = await startOn(cleanup, lan.addHost("pi-a"), "pi-a");
    const access = await first.claim("late");
    const joinToken = await createJoinToken((path, init) => first.request(path, init), access);
    await first.kill("SIGTERM");
    const early = await startOn(cleanup, lan.addHost("pi-b"), "pi-b", { joinToken, access });
    expect((await early.session()).state).toBe("unclaimed");
    const again = cleanup.peer(await first.again(["--listen", "0.0.0.0", "--mdns"]));
    await joinsByItself(early);
    await allSee([again, early], ["pi-a", "pi-b"], "alive");
  });

  it("join by token and address without multicast, and log why mDNS found no peers", async () => {
    const lan = ethernet({ multicast: false });
    const [firstHost, ...otherHosts] = NAMES.map((name) => lan.addHost(name));
    if (firstHost === undefined) throw new Error("There is no first host");
    // The default ports.
    const ports = ["--port", "8080", "--mesh-port", "4101"];
    const first = await startOn(cleanup, firstHost, "pi-a", { flags: ports });
    const access = await first.claim("no-multicast");
    const joinToken = await createJoinToken((path, init) => first.request(path, init), access);
    // It stays alone, and logs why.
    await waitFor("the log says that nobody answered", () =>
      first.log.includes("No other members of this mesh found by mDNS"),
    );
    expect(first.log).toContain("--join");
    const others = await Promise.all(
      otherHosts.map(async (host, index) => {
        const flags = [...ports, "--join", firstHost.address];
        const peer = await startOn(cleanup, host, NAMES[index + 1] ?? "", { joinToken, access, flags });
        await joinsByItself(peer);
        return peer;
      }),
    );
    await allSee([first, ...others], NAMES, "alive");
  });
});
