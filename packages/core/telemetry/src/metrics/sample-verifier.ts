import type { SelfReportSigner } from "@pi-controller/mesh";
import { type Clock, type Logger, limitedLogger, RecentMap, SingleTimer } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { MAX_NODES } from "./metrics-budget.ts";
import { decodeSample, type PackedSample } from "./metrics-codec.ts";
import { type CarriedSample, isGenuine, isNewer, type SampleVersion } from "./sample-messages.ts";
import type { SampleTable } from "./sample-table.ts";

export interface SampleVerifierComponents {
  readonly table: SampleTable;
  readonly signer: SelfReportSigner;
  readonly clock: Pick<Clock, "monotonic" | "setTimer">;
  readonly logger: Logger;
  /** Called for each accepted sample from another node. `measuredAtMs` is on the monotonic clock. */
  readonly onTaken: (node: NodeId, sample: PackedSample, measuredAtMs: number) => void;
  /** The newest version that this node knows it has signed. */
  readonly ownVersion: () => SampleVersion;
  /** Called on seeing a newer version that this node signed before it lost its state. */
  readonly onOwn: (version: SampleVersion) => void;
}

interface Waiting {
  readonly from: NodeId;
  readonly sample: CarriedSample;
  readonly measuredAtMs: number;
}

/**
 * At most 200 verifications per second. A peer that joins a large mesh uses a fifth of a Pi Zero's core for a
 * few seconds.
 */
const BATCH = 10;
const PAUSE_MS = 50;
const MAX_WAITING = 2 * MAX_NODES;
/** How long a peer is ignored after it relays a forged sample. */
const DISTRUST_MS = 60_000;
const MAX_DISTRUSTED = 256;
const LOG_PERIOD_MS = 60_000;

/** Verifies relayed samples in small batches, checking each signature only once. */
export class SampleVerifier {
  readonly #components: SampleVerifierComponents;
  readonly #self: NodeId;
  readonly #limitedLogger: Logger;
  /** When each peer's ban expires. */
  readonly #distrusted = new RecentMap<NodeId, number>(MAX_DISTRUSTED);
  readonly #pause: SingleTimer;
  #waiting: Waiting[] = [];

  constructor(components: SampleVerifierComponents, options: { readonly self: NodeId }) {
    this.#components = components;
    this.#self = options.self;
    this.#pause = new SingleTimer(components.clock, () => this.#work());
    this.#limitedLogger = limitedLogger(components, LOG_PERIOD_MS);
  }

  /**
   * Queues samples and accepts the new ones. Overflow is dropped, since it will be offered again.
   *
   * @param from the relaying peer
   * @param askedAtMs when they were requested, on the monotonic clock. Ages count from then, so that a slow
   * response does not make samples look fresher
   */
  add(from: NodeId, samples: readonly CarriedSample[], askedAtMs: number): void {
    const room = MAX_WAITING - this.#waiting.length;
    for (const sample of samples.slice(0, Math.max(room, 0))) {
      this.#waiting.push({ from, sample, measuredAtMs: askedAtMs - sample.ageMs });
    }
    if (!this.#pause.isSet) this.#work();
  }

  /** Whether a peer has recently relayed invalid data. */
  distrusts(peer: NodeId): boolean {
    const untilMs = this.#distrusted.get(peer);
    return untilMs !== undefined && this.#components.clock.monotonic() < untilMs;
  }

  /** Ignores a peer for a while. @param reason for the log */
  distrust(peer: NodeId, reason: string): void {
    const { clock } = this.#components;
    this.#distrusted.set(peer, clock.monotonic() + DISTRUST_MS);
    this.#limitedLogger.warn({ from: peer, reason }, "Skipped invalid metrics relayed by a peer");
  }

  stop(): void {
    this.#pause.cancel();
    this.#waiting = [];
  }

  #work(): void {
    let judged = 0;
    let next = 0;
    for (; next < this.#waiting.length && judged < BATCH; next++) {
      if (this.#judge(this.#waiting[next] as Waiting)) judged++;
    }
    this.#waiting.splice(0, next);
    if (this.#waiting.length > 0) this.#pause.set(PAUSE_MS);
  }

  /** @returns whether the sample needed checking, and so counts towards the batch */
  #judge({ from, sample, measuredAtMs }: Waiting): boolean {
    const { onOwn, onTaken, ownVersion, signer, table } = this.#components;
    const { node, version } = sample;
    const isOwn = node === this.#self;
    const isNews = isOwn ? isNewer(version, ownVersion()) : table.isNews(node, version);
    if (!isNews || this.distrusts(from)) return false;
    try {
      const packed = decodeSample(sample.body);
      if (!isGenuine(signer, sample)) this.distrust(from, "a signature is invalid");
      else if (isOwn) onOwn(version);
      else {
        table.put(sample, measuredAtMs);
        onTaken(node, packed, measuredAtMs);
      }
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      // The relaying peer should have validated it.
      this.distrust(from, error.message);
    }
    return true;
  }
}
