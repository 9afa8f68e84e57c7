import type { MeshContext } from "@pi-controller/feature";
import { SingleTimer } from "@pi-controller/runtime";
import type { KnownSet } from "../protocol/known-set.ts";
import { areRivals } from "../protocol/lineage.ts";
import type { Transport } from "../protocol/transport.ts";
import { isNewer, type VoterSet } from "../protocol/voter-set.ts";
import type { VoterState } from "./voter-state.ts";

const REPEAT_MS = 2_000;
/** How long the reports continue after the last lease, for members that this node has yet to meet. */
const LINGER_MS = 30_000;

export interface SupersededLeaseReporterComponents
  extends Pick<MeshContext, "clock" | "logger" | "membership"> {
  readonly known: KnownSet;
  readonly transport: Pick<Transport, "notify" | "worthAsking">;
  readonly state: VoterState;
}

/** Tells all members how long this voter's leases last, if its set was replaced without a handover. */
export class SupersededLeaseReporter {
  readonly #components: SupersededLeaseReporterComponents;
  readonly #timer: SingleTimer;
  #report: { readonly set: VoterSet; readonly highestToken: number; readonly untilMs: number } | undefined;

  constructor(components: SupersededLeaseReporterComponents) {
    this.#components = components;
    this.#timer = new SingleTimer(components.clock, () => this.#send());
  }

  /** Call it when the known set has changed, and once the state is loaded. */
  check(): void {
    const { known, logger, state } = this.#components;
    const { accepted, next, set } = state.header;
    const winner = known.current;
    if (set === undefined || winner === undefined || next !== undefined || !isNewer(winner, set)) return;
    // The only voter takes part in choosing any successor, unless its card is from before that.
    const wasBypassed = set.voters.length === 1 && accepted === undefined;
    if (!wasBypassed && !areRivals(winner, set)) return;
    logger.warn(
      {},
      "The mesh has a different set of lock voters, so the leases granted by this node will end",
    );
    this.announce();
    state.updateHeader({ next: winner });
    state.flush().catch((error: unknown) => logger.warn({ error }, "Could not store the new lock voters"));
  }

  /** Starts the reports. The voter must cast no more votes in its set. */
  announce(): void {
    const { clock, state } = this.#components;
    const { set } = state.header;
    if (set === undefined) return;
    const { highestToken, promises, recoveryMs } = state.snapshot();
    const longestMs = Math.max(recoveryMs, ...promises.map(({ remainingMs }) => remainingMs));
    this.#report = { set, highestToken, untilMs: clock.monotonic() + longestMs };
    this.#send();
  }

  stop(): void {
    this.#timer.cancel();
  }

  /** Repeated, because receivers keep it only in memory. */
  #send(): void {
    const { clock, membership, transport } = this.#components;
    if (this.#report === undefined) return;
    const { untilMs, ...report } = this.#report;
    const leftMs = untilMs - clock.monotonic();
    const body = { ...report, remainingMs: Math.max(leftMs, 0) };
    transport.notify(transport.worthAsking(membership.all(), 0), {
      operation: "concede",
      set: undefined,
      body,
    });
    if (leftMs > -LINGER_MS) this.#timer.set(REPEAT_MS);
  }
}
