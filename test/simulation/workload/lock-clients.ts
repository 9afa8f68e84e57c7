import type { Lease } from "@pi-controller/locks";
import { revokeLock } from "@pi-controller/locks/contract";
import { contextOf } from "@pi-controller/pins/testing";
import { pick, type Random, randomInteger, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type Holding, noteOf } from "../locks/lock-history.ts";
import type { LockMember, LockMembers } from "../locks/lock-members.ts";
import type { World } from "../world/world.ts";
import type { Workload } from "./workload.ts";

export interface LockClientsOptions {
  readonly locks: number;
  readonly clientsPerLock: number;
}

const TTLS_MS = [1_000, 3_000, 8_000];
const WAITS_MS = [0, 0, 4_000];
const KEEP_NOTE_MS = 3_600_000;
/** A client gives up on a peer that is dead or paused after this long, in addition to the wait that it asked for. */
const PATIENCE_MS = 5_000;

/**
 * Programs compete for a few locks. They renew through any peer, leave notes, and then release the lock or let it expire. They
 * run outside the mesh, so a lease counts until its end even if the peer that granted it is gone.
 */
export class LockClients implements Workload {
  readonly name = "locks";
  /** By lock. */
  readonly holdings = new Map<string, Holding[]>();
  /** The locks that have yet to be granted after the end of the workload. Their clients keep trying. */
  readonly awaited = new Set<string>();
  readonly #members: LockMembers;
  readonly #options: LockClientsOptions;
  #isOver = false;

  constructor(members: LockMembers, options: LockClientsOptions) {
    this.#members = members;
    this.#options = options;
  }

  begin(world: World): void {
    for (let lock = 0; lock < this.#options.locks; lock++) {
      const name = `lock-${lock}`;
      const holdings: Holding[] = [];
      this.holdings.set(name, holdings);
      for (let index = 0; index < this.#options.clientsPerLock; index++) {
        const random = world.random(`client ${index} of ${name}`);
        void this.#repeat(new LockClient({ world, random, members: this.#members, holdings }, name));
      }
    }
  }

  end(): void {
    this.#isOver = true;
    for (const name of this.holdings.keys()) this.awaited.add(name);
  }

  async #repeat(client: LockClient): Promise<void> {
    while (!this.#isOver) await client.takeTurn();
    while (this.awaited.has(client.lock)) await client.takeTurn(() => this.awaited.delete(client.lock));
  }
}

interface LockClientComponents {
  readonly world: World;
  readonly random: Random;
  readonly members: LockMembers;
  /** Where it records its grants. */
  readonly holdings: Holding[];
}

class LockClient {
  readonly lock: string;
  readonly #world: World;
  readonly #random: Random;
  readonly #members: LockMembers;
  readonly #holdings: Holding[];
  /** A renewal that is answered after the release does not count. */
  readonly #released = new WeakSet<Holding>();

  constructor({ world, random, members, holdings }: LockClientComponents, lock: string) {
    this.lock = lock;
    this.#world = world;
    this.#random = random;
    this.#members = members;
    this.#holdings = holdings;
  }

