/**
 * Failure detection timings, in ms. The baseline is Serf's LAN profile, which takes about 7 s with 20 nodes.
 * Here, a probe reaches a stopped process within 0.5 s, and the verdict follows 2.1 s later.
 */
export const TIMING = {
  /**
   * Time between probes of this peer's successor on the ring. It sets the idle cost of failure detection, and
   * half of it is added to the average time until a verdict.
   */
  successorIntervalMs: 500,
  /** Time between probes of random neighbours while a member is suspect. */
  probeIntervalMs: 100,
  /** A slow machine or network stretches the interval up to this. */
  maximumProbeIntervalMs: 600,
  /** A probe that is unanswered for this long, beyond the usual round trip, is retried through helpers. */
  directTimeoutMs: 200,
  /** Extra time for a probe that must connect first. */
  dialTimeoutMs: 1_000,
  /** How long after a member's last sign of life its address may still be on the way. */
  addressGraceMs: 60_000,
  /** Total time for an indirect probe. */
  indirectTimeoutMs: 250,
  /**
   * A process that resumes after a stall of this length must not be declared dead. Measured from the first
   * unanswered probe, since the stall may have begun that late. A setting can raise it.
   */
  toleratedStallMs: 2_000,
  /** Time to resume and deliver a response, beyond the usual round trip. */
  stallMarginMs: 60,
  /** An unconfirmed suspicion lasts this many times as long (Lifeguard's beta). */
  unconfirmedFactor: 3,
  /** The silence granted on a busy machine in a mesh of up to 10, about as long as Serf always grants. */
  busySilenceMs: 4_800,
  /** The next sample of the machine's load is due within this time. */
  loadSampleMs: 1_100,
  /** In a congested mesh, that silence is this many times as long. */
  congestedFactor: 2,
  /** While answers are late, a probe may take this many times as long as they did. */
  lateAnswerFactor: 3,
  /** And a member may be silent for this many times as long, on top of the usual time. */
  lateSilenceFactor: 10,
  /** How long before the verdict the final probe is sent. */
  lastChanceMs: 300,
  /** If this process wakes this late, queued messages are read before any verdict. */
  ownDelayMs: 40,
  /** If it wakes this late, the process or its machine stalled, and received nothing in that time. */
  ownStallMs: 500,
  /** A member whose fastest round trip is this long is at another site. Even Wi-Fi is much faster at its best. */
  remoteRoundTripMs: 25,
  /** Time between probes of a successor at another site, whose link may be metered. */
  remoteIntervalMs: 2_000,
  /** Extra time for an answer from another site: two of TCP's retransmissions, each twice as late as the last. */
  remoteTimeoutMs: 2_000,
  /** The silence granted to a member at another site, which covers four or five retransmissions in a row. */
  remoteSilenceMs: 10_000,
  /** Time between full view exchanges with a random member, in a mesh of up to 32. */
  syncIntervalMs: 30_000,
} as const;

/** With this many other members, failure detection itself can overload a mesh, and the silence granted to a busy member begins to grow. */
export const LARGER_MESH = 10;

/**
 * The interval spans at least this many round trips, which bounds the share of time spent waiting for probes.
 */
const ROUND_TRIPS_PER_INTERVAL = 5;

/**
 * The delay between quick probes. A round trip is mostly CPU time on the two machines, so a multiple of it
 * bounds the share of a slow machine's time spent on probing.
 *
 * @param roundTripMs smoothed round-trip time of probes
 * @param healthMultiplier 1 for a healthy peer; a lagging one slows down (Lifeguard, LHA-Probe)
 */
export function probeIntervalMs(roundTripMs: number, healthMultiplier: number): number {
  const affordableMs = Math.max(TIMING.probeIntervalMs, ROUND_TRIPS_PER_INTERVAL * roundTripMs);
  return Math.min(affordableMs * healthMultiplier, TIMING.maximumProbeIntervalMs);
}

/** Caps on what the round-trip time adds to a timeout, so that one bad minute does not blind a peer. */
const MAXIMUM_ANSWER_ALLOWANCE_MS = 500;
const MAXIMUM_SILENCE_ALLOWANCE_MS = 1_000;
/** A resumed process has a backlog to read, and is as starved of CPU as the peers waiting for it. */
const ROUND_TRIPS_TO_RECOVER = 2;

/** How long to wait for a direct answer. */
export function directTimeoutMs(roundTripBoundMs: number, healthMultiplier: number): number {
  return (
    (TIMING.directTimeoutMs + Math.min(roundTripBoundMs, MAXIMUM_ANSWER_ALLOWANCE_MS)) * healthMultiplier
  );
}

/** The minimum silence before a member is declared dead. */
export function minimumSilenceMs(
  roundTripBoundMs: number,
  toleratedStallMs: number = TIMING.toleratedStallMs,
): number {
  const allowanceMs = Math.min(ROUND_TRIPS_TO_RECOVER * roundTripBoundMs, MAXIMUM_SILENCE_ALLOWANCE_MS);
  return toleratedStallMs + TIMING.stallMarginMs + allowanceMs;
}

/** The minimum silence on a busy machine. A larger mesh has more chances to err, so it grows as in memberlist. */
export function busySilenceMs(members: number): number {
  return TIMING.busySilenceMs * Math.max(1, Math.log10(members));
}

/** A full view grows with the mesh, so a large mesh exchanges it less often (as memberlist does). */
export function syncIntervalMs(members: number, baseMs: number = TIMING.syncIntervalMs): number {
  return baseMs * Math.max(1, 1 + Math.ceil(Math.log2(members / 32)));
}

/**
 * Smoothed round-trip time and its variation over all probes, estimated as in TCP (RFC 6298, section 2).
 * Includes both network delay and the time that busy machines take to respond.
 */
export class RoundTrip {
  #smoothedMs: number | undefined;
  #variationMs = 0;

  /**
   * @param sampleMs round trip of a probe that was answered in time; late responses say nothing about the
   * path
   */
  add(sampleMs: number): void {
    if (this.#smoothedMs === undefined) {
      this.#smoothedMs = sampleMs;
      this.#variationMs = sampleMs / 2;
      return;
    }
    this.#variationMs += (Math.abs(this.#smoothedMs - sampleMs) - this.#variationMs) / 4;
    this.#smoothedMs += (sampleMs - this.#smoothedMs) / 8;
  }

  /** 0 before the first sample. */
  get smoothedMs(): number {
    return this.#smoothedMs ?? 0;
  }

  /** An upper bound that few responses exceed. */
  get boundMs(): number {
    return this.smoothedMs + 4 * this.#variationMs;
  }
}

/** Lifeguard's S in "Local Health Multiplier", section IV-A of the paper (arXiv 1707.00788): 8. */
const MAXIMUM = 8;

/**
 * Lifeguard's local health score, where 0 is healthy. Failed probes whose helpers are also silent raise it,
 * as do stalls of this process. Successful probes lower it.
 */
export class LocalHealth {
  #score = 0;

  /** 0 (healthy) to 8. */
  get score(): number {
    return this.#score;
  }

  /** Timeouts and the probe interval are multiplied by this. */
  get multiplier(): number {
    return 1 + this.#score;
  }

  adjust(by: number): void {
    this.#score = Math.min(Math.max(this.#score + by, 0), MAXIMUM);
  }
}
