// Features: nodes, pins
import { mkdirSync, readdirSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { mountSmallDisk } from "@pi-controller/runtime/testing";
import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { clientOf, drive, levelOf, reserveOutput } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

/** Starts a mesh of one peer. */
async function startMember(dataDirectory: string): Promise<PeerProcess> {
  const peer = cleanup.peer(await PeerProcess.start({ name: "pi-x", dataDirectory, flags: ["--no-mdns"] }));
  await peer.claim("full-disk");
  return peer;
}

describe.skipIf(skipWithout(capabilities.mounts))("a full disk", () => {
  it("rejects writes with a clear error, serves reads, and recovers", async () => {
    const disk = mountSmallDisk(24);
    cleanup.add(() => disk.remove());
    const directory = join(disk.path, "data");
    mkdirSync(directory);
    const peer = await startMember(directory);
    const ballast = join(disk.path, "ballast");
    let size = 24 * 1024 * 1024;
    // Fills whatever is left, in ever smaller pieces.
    for (let piece = 0; size >= 512; piece++, size = Math.floor(size / 2)) {
      try {
        writeFileSync(`${ballast}${piece}`, Buffer.alloc(size));
      } catch (error) {
        expect(error).toMatchObject({ code: "ENOSPC" });
      }
    }
    let refused = 0;
    for (let index = 0; index < 400 && refused === 0; index++) {
      const labels = Object.fromEntries(
        Array.from({ length: 60 }, (_, key) => [`key-${key}`, "v".repeat(60)]),
      );
      const body = {
        address: `127.3.${Math.floor(index / 250)}.${1 + (index % 250)}`,
        name: `machine-${index}`,
        labels,
      };
      const answer = await peer.send("POST", "/api/v2/nodes", body);
      if (answer.status === 201) continue;
      expect(answer).toMatchObject({ body: { code: "RESOURCE_EXHAUSTED" } });
      expect(JSON.stringify(answer.body)).toMatch(/disk|space/i);
      // The refused write was not applied.
      expect(await peer.stateOf(`machine-${index}`)).toBeUndefined();
      refused++;
    }
    expect(refused).toBe(1);
    expect((await peer.request("/api/v2/nodes")).status).toBe(200);
    for (const name of readdirSync(disk.path)) if (name.startsWith("ballast")) rmSync(join(disk.path, name));
    await waitFor(
      "writes work again",
      async () =>
        (await peer.send("POST", "/api/v2/nodes", { address: "127.1.0.9", name: "after" })).status === 201,
      { everyMs: 250 },
    );
  });

  it("or a read-only one lets the peer start, keep its pins, report the problem and recover", async () => {
    const disk = mountSmallDisk(32);
    cleanup.add(() => disk.remove());
    const directory = join(disk.path, "data");
    mkdirSync(directory);
    let peer = await startMember(directory);
    const client = clientOf(peer);
    const owner = (await peer.mesh()).node;
    const pump = await reserveOutput(client, owner, "GPIO17", { ttlMs: null, keep: true });
    await drive(client, pump, "high");
    const ballast = join(disk.path, "ballast");
    const disks = [
      {
        problem: "full",
        code: "RESOURCE_EXHAUSTED",
        // Fills all but a few kB.
        spoil: () => {
          const { bavail, bsize } = statfsSync(disk.path);
          writeFileSync(ballast, Buffer.alloc((bavail - 4) * bsize));
        },
        mend: () => rmSync(ballast),
      },
      {
        problem: "read-only",
        code: "UNAVAILABLE",
        spoil: () => disk.remount("ro"),
        mend: () => disk.remount("rw"),
      },
    ];
    for (const [index, { problem, code, spoil, mend }] of disks.entries()) {
      const node = { address: `127.1.0.${index + 1}`, name: problem };
      await peer.kill("SIGKILL");
      spoil();
      peer = cleanup.peer(await peer.again());
      expect(await peer.session()).toMatchObject({ state: "member", storage: problem });
      expect(peer.log).toContain(`${directory} is ${problem}`);
      const now = clientOf(peer);
      await waitFor("its pin is driven again", async () => (await levelOf(now, pump)) === "high");
      const refused = await peer.send("POST", "/api/v2/nodes", node);
      expect(refused.body).toMatchObject({ code, detail: expect.stringContaining(`is ${problem}`) });
      mend();
      await waitFor(
        "writes work again",
        async () => (await peer.send("POST", "/api/v2/nodes", node).catch(() => undefined))?.status === 201,
        { everyMs: 250 },
      );
      expect((await peer.session()).storage).toBeNull();
      expect(await levelOf(clientOf(peer), pump)).toBe("high");
    }
  });
});
