// Features: identity, nodes, pins
import { cpSync } from "node:fs";
import { join } from "node:path";
import type { NodeMachine } from "@pi-controller/schema";
import { afterEach, describe, expect, it } from "vitest";
import { nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { clientOf, codeOf, drive, reserveOutput } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

/** Starts a second machine with a copy of a running peer's data, as after a memory card was copied. */
async function startCopy(original: PeerProcess, flags: readonly string[]): Promise<PeerProcess> {
  const dataDirectory = join(cleanup.temporaryDirectory(), "copy");
  cpSync(original.dataDirectory, dataDirectory, { recursive: true });
  const { access, name } = original;
  return cleanup.peer(await PeerProcess.start({ name, dataDirectory, access, flags }));
}

async function machinesOf(peer: PeerProcess, node: string): Promise<readonly NodeMachine[]> {
  return (await peer.nodes()).find(({ id }) => id === node)?.machines ?? [];
}

/** Decides at one peer which machine stays the node. */
async function keep(asked: PeerProcess, node: string, kept: PeerProcess): Promise<void> {
  const { run } = await waitFor(`${kept.url} is one of the machines`, async () =>
    (await machinesOf(asked, node)).find(({ urls }) => urls.includes(kept.url)),
  );
  const { password } = asked.access;
  const answer = await asked.send("POST", `/api/v2/nodes/${node}/keep-machine`, { run, password });
  expect(answer).toMatchObject({ status: 204 });
}

describe("two machines with one identity", () => {
  it("are detected, and drive no pins until an admin chooses one", async () => {
    const [first, second, original] = await startMesh(cleanup, 3);
    const node = await nodeOf(original);
    const pump = await reserveOutput(clientOf(first), node, "GPIO17", { ttlMs: null });
    expect((await drive(clientOf(first), pump, "high")).observed.value?.level).toBe("high");

    const copy = await startCopy(original, ["--no-mdns", "--join", first.meshAddress]);
    for (const peer of [first, second, original, copy]) {
      await waitFor(
        `${peer.name} at ${peer.url} tells of both machines`,
        async () => (await machinesOf(peer, node)).length === 2,
      );
    }
    for (const peer of [first, second]) {
      const events = async () =>
        (await peer.request("/api/v2/events?type=security.identity.duplicated")).body;
      await expect.poll(events).toMatchObject({ items: [{ node }] });
    }
    for (const peer of [first, original, copy]) {
      expect(await codeOf(drive(clientOf(peer), pump, "low"))).toBe("FAILED_PRECONDITION");
      expect(await codeOf(reserveOutput(clientOf(peer), node, "GPIO22"))).toBe("FAILED_PRECONDITION");
      expect(await codeOf(clientOf(peer).gpio.stop(node, "test"))).toBe("FAILED_PRECONDITION");
    }
    for (const peer of [original, copy]) expect(peer.log).toContain("Another machine has the identity");

    await keep(second, node, original);
    await waitFor("the copy is to be set up anew", async () => (await copy.session()).state === "unclaimed");
    expect((await copy.session()).node).not.toBe(node);
    await waitFor(
      "the original drives its pins again",
      async () => (await codeOf(drive(clientOf(first), pump, "high"))) === undefined,
    );
    for (const peer of [first, second, original]) {
      await expect.poll(() => machinesOf(peer, node)).toEqual([]);
    }
  });

  it("detect each other without a third node, and share the admin's decision", async () => {
    const original = cleanup.peer(
      await PeerProcess.start({ name: "pi-a", dataDirectory: join(cleanup.temporaryDirectory(), "pi-a") }),
    );
    await original.claim("alone");
    const node = await nodeOf(original);
    const pump = await reserveOutput(clientOf(original), node, "GPIO17", { ttlMs: null });
    const copy = await startCopy(original, []);
    for (const peer of [original, copy]) {
      await waitFor(
        `${peer.url} knows of both machines`,
        async () => (await machinesOf(peer, node)).length === 2,
      );
      expect(await codeOf(drive(clientOf(peer), pump, "high"))).toBe("FAILED_PRECONDITION");
    }
    // Also after a restart, from the first moment.
    await original.kill("SIGKILL");
    const restarted = cleanup.peer(
      await PeerProcess.start({
        name: "pi-a",
        dataDirectory: original.dataDirectory,
        access: original.access,
      }),
    );
    expect(await codeOf(drive(clientOf(restarted), pump, "high"))).toBe("FAILED_PRECONDITION");

    await keep(copy, node, copy);
    await waitFor(
      "the original is to be set up anew",
      async () => (await restarted.session()).state === "unclaimed",
    );
    await waitFor(
      "the copy drives its pins",
      async () => (await codeOf(drive(clientOf(copy), pump, "high"))) === undefined,
    );
  });
});
