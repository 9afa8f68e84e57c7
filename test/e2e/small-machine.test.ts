// `npm run bench -- small-machine` also limits the CPU time, and puts the peer in a mesh of 20.
// Features: backups
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import type { Cgroup } from "../support/cgroup.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { backUpDuringLogin, launchPeer, smallCgroup } from "../support/small-machine.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.cgroups))("a peer with 200 MB", () => {
  let cgroup: Cgroup;
  let peer: PeerProcess;

  beforeAll(async () => {
    cgroup = smallCgroup(cleanup, 1);
    peer = await launchPeer(cleanup, { name: "small", wrapper: cgroup.wrapper });
    await peer.claim("small");
  });

  it("uses the settings for a small machine", async () => {
    await expect.poll(() => peer.log).toContain('"memoryProfile":"small"');
  });

  it("serves its page", async () => {
    const page = await (await fetch(peer.url)).text();
    const assets = [...page.matchAll(/(?:src|href)="([^"]+\.(?:js|css))"/g)].map(([, path = ""]) => path);
    expect(assets).not.toEqual([]);
    for (const path of assets) {
      const answer = await fetch(new URL(path, peer.url));
      expect([answer.status, (await answer.bytes()).length > 0], path).toEqual([200, true]);
    }
  });

  it("makes a backup during a login, but skips the trial restore that would not fit", async () => {
    expect(await backUpDuringLogin(peer)).toMatchObject({
      summary: { nodes: ["small"] },
      trial: { state: "skipped", problem: expect.stringContaining("of free memory") },
    });
  });

  it("never ran out of memory", () => {
    expect([peer.running, cgroup.oomKills()]).toEqual([true, 0]);
  });
});