  /** Tries to acquire the lock, and holds it for a while. */
  async takeTurn(onGrant?: () => void): Promise<void> {
    const { clock } = this.#world;
    await sleep(clock, 200 + 1_500 * this.#random.next());
    const member = this.#anyMember();
    if (member === undefined) return;
    const ttlMs = pick(this.#random, TTLS_MS) ?? 0;
    const waitMs = pick(this.#random, WAITS_MS) ?? 0;
    const holding = await this.#answerOf(this.#acquire(member, ttlMs, waitMs), waitMs);
    if (holding === undefined) return;
    onGrant?.();
    let notes = 0;
    for (let renewals = randomInteger(this.#random, 4); renewals > 0; renewals--) {
      if (this.#random.next() < 0.5) void this.#answerOf(this.#setNote(member, holding, ++notes));
      if (this.#random.next() < 0.05) void this.#answerOf(this.#revoke());
      // Now and then the renewal comes just too late.
      await sleep(clock, 1.1 * ttlMs * this.#random.next() ** 2);
      if ((await this.#answerOf(this.#renew(holding))) === "lost") break;
    }
    // Also when the lease is lost: a late note or release must not affect the next holder.
    if (this.#random.next() < 0.5) await this.#answerOf(this.#setNote(member, holding, ++notes));
    if (this.#random.next() < 0.8) await this.#answerOf(this.#release(holding));
  }

  async #acquire(member: LockMember, ttlMs: number, waitMs: number): Promise<Holding | undefined> {
    const { clock } = this.#world;
    const requestedMs = clock.monotonic();
    const lease = await member.locks.acquire({ name: this.lock, ttlMs, waitMs, holder: member.machine.name });
    if (lease === undefined) return undefined;
    const holding = {
      lease,
      requestedMs,
      grantedMs: clock.monotonic(),
      untilMs: endOf(member, lease),
      notes: 0,
    };
    this.#holdings.push(holding);
    this.#trace(
      member,
      holding,
      `is granted until ${holding.untilMs.toFixed()}, with the note ${lease.note}`,
    );
    return holding;
  }

  async #renew(holding: Holding): Promise<"lost" | undefined> {
    const member = this.#anyMember();
    if (member === undefined) return undefined;
    const lease = await member.locks.renew(holding.lease);
    this.#trace(
      member,
      holding,
      lease === undefined ? "is lost" : `is renewed until ${endOf(member, lease).toFixed()}`,
    );
    if (lease === undefined) return "lost";
    if (lease.token !== holding.lease.token) {
      this.#world.violation(
        "lock-tokens",
        `${this.lock}: a renewal turned token ${holding.lease.token} into ${lease.token}`,
      );
    }
    if (!this.#released.has(holding)) holding.untilMs = Math.max(holding.untilMs, endOf(member, lease));
    return undefined;
  }

  async #setNote(member: LockMember, holding: Holding, number: number): Promise<void> {
    if (!member.isRunning()) return;
    await member.locks.setNote(holding.lease, noteOf(holding.lease, number), KEEP_NOTE_MS);
    holding.notes = Math.max(holding.notes, number);
    this.#trace(member, holding, `has left note ${number}`);
  }

  async #release(holding: Holding): Promise<void> {
    const member = this.#anyMember();
    if (member === undefined) return;
    this.#released.add(holding);
    holding.untilMs = Math.min(holding.untilMs, this.#world.clock.monotonic());
    this.#trace(member, holding, "is being released");
    await member.locks.release(holding.lease);
  }

  async #revoke(): Promise<void> {
    await this.#anyMember()?.machine.peer?.core.procedures.call(revokeLock, { name: this.lock }, contextOf());
  }

  /** @returns undefined if the peer refuses, or does not answer in time. Any other error is a violation */
  #answerOf<Answer>(call: Promise<Answer>, waitMs = 0): Promise<Answer | undefined> {
    const answer = call.catch((error: unknown) => {
      if (error instanceof MeshError && error.code !== "INTERNAL") return undefined;
      this.#world.violation("lock-errors", error instanceof Error ? `${error.stack}` : String(error));
      return undefined;
    });
    return Promise.race([answer, sleep(this.#world.clock, waitMs + PATIENCE_MS).then(() => undefined)]);
  }

  #anyMember(): LockMember | undefined {
    return pick(this.#random, this.#members.running());
  }

  #trace({ machine }: LockMember, { lease }: Holding, what: string): void {
    this.#world.trace.add(
      machine.worldMs(),
      `${machine.name}: ${this.lock} with token ${lease.token} ${what}`,
    );
  }
}

/** Converts the end of a lease that has just arrived to the world's clock. */
function endOf({ machine }: LockMember, { validUntilMs }: Lease): number {
  return machine.worldMs() + validUntilMs - machine.clock.monotonic();
}
