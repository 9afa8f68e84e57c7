import { backoffMs, type Random } from "@pi-controller/runtime";
import type { MdnsTopic } from "./mdns-topic.ts";

/**
 * Responses are delayed randomly within this range, so that peers do not all answer at once (RFC 6762 section
 * 6).
 */
const MIN_ANSWER_DELAY_MS = 20;
const MAX_ANSWER_DELAY_MS = 120;
/** The mean time between two peers' responses. Any network can carry a hundred per second. */
const GAP_MS = 10;
/** Every peer reads every response. So where the asker can wait, the gap grows with each peer beyond a small mesh. */
const SMALL_MESH = 10;
const MAX_GAP_MS = 800;
/** Minimum interval between multicasts of one record on an interface (RFC 6762 section 6). */
export const MIN_ANSWER_INTERVAL_MS = 1_000;

/** An unsolicited announcement is sent after each of these delays (RFC 6762 section 8.3). */
export const ANNOUNCEMENT_DELAYS_MS = [0, 1_000, 3_000] as const;

const FIRST_QUESTION_DELAY_MS = 100;
const SECOND_QUESTION_DELAY_MS = 1_000;
const MIN_STEADY_INTERVAL_MS = 30_000;
/** Queries slow down as the peer count grows, so that the response load stays constant. */
const INTERVAL_PER_PEER_MS = 1_000;
/** Upper bound, regardless of the peer count. */
export const MAX_STEADY_INTERVAL_MS = 10 * 60_000;
const JITTER_FRACTION = 0.2;

/**
 * The delay before answering a query, in ms.
 *
 * @param sinceLastMs time since the last response on that interface
 * @param knownPeers how many peers will probably answer too
 */
export function answerDelayMs(
  sinceLastMs: number,
  random: Random,
  knownPeers: number,
  { answersAtLeisure }: Pick<MdnsTopic, "answersAtLeisure"> = {},
): number {
  const factor = answersAtLeisure === true ? Math.max(knownPeers - SMALL_MESH, 1) : 1;
  const gapMs = Math.min(factor * GAP_MS, MAX_GAP_MS);
  const spreadMs = Math.max(MAX_ANSWER_DELAY_MS - MIN_ANSWER_DELAY_MS, knownPeers * gapMs);
  const delayMs = MIN_ANSWER_DELAY_MS + random.next() * spreadMs;
  return Math.max(delayMs, MIN_ANSWER_INTERVAL_MS - sinceLastMs);
}

/**
 * The delay before the next query, in ms. It starts short and doubles, up to an interval that grows with the
 * peer count. Another peer's query suppresses this one's (RFC 6762 section 7.3), so traffic grows linearly
 * with the mesh, not quadratically.
 *
 * @param longestMs upper bound on the interval
 */
export function questionDelayMs(
  asked: number,
  knownPeers: number,
  random: Random,
  longestMs = MAX_STEADY_INTERVAL_MS,
): number {
  if (asked === 0) return FIRST_QUESTION_DELAY_MS * random.next();
  const steadyMs = steadyIntervalMs(knownPeers, longestMs);
  const options = {
    initialMs: SECOND_QUESTION_DELAY_MS,
    maximumMs: steadyMs,
    jitterFraction: JITTER_FRACTION,
  };
  return backoffMs(asked, options, random);
}

/** The interval that queries slow down to, in ms. */
export function steadyIntervalMs(knownPeers: number, longestMs = MAX_STEADY_INTERVAL_MS): number {
  return Math.min(MIN_STEADY_INTERVAL_MS + knownPeers * INTERVAL_PER_PEER_MS, longestMs);
}
