import { acquireLock, releaseLock, renewLock } from "@pi-controller/locks/contract";
import { pick, type Random, randomInteger } from "@pi-controller/runtime";
import type { LockGrant } from "./lock-history.ts";
import { Loops } from "./loops.ts";
import type { Machine } from "./machine.ts";

const CLIENTS = 4;
const LOCKS = ["door", "pump"];
/** Short, since voters that have restarted may wait for the longest lease before they grant again. */
const [SHORTEST_TTL_MS, LONGEST_TTL_MS] = [1_000, 3_000];

interface Held {
  readonly grant: LockGrant;
  readonly lease: string;
}

/** Programs that compete for the same few locks, each request through any peer. */
export class LockWork {
  readonly grants: LockGrant[] = [];
  readonly #machines: readonly Machine[];
  readonly #random: Random;
  readonly #loops = new Loops();
  /** Leases that their holders have neither renewed nor released. */
  readonly #abandoned: Held[] = [];

  constructor(components: { readonly machines: readonly Machine[]; readonly random: Random }) {
    this.#machines = components.machines;
    this.#random = components.random;
  }

  begin(): void {
    for (let index = 0; index < CLIENTS; index++) this.#loops.begin(() => this.#turn());
  }

  end(): Promise<void> {
    return this.#loops.end();
  }

  /** Acquires and releases each lock through a machine. @returns whether all were granted */
  async useAllLocks(through: Machine): Promise<boolean> {
    for (const name of LOCKS) {
      const held = await this.#acquire(through, name, LONGEST_TTL_MS);
      if (held === undefined) return false;
      await this.#release(through, held);
    }
    return true;
  }

  async #turn(): Promise<void> {
    const random = this.#random;
    await this.#loops.pause(200 + randomInteger(random, 400));
    const ttlMs = SHORTEST_TTL_MS + randomInteger(random, LONGEST_TTL_MS - SHORTEST_TTL_MS);
    const held = await this.#acquire(this.#anyMachine(), pick(random, LOCKS) ?? "", ttlMs);
    if (held === undefined) return;
    // A former holder that slept through the end of its lease must not get the lock back.
    const sleeper = this.#abandoned.findLast(({ grant }) => grant.name === held.grant.name);
    if (sleeper !== undefined) await this.#renew(this.#anyMachine(), sleeper);
    for (let left = randomInteger(random, 3); left > 0 && this.#loops.goOn; left--) {
      await this.#loops.pause(randomInteger(random, 400));
      await this.#renew(this.#anyMachine(), held);
    }
    if (random.next() < 0.8) await this.#release(this.#anyMachine(), held);
    else this.#abandoned.push(held);
  }

  async #acquire({ client }: Machine, name: string, ttlMs: number): Promise<Held | undefined> {
    const sentMs = performance.now();
    const answer = await unlessFailed(client.call(acquireLock, { name, ttlMs }));
    if (answer === undefined) return undefined;
    const acquired = { sentMs, answeredMs: performance.now() };
    const grant = {
      name,
      token: answer.token,
      acquired,
      renewals: [],
      heldUntilMs: sentMs + answer.validForMs,
    };
    this.grants.push(grant);
    return { grant, lease: answer.lease };
  }

  async #renew({ client }: Machine, { grant, lease }: Held): Promise<void> {
    const sentMs = performance.now();
    const answer = await unlessFailed(client.call(renewLock, { name: grant.name, lease }));
    if (answer === undefined) return;
    grant.renewals.push({ sentMs, answeredMs: performance.now() });
    grant.heldUntilMs = Math.max(grant.heldUntilMs, sentMs + answer.validForMs);
  }

  async #release({ client }: Machine, { grant, lease }: Held): Promise<void> {
    grant.heldUntilMs = Math.min(grant.heldUntilMs, performance.now());
    await unlessFailed(client.call(releaseLock, { name: grant.name, lease }));
  }

  #anyMachine(): Machine {
    const machine = pick(this.#random, this.#machines);
    if (machine === undefined) throw new Error("There is no machine");
    return machine;
  }
}

/** Any request may fail during a fault. `Watch` reports those that fail in a way that they must not. */
function unlessFailed<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch(() => undefined);
}
