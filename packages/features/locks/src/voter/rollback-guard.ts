import type { MeshContext } from "@pi-controller/feature";
import { unlessLate } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { KnownSet } from "../protocol/known-set.ts";
import type { Progress } from "../protocol/messages.ts";
import type { LockTiming } from "../protocol/timing.ts";
import type { Transport } from "../protocol/transport.ts";
import { isNewer, MAX_VOTERS, nodesOf, type SetId } from "../protocol/voter-set.ts";
import type { SupersededLeaseReporter } from "./superseded-lease-reporter.ts";
import type { VoterState } from "./voter-state.ts";

/** Short enough for a request that arrives meanwhile to be answered in time. A later answer still counts. */
const WITNESS_WITHIN_MS = 1_500;

export interface RollbackGuardComponents
  extends Pick<MeshContext, "caughtUp" | "clock" | "logger" | "membership"> {
  readonly self: NodeId;
  readonly known: KnownSet;
  readonly transport: Pick<Transport, "gather" | "worthAsking">;
  readonly leaseReporter: Pick<SupersededLeaseReporter, "announce">;
  readonly state: VoterState;
}

/**
 * Keeps a voter whose disk was rolled back from voting. Such a voter gives up its seat, and the others add it again. A sole
 * voter cannot, because nobody would be left to add it.
 */
export class RollbackGuard {
  readonly #components: RollbackGuardComponents;
  readonly #timing: LockTiming;
  #isOldCopy = false;
  #hasSkippedTokens = false;

  constructor(components: RollbackGuardComponents, timing: LockTiming) {
    this.#components = components;
    this.#timing = timing;
  }

  /** Whether stored leases may be renewed before `check` has ended. Without another voter, the wait would cost them. */
  get mayRenewEarly(): boolean {
    return this.#isOnlyVoter() && !this.#isOldCopy;
  }

  /** Catches up with the mesh, and asks the other voters for this voter's last known progress. Never rejects. */
  async check(): Promise<void> {
    const { caughtUp, clock, known, membership, self, state, transport } = this.#components;
    await caughtUp;
    // The set may have turned out to have other voters.
    this.applyOldCopy();
    if (!state.isRestored || known.current === undefined) return;
    const nodes = this.#isOnlyVoter() ? membership.all() : nodesOf(known.current.voters);
    const witnesses = nodes.filter((node) => node !== self).slice(0, MAX_VOTERS);
    const question = { operation: "witness", set: known.current, body: {} } as const;
    const asking = transport.gather(transport.worthAsking(witnesses, 0), question, {
      onReply: ({ seen }, witness) => this.noteSeen(seen, witness),
    });
    await unlessLate<unknown>(clock, WITNESS_WITHIN_MS, asking, async () => {});
  }

  /** Call it when the card has turned out to be a copy, which may or may not lack votes. */
  noteOldCopy(): void {
    this.#isOldCopy = true;
    this.applyOldCopy();
  }

  /** Discards a state that has come from a copy. The only voter keeps it, and only makes sure that tokens keep rising. */
  applyOldCopy(): void {
    const { logger, state } = this.#components;
    if (!this.#isOldCopy || !state.isRestored) return;
    if (!this.#isOnlyVoter()) {
      logger.warn({}, "This node booted from a copy of its SD card, so the lock voter's data was discarded");
      state.discard();
    } else if (!this.#hasSkippedTokens) {
      this.#hasSkippedTokens = true;
      state.skipTokens();
    }
  }

  /** @param seen this voter's progress, as the witness last saw it. @param set the witness's, if it has said so */
  noteSeen(seen: Progress | undefined, witness: NodeId, set?: SetId): void {
    const { leaseReporter, known, logger, state } = this.#components;
    if (seen === undefined || !state.wasRolledBack(seen)) return;
    if (this.#isOnlyVoter() && !isNewer(set, known.current)) {
      logger.error(
        { witness },
        "The only lock voter's disk lost writes, so no locks will be granted until all leases have expired",
      );
      state.outwait(seen, this.#timing.maxTtlMs);
    } else {
      logger.error({ witness }, "The lock voter's disk lost writes, so its data was discarded");
      if (this.#isOnlyVoter()) leaseReporter.announce();
      state.discard();
    }
  }

  #isOnlyVoter(): boolean {
    const { known, state } = this.#components;
    return known.current?.voters.every(({ store }) => store === state.header.store) === true;
  }
}
