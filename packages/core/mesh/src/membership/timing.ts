/**
 * The durations of failure detection, in ms. Chosen against Serf's LAN profile, which takes about 7 s with 20 nodes: a probe
 * reaches a stopped process within 0.1 s on average, and the verdict follows 2.1 s after that probe.
 */
export const TIMING = {
  /**
   * Time between two probes of this peer. With N peers probing at random, a member is probed once an interval
   * on average, whatever N is. A probe is one small request on an open stream. At 150 ms, sending and answering
   * them took 1 % of a core with 20 peers on a busy 2-core x86-64 machine; a slower one stretches the interval.
   */
  probeIntervalMs: 100,
  /** A slow machine or network stretches the interval up to this. */
  maximumProbeIntervalMs: 600,
  /** A probe without an answer for this long, beyond the usual round trip, is tried through helpers. */
  directTimeoutMs: 200,
  /** What connecting first may take in addition. */
  dialTimeoutMs: 1_000,
  /** Helpers have this long in all. */
  indirectTimeoutMs: 250,
  /**
   * No process that stood still for this long and went on may be declared dead. Counted from the first probe
   * without an answer, since the process may have stopped as late as that.
   */
  toleratedStallMs: 2_000,
  /** To go on, answer and be heard, beyond the usual round trip. */
  stallMarginMs: 60,
  /** A suspicion that nobody confirms lasts this many times as long (Lifeguard's beta). */
  unconfirmedFactor: 3,
  /** The last probe before the verdict is sent this long before it. */
  lastChanceMs: 300,
  /** Awake this much later than planned: what has arrived meanwhile is read before anybody is judged. */
  ownDelayMs: 40,
  /** Awake this much later: this process stood still, perhaps its machine too, and it was deaf all that time. */
  ownStallMs: 500,
  /** Time between two exchanges of the whole view with a random member, in a mesh of up to 32. */
  syncIntervalMs: 30_000,
} as const;

/** At most one part in this many of a peer's time may pass while it waits for answers to its probes. */
const ROUND_TRIPS_PER_INTERVAL = 5;

/**
 * How long until the next probe. A round trip is mostly the work of two machines, so a multiple of it bounds
 * the share of a slow machine's time that probing takes.
 *
 * @param roundTripMs smoothed round trip of probes
 * @param healthMultiplier 1 for a healthy peer; one that lags behind slows down (Lifeguard, LHA-Probe)
 */
export function probeIntervalMs(roundTripMs: number, healthMultiplier: number): number {
  const affordableMs = Math.max(TIMING.probeIntervalMs, ROUND_TRIPS_PER_INTERVAL * roundTripMs);
  return Math.min(affordableMs * healthMultiplier, TIMING.maximumProbeIntervalMs);
}

/** The usual round trip never adds more than these to a timeout, lest one bad minute blinds a peer. */
const MAXIMUM_ANSWER_ALLOWANCE_MS = 500;
const MAXIMUM_SILENCE_ALLOWANCE_MS = 1_000;
/** A process that goes on has a backlog to read, and is as starved as those that wait for it. */
const ROUND_TRIPS_TO_RECOVER = 2;

/** How long to wait for a direct answer. */
export function directTimeoutMs(roundTripBoundMs: number, healthMultiplier: number): number {
  return (
    (TIMING.directTimeoutMs + Math.min(roundTripBoundMs, MAXIMUM_ANSWER_ALLOWANCE_MS)) * healthMultiplier
  );
}

/** How long a member must have been silent, at least, before it is declared dead. */
export function minimumSilenceMs(roundTripBoundMs: number): number {
  const allowanceMs = Math.min(ROUND_TRIPS_TO_RECOVER * roundTripBoundMs, MAXIMUM_SILENCE_ALLOWANCE_MS);
  return TIMING.toleratedStallMs + TIMING.stallMarginMs + allowanceMs;
}

/** A whole view grows with the mesh, so it is exchanged less often in a large one (as memberlist does). */
export function syncIntervalMs(members: number, baseMs: number = TIMING.syncIntervalMs): number {
  return baseMs * Math.max(1, 1 + Math.ceil(Math.log2(members / 32)));
}

/**
 * Smoothed round-trip time and its variation over all probes, as TCP estimates them (RFC 6298, section 2).
 * It contains the network's delay, but also how long it takes busy machines to get round to answering.
 */
export class RoundTrip {
  #smoothedMs: number | undefined;
  #variationMs = 0;

  /** @param sampleMs round trip of a probe that was answered in time; late answers say nothing of the path */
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

  /** Hardly an answer takes longer than this. */
  get boundMs(): number {
    return this.smoothedMs + 4 * this.#variationMs;
  }
}

/** Lifeguard's S in "Local Health Multiplier", section IV-A of the paper (arXiv 1707.00788): 8. */
const MAXIMUM = 8;

/**
 * How much this peer should doubt itself: 0 is healthy. Probes that fail although helpers are silent too, and
 * times when this process did not run, raise it; probes that succeed lower it.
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
