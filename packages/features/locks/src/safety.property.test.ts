// Random clients and faults. LOCK_SEEDS=1-500 runs more seeds than the suite does, and LOCK_SEEDS=17 repeats one.
import { pick, randomInteger, shuffle, sleep } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import type { LockEngine } from "./engine.ts";
import type { Lease } from "./locks.ts";
import { History } from "./testing/history.ts";
import { LockMesh } from "./testing/lock-mesh.ts";

const [firstSeed = 1, lastSeed = firstSeed] = (process.env.LOCK_SEEDS ?? "1-4").split("-").map(Number);
const seeds = Array.from({ length: lastSeed - firstSeed + 1 }, (_, index) => firstSeed + index);

const FAULTY_MS = 90_000;
const CLIENTS = 4;
const MAX_MACHINES = 6;
/** The fastest and slowest clock differ by almost the whole allowance. */
const DRIFT = 0.0049;

class Scenario {
  readonly mesh: LockMesh;
  readonly history = new History();
  isRunning = true;
  readonly #rates = new Map<NodeId, number>();
  readonly #impaired = new Set<NodeId>();
  #lastNote = 0;

  constructor(seed: number) {
    this.mesh = new LockMesh({
      seed,
      writeMs: 200,
      timing: { checkIntervalMs: 2_000, replaceAfterMs: 2_000, requestTimeoutMs: 1_500 },
      links: {
        latencyMs: 10,
        latencySpreadMs: 9,
        lossFraction: 0.03,
        duplicateFraction: 0.1,
        reorderFraction: 0.15,
        reorderDelayMs: 2_000,
      },
    });
  }

  /** Acquires, renews and releases through random peers, and often goes on renewing a lease that has ended. */
  async client(): Promise<void> {
    const { random } = this.mesh;
    while (this.isRunning) {
      await this.#pause(500);
      const request = { name: "door", holder: "", ttlMs: pick(random, [1_000, 3_000]) ?? 0, waitMs: 1_000 };
      const lease = await this.#obtain((engine) => engine.acquirer.acquire(request));
      if (lease === undefined) continue;
      if (random.next() < 0.5) await this.#setNote(lease);
      for (let renewals = randomInteger(random, 5); renewals > 0; renewals--) {
        await this.#pause(lease.ttlMs * (random.next() < 0.2 ? 2 : 0.4));
        await this.#obtain((engine) => engine.leases.renew(lease));
      }
      if (random.next() < 0.3) continue;
      this.history.releasing(lease);
      await this.#call((engine) => engine.leases.release(lease));
    }
  }

  async faults(): Promise<void> {
    while (this.isRunning) {
      const undo = this.#fault();
      this.mesh.clock.setTimer(undo, this.mesh.random.next() ** 2 * 8_000);
      await this.#pause(3_000);
    }
  }

  #fault(): () => void {
    const { mesh } = this;
    const { network, random } = mesh;
    const ids = shuffle(
      random,
      mesh.nodes.map(({ id }) => id),
    );
    const [id = "", other = id] = ids;
    const disk = mesh.disk(id);
    const impair = (begin: () => void, end: () => void) => {
      if (this.#impaired.has(id)) return () => {};
      this.#impaired.add(id);
      begin();
      return () => {
        this.#impaired.delete(id);
        end();
      };
    };
    switch (randomInteger(random, 10)) {
      case 0:
        return network.partition([ids.slice(0, ids.length >> 1), ids.slice(ids.length >> 1)]);
      case 1:
        return network.cutOneWay(id, other);
      case 2:
        return impair(
          () => network.pause(id),
          () => network.resume(id),
        );
      case 3:
        return impair(
          () => Object.assign(disk, { isBroken: true }),
          () => Object.assign(disk, { isBroken: false }),
        );
      case 4:
        if (mesh.nodes.length < MAX_MACHINES && mesh.set !== undefined) void mesh.grow(1);
        mesh.node(id).clock.jumpTo(random.next() * Date.UTC(2040, 0));
        return () => {};
      case 5:
        void this.#call((engine) => engine.leases.revoke("door"));
        return () => {};
      case 6:
      case 7:
        return impair(
          () => mesh.crash(id),
          () => this.#start(id),
        );
      default:
        impair(
          () => mesh.crash(id),
          () => this.#start(id),
        )();
        return () => {};
    }
  }

  #start(id: NodeId): void {
    const rate = 1 + DRIFT * (this.mesh.random.next() < 0.5 ? -1 : 1);
    this.#rates.set(id, rate);
    this.mesh.node(id).clock.setRate(rate);
    void this.mesh.start(id);
  }

  async #setNote(lease: Lease): Promise<void> {
    const note = ++this.#lastNote;
    await this.#call(async (engine) => {
      await engine.leases.setNote(lease, String(note), 3_600_000);
      this.history.noted(note);
    });
  }

  #obtain(request: (engine: LockEngine) => Promise<Lease | undefined>): Promise<Lease | undefined> {
    return this.#call(async (engine, id) => {
      const lease = await request(engine);
      if (lease === undefined || this.#engineOf(id) !== engine) return undefined;
      const nowMs = this.mesh.clock.monotonic();
      const leftMs = (lease.validUntilMs - this.mesh.node(id).clock.monotonic()) / (this.#rates.get(id) ?? 1);
      this.history.held(lease, nowMs, nowMs + leftMs);
      return lease;
    });
  }

  /** @returns undefined if the call fails, or its peer dies meanwhile */
  async #call<T>(work: (engine: LockEngine, id: NodeId) => Promise<T>): Promise<T | undefined> {
    const { clock, nodes, random } = this.mesh;
    const id = pick(random, nodes)?.id ?? "";
    const engine = this.#engineOf(id);
    if (engine === undefined || this.#impaired.has(id)) return undefined;
    try {
      return await Promise.race([work(engine, id), sleep(clock, 6_000).then(() => undefined)]);
    } catch (error) {
      if (error instanceof MeshError && ["ABORTED", "UNAVAILABLE"].includes(error.code)) return undefined;
      throw error;
    }
  }

  #engineOf(id: NodeId): LockEngine | undefined {
    return this.mesh.isRunning(id) ? this.mesh.at(id) : undefined;
  }

  #pause(upToMs: number): Promise<void> {
    return sleep(this.mesh.clock, this.mesh.random.next() * upToMs);
  }
}

describe("under random faults", () => {
  it.each(seeds)(
    "a lock never has two holders, a decreasing token or a lost note (seed %i)",
    async (seed) => {
      const scenario = new Scenario(seed);
      const { history, mesh } = scenario;
      await mesh.grow(1 + (seed % 4));
      const running = Promise.all([
        scenario.faults(),
        ...Array.from({ length: CLIENTS }, () => scenario.client()),
      ]);
      await mesh.clock.advance(FAULTY_MS);
      scenario.isRunning = false;
      mesh.network.links.change({ lossFraction: 0, reorderFraction: 0 });
      await mesh.run(running);
      await mesh.clock.advance(15_000);

      const last = await mesh.hold("a", { waitMs: 30_000 });
      history.held(last, mesh.clock.monotonic(), mesh.clock.monotonic());
      expect(history.violations).toEqual([]);
      expect(history.grants).toBeGreaterThan(1);
      const { items } = await mesh.run(mesh.at("a").voters());
      expect(items.filter(({ state }) => state !== "ready")).toEqual([]);
    },
  );
});
