// What must hold for every kind of resource when nodes are off, the mesh splits, clocks are wrong or a card is old.
import { DAY_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import type { Conflict } from "../conflicts.ts";
import type { TestMesh } from "./test-mesh.ts";

/** One of the versions that a test saves, which all differ. Undefined stands for a resource that does not exist. */
export type Variant = 1 | 2 | 3 | 4 | undefined;

/** One resource, or one part of it, in a mesh of the nodes `a`, `b` and `c`. It does not exist yet. */
export interface ResourceUnderTest {
  readonly mesh: Pick<
    TestMesh<never, never>,
    "caller" | "clock" | "crash" | "heal" | "node" | "partition" | "restart" | "run" | "start"
  >;
  /** Saves or deletes it as a user would. */
  save(at: string, variant: Variant): Promise<unknown>;
  /** For a kind that stores something outside the node's data directory; see `TestNode.copyCard`. */
  readonly copyCard?: (at: string) => () => void;
  read(at: string): Promise<Variant>;
  conflicts(at: string): Promise<readonly Conflict[]>;
}

const NODES = ["a", "b", "c"];
/** Enough for the slowest kind to repair the document. */
const SETTLE_MS = 20_000;

interface Split {
  readonly title: string;
  readonly before: Variant;
  /** The edits on `a`, which reaches `c`. */
  readonly onA: readonly Variant[];
  readonly onB: readonly Variant[];
}

const SPLITS: readonly Split[] = [
  { title: "two edits", before: 1, onA: [2], onB: [3] },
  { title: "one edit against several", before: 1, onA: [2], onB: [4, 1, 3] },
  { title: "an edit against a later deletion", before: 1, onA: [2], onB: [undefined] },
  { title: "a deletion against a later edit", before: 1, onA: [undefined], onB: [2] },
  { title: "one name created twice", before: undefined, onA: [1], onB: [2] },
];

/** Lead of the clock of `a`, in days. */
const CLOCK_LEADS = [0, 365, -365];

/** Runs the resource store's contract against one kind. */
export function describeResourceContract(kind: string, create: () => Promise<ResourceUnderTest>): void {
  const start = async () => new Trial(await create());
  const cases = SPLITS.flatMap((split) => CLOCK_LEADS.map((leadDays) => ({ ...split, leadDays })));

  describe(`${kind}, as a resource`, () => {
    it.each(cases)("can restore the loser of $title, with a clock $leadDays days ahead", async (split) => {
      const trial = await start();
      await trial.split(split, split.leadDays);
      const winner = await trial.agreedVariant();
      const losers = [split.onA.at(-1), split.onB.at(-1)].filter((variant) => variant !== winner);
      expect(losers).toHaveLength(1);
      await trial.resolve("restore", "c");
      expect(await trial.agreedVariant()).toBe(losers[0]);
      expect(await trial.agreedConflicts()).toEqual([]);
    });

    it("has no conflict if both sides delete it", async () => {
      const trial = await start();
      await trial.split({ before: 1, onA: [undefined], onB: [undefined] });
      expect(await trial.agreedConflicts()).toEqual([]);
    });

    // A kind that runs on nodes has its own among these.
    it.each([
      ["a", "b", "c"],
      ["b", "c", "a"],
      ["c", "a", "b"],
    ])("has no conflict if %s was off during edits on %s and %s", async (off, one, other) => {
      const trial = await start();
      await trial.save(off, 1);
      trial.mesh.crash(off);
      await trial.save(one, 2);
      await trial.mesh.restart(one);
      await trial.save(other, undefined);
      await trial.save(one, 3);
      await trial.save(other, 4);
      await trial.mesh.start(off);
      expect([await trial.agreedVariant(), await trial.agreedConflicts()]).toEqual([4, []]);
    });

    it.each([
      ["an edit", 2],
      ["a deletion", undefined],
    ] as const)("keeps %s that an old card has forgotten", async (_what, variant) => {
      const trial = await start();
      await trial.save("b", 1);
      const useOldCard = trial.copyCard("b");
      await trial.save("b", variant);
      trial.mesh.crash("b");
      useOldCard();
      await trial.mesh.start("b", { isCardChanged: true });
      expect([await trial.agreedVariant(), await trial.agreedConflicts()]).toEqual([variant, []]);
    });

    it("does not list a discarded edit again when a node returns with it", async () => {
      const trial = await start();
      await trial.save("a", 1);
      trial.mesh.partition(["b"]);
      await trial.save("a", 2);
      await trial.save("b", 3);
      trial.mesh.crash("c");
      trial.mesh.heal();
      await trial.settle();
      await trial.resolve("discard", "b");
      await trial.mesh.start("c");
      expect(await trial.agreedConflicts()).toEqual([]);
    });

    it("lists an edit that the old card of its own node has overwritten", async () => {
      const trial = await start();
      await trial.save("a", 1);
      const useOldCard = trial.copyCard("a");
      await trial.save("a", 2);
      trial.mesh.crash("a");
      useOldCard();
      trial.mesh.partition(["a"]);
      await trial.mesh.start("a", { isCardChanged: true });
      for (const variant of [3, 4] as const) await trial.save("a", variant);
      trial.mesh.heal();
      const winner = await trial.agreedVariant();
      await trial.resolve("restore", "b");
      expect(new Set([winner, await trial.agreedVariant()])).toEqual(new Set([2, 4]));
    });
  });
}

class Trial {
  readonly mesh: ResourceUnderTest["mesh"];
  readonly #resource: ResourceUnderTest;

  constructor(resource: ResourceUnderTest) {
    this.mesh = resource.mesh;
    this.#resource = resource;
  }

  copyCard(at: string): () => void {
    return this.#resource.copyCard?.(at) ?? this.mesh.node(at).copyCard();
  }

  settle(): Promise<void> {
    return this.mesh.clock.advance(SETTLE_MS);
  }

  async save(at: string, variant: Variant): Promise<void> {
    await this.#resource.save(at, variant);
    await this.mesh.clock.advance(1_000);
  }

  async split({ before, onA, onB }: Omit<Split, "title">, leadDays = 0): Promise<void> {
    if (before !== undefined) await this.save("a", before);
    const { clock } = this.mesh.node("a");
    this.mesh.partition(["b"]);
    clock.jumpTo(clock.now() + leadDays * DAY_MS);
    for (const variant of onA) await this.save("a", variant);
    for (const variant of onB) await this.save("b", variant);
    clock.jumpTo(this.mesh.node("b").clock.now());
    this.mesh.heal();
  }

  /** Restores or discards the only conflict. */
  async resolve(action: "discard" | "restore", at: string): Promise<void> {
    const conflicts = await this.mesh.run(this.#resource.conflicts(at));
    expect(conflicts).toHaveLength(1);
    await this.mesh.run(Promise.resolve(conflicts[0]?.[action]?.(this.mesh.caller({ at }), undefined)));
    await this.settle();
  }

  agreedVariant(): Promise<Variant> {
    return this.#agreed((at) => this.#resource.read(at));
  }

  agreedConflicts(): Promise<string[]> {
    return this.#agreed(async (at) =>
      (await this.mesh.run(this.#resource.conflicts(at))).map(({ key }) => key),
    );
  }

  async #agreed<Value>(read: (at: string) => Promise<Value>): Promise<Value> {
    await this.settle();
    const first = await read("a");
    for (const at of NODES.slice(1)) expect(await read(at), `on ${at}`).toEqual(first);
    return first;
  }
}
