import { randomBytes } from "node:crypto";
import { Documents } from "@pi-controller/document";
import { SimulatedDisk, SimulatedStore } from "@pi-controller/document/simulated";
import { MemoryDisk, memoryState, TestSignatures } from "@pi-controller/feature/testing";
import { AddressBook } from "@pi-controller/mesh";
import { SimulatedNetwork, simulatedSigner } from "@pi-controller/mesh/simulated";
import type { CallContext } from "@pi-controller/procedures";
import { seededRandom, silentLogger, startAll, stopAll } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { contestFormat } from "./contest.ts";
import { keepMachine } from "./contract/index.ts";
import { dismissedMachinesCollection } from "./duplicate-registry.ts";
import { createIdentity, type Identity } from "./identity.ts";
import { manifest } from "./manifest.ts";

const NODE = "12D3KooWNode";

/** One machine that runs as the node, with a disk and a network of its own. */
interface Machine {
  readonly url: string;
  readonly identity: Identity;
  readonly documents: Documents;
  /** The callbacks that it has received. */
  readonly told: string[];
  stop(): Promise<void>;
}

describe("two machines with one identity that only see each other", () => {
  let clock: VirtualClock;
  let cards: Record<"copy" | "original", MemoryDisk>;
  const machines = new Map<string, Machine>();
  /** How many signatures were checked. */
  let checked = 0;
  beforeEach(() => {
    clock = new VirtualClock();
    cards = { copy: new MemoryDisk(), original: new MemoryDisk() };
  });
  afterEach(async () => {
    for (const machine of machines.values()) await finish(machine.stop());
    machines.clear();
  });

  /** Verifying proofs takes event loop turns, but no virtual time. */
  async function finish<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const done = work.finally(() => {
      isDone = true;
    });
    done.catch(() => undefined);
    while (!isDone) {
      await new Promise((resolve) => setTimeout(resolve, 1));
      await clock.advance(10);
    }
    return done;
  }

  async function pass(durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += 500) {
      await clock.advance(500);
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
  }

  /** Starts a run of the node on the named machine. */
  async function start(name: keyof typeof cards): Promise<Machine> {
    const random = seededRandom(1);
    const hub = new SimulatedNetwork({ clock, random });
    const disk = new SimulatedDisk({ clock, random });
    const process = hub.createPeer(NODE, { addressBook: new AddressBook(), logger: silentLogger });
    const documents = new Documents({
      ...process,
      random,
      logger: silentLogger,
      store: new SimulatedStore({ disk }),
      reachablePeers: () => [],
    });
    const users = new TestSignatures();
    const signatures = users.forNode();
    const told: string[] = [];
    const url = `https://${name}`;
    const identity = createIdentity(
      {
        signer: simulatedSigner(NODE),
        introduction: { introduce: async () => {}, answer: async () => new Uint8Array() },
        documents,
        contestFile: memoryState(manifest, cards[name], { clock }).open("contest", contestFormat),
        nodes: { all: () => [NODE], nameOf: (node) => node },
        describe: () => ({ hostName: "pi", urls: [url], startedAt: new Date(clock.now()).toISOString() }),
        ask: async (asked, question) => {
          const machine = machines.get(asked);
          if (machine === undefined) throw new MeshError("UNAVAILABLE", "Nobody answers there");
          return machine.identity.answer(question);
        },
        random,
        trust: users,
        signatures: {
          ...signatures,
          problemOf(signed) {
            checked++;
            return signatures.problemOf(signed);
          },
        },
        confirm: async (password) => {
          if (password !== "right") throw new MeshError("UNAUTHENTICATED", "Wrong password");
        },
        onFound: () => {},
        onContested: () => void told.push("contested"),
        onSettled: (outcome) => void told.push(outcome),
        now: () => clock.now(),
        clock,
        logger: silentLogger,
      },
      { self: NODE, runId: randomBytes(16).toString("hex") },
    );
    const services = [documents, ...identity.services];
    const machine = { url, identity, documents, told, stop: () => stopAll(services) };
    machines.set(url, machine);
    await finish(startAll(services, new AbortController().signal));
    return machine;
  }

  async function startBoth(): Promise<readonly [Machine, Machine]> {
    const [original, copy] = [await start("original"), await start("copy")];
    copy.identity.meet([original.url]);
    original.identity.meet([copy.url]);
    await pass(1_000);
    expect([original.told, copy.told]).toEqual([["contested"], ["contested"]]);
    return [original, copy];
  }

  function keep(asked: Machine, run: string, password = "right"): Promise<unknown> {
    const context = { signIntent: async (digest: string) => `ada/${digest}` } as unknown as CallContext;
    const [procedure] = asked.identity.procedures;
    expect(procedure?.definition).toBe(keepMachine);
    return finish(procedure?.run({ id: NODE, run, password }, context) ?? Promise.resolve());
  }

  it("reject a request that is not signed with the node's key", async () => {
    const [{ identity }] = await startBoth();
    const question = { challenge: "0".repeat(64), signature: "A".repeat(86) };
    expect(() => identity.answer(question)).toThrow("not signed with this node's key");
  });

  it("both learn which one to keep, whichever of them received the decision", async () => {
    const [original, copy] = await startBoth();
    await keep(copy, original.identity.run);
    expect(copy.told).toEqual(["contested"]);
    await pass(15_000);
    expect(original.told).toEqual(["contested", "kept"]);
    expect(copy.told).toEqual(["contested", "dismissed"]);
    expect(original.identity.machinesOf(NODE)).toEqual([]);
  });

  it("are listed as a problem until an admin decides", async () => {
    const [original] = await startBoth();
    expect(original.identity.problems()).toMatchObject([{ title: `${NODE} runs on two machines` }]);
    await keep(original, original.identity.run);
    expect(original.identity.problems()).toEqual([]);
  });

  it("stay in conflict while its file is unreadable, and can be settled afterwards", async () => {
    const [original, copy] = await startBoth();
    await finish(original.stop());
    cards.original.unreadable.add("identity-contest");
    const restarted = await start("original");
    expect(await restarted.identity.wasContested()).toBe(true);
    cards.original.unreadable.clear();
    await keep(copy, original.identity.run);
    await pass(15_000);
    expect(restarted.told).toEqual(["kept"]);
  });

  it("stay in conflict across a restart until an admin decides", async () => {
    const [original, copy] = await startBoth();
    await finish(original.stop());
    const restarted = await start("original");
    expect(await restarted.identity.wasContested()).toBe(true);
    // Uses the run id that users saw when the conflict was detected.
    await keep(copy, original.identity.run);
    await pass(15_000);
    expect(restarted.told).toEqual(["kept"]);
    expect(copy.told).toEqual(["contested", "dismissed"]);
    await finish(restarted.stop());
    expect(await (await start("original")).identity.wasContested()).toBe(false);
  });

  it("ignore a decision with a wrong password or a forged signature", async () => {
    const [original, copy] = await startBoth();
    await expect(keep(copy, copy.identity.run, "wrong")).rejects.toThrow("Wrong password");
    await expect(keep(copy, "0".repeat(32))).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    const forged = {
      run: original.identity.run,
      node: NODE,
      keep: copy.identity.run,
      decidedAt: "2026-01-01T00:00:00Z",
    };
    const dismissed = original.documents.mesh.collection(dismissedMachinesCollection);
    await finish(dismissed.put(forged.run, { ...forged, signature: "ada/of-something-else" }));
    await pass(30_000);
    expect([original.told, copy.told]).toEqual([["contested"], ["contested"]]);
  });

  it("find the real decision among many forged ones, without rechecking them all each time", async () => {
    const [original, copy] = await startBoth();
    const decidedAt = "2026-01-01T00:00:00Z";
    const forged = Array.from({ length: 1_200 }, (_, index) => {
      const run = index.toString(16).padStart(32, "0");
      return { run, node: NODE, keep: run, decidedAt, signature: "ada/of-something-else" };
    });
    const { mesh } = original.documents;
    checked = 0;
    await finish(
      mesh.transact((transaction) => {
        for (const each of forged) transaction.put(dismissedMachinesCollection, each.run, each);
      }),
    );
    await expect.poll(() => checked).toBe(forged.length);
    checked = 0;
    for (const run of ["d".repeat(32), "e".repeat(32), "f".repeat(32)]) {
      const more = { run, node: NODE, keep: run, decidedAt, signature: "ada/of-something-else" };
      await finish(mesh.collection(dismissedMachinesCollection).put(run, more));
    }
    expect(checked).toBeLessThan(10);
    await keep(original, original.identity.run);
    await pass(15_000);
    expect([original.told, copy.told]).toEqual([
      ["contested", "kept"],
      ["contested", "dismissed"],
    ]);
  });

  it("ignore their own URL and one that does not respond", async () => {
    const machine = await start("original");
    machine.identity.meet([machine.url, "https://gone"]);
    await pass(5_000);
    expect(machine.told).toEqual([]);
  });
});
