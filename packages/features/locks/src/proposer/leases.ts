import type { Clock } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { HeldLock } from "../contract/index.ts";
import type { Lease, LeaseKey } from "../locks.ts";
import type { Terms } from "../protocol/messages.ts";
import { newestNote } from "../protocol/notes.ts";
import type { Transport } from "../protocol/transport.ts";
import type { VoterSet } from "../protocol/voter-set.ts";
import type { Quorum } from "./quorum.ts";
import { judgeDelivery, judgeRead, judgeRenew, judgeSetNote } from "./tally.ts";

interface LeasesComponents {
  readonly clock: Clock;
  readonly bootEpoch: number;
  readonly quorum: Quorum;
  readonly transport: Transport;
}

interface Renewal {
  readonly set: VoterSet;
  readonly terms: Terms;
  readonly validUntilMs: number;
}

/** The operations on leases that exist. It keeps nothing about them, so any peer can act on any lease. See `Locks`. */
export class Leases {
  readonly #components: LeasesComponents;
  #notesSet = 0;

  constructor(components: LeasesComponents) {
    this.#components = components;
  }

  async renew({ id, name }: LeaseKey): Promise<Lease | undefined> {
    const { clock, quorum } = this.#components;
    const renewal = Promise.withResolvers<Renewal>();
    const { replies, set, startedAtMs, verdict } = await quorum.poll({
      operation: "renew",
      body: () => ({ name, id }),
      judge: judgeRenew,
      onReply: (reply, node, asked) => {
        if (reply.result !== "vacant") return;
        void renewal.promise.then((done) => {
          if (done.set === asked) this.#offerAdoption(node, name, reply.highestToken, done);
        });
      },
    });
    if (verdict === "lost") return undefined;
    const { token, ttlMs } = verdict;
    const validUntilMs = startedAtMs + ttlMs;
    if (clock.monotonic() >= validUntilMs) {
      throw new MeshError(
        "UNAVAILABLE",
        `The lock voters took longer than the TTL of ${ttlMs} ms to respond`,
      );
    }
    renewal.resolve({ set, terms: verdict, validUntilMs });
    const notes = Array.from(replies.values(), (reply) => ("note" in reply ? reply.note : undefined));
    return { name, id, token, ttlMs, validUntilMs, note: newestNote(notes)?.text };
  }

  async release({ id, name }: LeaseKey): Promise<void> {
    await this.#components.quorum.poll({
      operation: "release",
      body: () => ({ name, id }),
      judge: judgeDelivery,
    });
  }

  async setNote({ id, name }: LeaseKey, text: string, keepMs: number): Promise<void> {
    const { bootEpoch, quorum } = this.#components;
    const sequence: [number, number] = [bootEpoch, ++this.#notesSet];
    const body = () => ({ name, id, text, sequence, keepMs });
    const { verdict } = await quorum.poll({ operation: "setNote", body, judge: judgeSetNote });
    if (verdict === "refused")
      throw new MeshError("ABORTED", `The lease on lock ${name} has ended`, { reason: "LEASE_ENDED" });
    if (verdict === "full")
      throw new MeshError("RESOURCE_EXHAUSTED", "The lock voters have no room for more notes");
  }

  /** Reads one lock with its note, or all locks. */
  async read(
    name?: string,
  ): Promise<{ readonly held: readonly HeldLock[]; readonly note: string | undefined }> {
    const { quorum } = this.#components;
    const { replies, verdict } = await quorum.poll({
      operation: "read",
      body: () => ({ name }),
      judge: judgeRead,
    });
    return { held: verdict, note: newestNote(Array.from(replies.values(), ({ note }) => note))?.text };
  }

  /** See `LockBackend.revoke`. */
  async revoke(name: string): Promise<HeldLock | undefined> {
    const [held] = (await this.read(name)).held;
    if (held === undefined) return undefined;
    const body = () => ({ name, token: held.token });
    await this.#components.quorum.poll({ operation: "revoke", body, judge: judgeDelivery });
    return { ...held, isRevoked: true };
  }

  /** Updates a voter that has missed the grant. The lease is valid now, which proves that no newer one was granted. */
  #offerAdoption(
    node: NodeId,
    name: string,
    highestToken: number,
    { set, terms, validUntilMs }: Renewal,
  ): void {
    const { clock, transport } = this.#components;
    if (clock.monotonic() >= validUntilMs) return;
    transport.notify([node], { operation: "adopt", set, body: { ...terms, name, highestToken } });
  }
}
