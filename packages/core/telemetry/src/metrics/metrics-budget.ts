/**
 * Intervals and limits that keep the cost of metrics bounded in a mesh of any size.
 *
 * With up to 32 peers, each is connected to all others and sends them every sample, once every 2 s. Measured
 * over libp2p on loopback, including headers and acknowledgements, sent plus received, a message costs each
 * peer 1.2 kB with 3 peers, 1.7 with 12 and 1.1 with 32. The budget is 30 kB/s, so 32 peers could publish
 * every 1.8 s. While nobody is looking, they send the same samples in batches, every 10 s.
 *
 * In a larger mesh, each peer repeatedly compares its samples with those of a random connected peer, and the
 * two exchange the newer ones. Three costs limit the rate, each depending on the number of peers N:
 *
 * - Comparisons. The requester lists the versions of all N samples, at about 11 bytes each. An exchange takes
 *   two requests (compare and push), and each peer answers as often as it asks. With an exchange every E, a
 *   peer carries `2 x (2 x 900 + 1.1 x 11 N) / E` bytes per second. A budget of 6 kB/s gives E = 4.6 s at
 *   1,000 peers, and 1 s at 100, where 4 s is enough.
 * - Samples. On average, each peer receives and forwards each new sample once, at 290 bytes. If each node
 *   makes one every T, a peer carries `2 x 1.1 x 290 N / T`. A budget of 10 kB/s gives T = 64 s at 1,000
 *   peers.
 * - Signatures. Each new sample needs one verification: `N / T` per second, at about 1 ms each on a Pi Zero.
 *   A budget of 1.5 % of its core gives T = 67 s at 1,000 peers.
 *
 * Below those limits, a peer takes in three samples a second, as in a mesh of 32 that nobody looks at, until T reaches a
 * minute. So its idle cost stays the same up to 180 peers. The total is 16 kB/s per peer at 1,000 peers. The rest,
 * up to 20 kB/s, covers samples that arrive from two sides at once, and joining peers that fetch all of them.
 *
 * Alarms are events, so none of this delays them.
 */
const FULL_MESH = 32;
/** Samples are never needed more often than this. */
export const MIN_INTERVAL_MS = 2_000;
/** The interval in a mesh of up to 32 while nobody is looking. A batch must fit into one message. */
export const BATCH_INTERVAL_MS = 10_000;
/** Approximately the largest payload with which the cost of a direct message was measured. */
export const PAYLOAD_BYTES = 200;
const BYTES_PER_DIRECT_MESSAGE = 1_700;

/** Metrics budget per peer in a mesh of more than 32, in bytes per second, sent plus received. */
export const BUDGET_OF_LARGE_MESH = 20_000;
const BUDGET_OF_COMPARING = 6_000;
const BUDGET_OF_SAMPLES = 10_000;
const VERIFICATIONS_PER_SECOND = 15;
const IDLE_SAMPLES_PER_SECOND = 3;
const MIN_REFRESH_MS = 10_000;
const MIN_EXCHANGE_MS = 4_000;

/**
 * The overhead of one request and response at either end: Noise, Yamux, TCP and acknowledgements. Measured over
 * libp2p on loopback: 710 to 750 bytes with small payloads, and 930 with 11 kB one way and 12 kB the other.
 */
export const BYTES_PER_REQUEST = 900;
/**
 * Wire bytes per byte of a large payload. On Ethernet, 66 of 1,514 bytes are headers, and every second packet is
 * acknowledged.
 */
export const BYTES_PER_BYTE = 1.1;
const BYTES_PER_VERSION = 11;
const BYTES_PER_SAMPLE = 290;
const REQUESTS_PER_EXCHANGE = 2;

/** Whether samples spread through pairwise exchanges. Otherwise each peer sends its own to all others. */
export function spreadsByExchange(memberCount: number): boolean {
  return memberCount > FULL_MESH;
}

/**
 * The interval at which a peer publishes its metrics.
 *
 * @param memberCount the number of peers in the mesh, including this one
 */
export function publishIntervalMs(memberCount: number): number {
  if (!spreadsByExchange(memberCount)) return MIN_INTERVAL_MS;
  const forSamples = (2 * memberCount * BYTES_PER_BYTE * BYTES_PER_SAMPLE) / BUDGET_OF_SAMPLES;
  const forSignatures = memberCount / VERIFICATIONS_PER_SECOND;
  const forIdling = Math.min(memberCount / IDLE_SAMPLES_PER_SECOND, 60);
  return Math.max(MIN_REFRESH_MS, 1_000 * Math.max(forSamples, forSignatures, forIdling));
}

/** The interval between the exchanges that a peer starts, in a mesh of more than 32. */
export function exchangeIntervalMs(memberCount: number): number {
  return Math.max(MIN_EXCHANGE_MS, (1_000 * comparingBytes(memberCount)) / BUDGET_OF_COMPARING);
}

/** A peer's metrics traffic in a stable mesh, sent plus received. */
export function bytesPerSecond(memberCount: number): number {
  const publishing = publishIntervalMs(memberCount) / 1_000;
  if (!spreadsByExchange(memberCount)) return (memberCount * BYTES_PER_DIRECT_MESSAGE) / publishing;
  const samples = 2 * memberCount * BYTES_PER_BYTE * BYTES_PER_SAMPLE;
  return comparingBytes(memberCount) / (exchangeIntervalMs(memberCount) / 1_000) + samples / publishing;
}

/** The bytes of one outgoing and one incoming exchange, excluding samples. */
function comparingBytes(memberCount: number): number {
  return 2 * (REQUESTS_PER_EXCHANGE * BYTES_PER_REQUEST + memberCount * BYTES_PER_VERSION * BYTES_PER_BYTE);
}

/**
 * How long a new sample takes to reach all peers. The number that have it at least doubles in each round of
 * exchanges until half do; after that, the fraction without it is squared each round (Demers et al., Epidemic
 * Algorithms for Replicated Database Maintenance, 1987; Karp et al., Randomized Rumor Spreading, 2000).
 * Sparse connections add a few rounds.
 */
export function spreadTimeMs(memberCount: number): number {
  if (!spreadsByExchange(memberCount)) return 0;
  return (Math.log2(memberCount) + 4) * exchangeIntervalMs(memberCount);
}

/**
 * The age at which a value is stale. In a mesh of up to 32, that is three missed messages. A larger mesh
 * loses nothing in transit, so it is twice the maximum age of a value from a healthy node over a healthy
 * path.
 *
 * @param memberCount the number of peers in the mesh, including this one
 */
export function staleAfterMs(memberCount: number): number {
  if (!spreadsByExchange(memberCount)) return 3.5 * publishIntervalMs(memberCount);
  return 2 * (publishIntervalMs(memberCount) + spreadTimeMs(memberCount));
}

/** Like `staleAfterMs`, while peers may be sending batches. It allows for one missed batch. */
export function batchStaleAfterMs(memberCount: number): number {
  return Math.max(staleAfterMs(memberCount), 2.5 * BATCH_INTERVAL_MS);
}

/** History points across all nodes. At about 300 bytes each, they take 4 MB of memory. */
export const TOTAL_POINTS = 12_000;
const MAX_POINTS_PER_NODE = 720;
const MIN_POINTS_PER_NODE = 6;

/** Each node's share of the history, which shrinks as the mesh grows. */
export function pointsPerNode(nodeCount: number, totalPoints: number = TOTAL_POINTS): number {
  const share = Math.floor(totalPoints / Math.max(nodeCount, 1));
  return Math.min(Math.max(share, MIN_POINTS_PER_NODE), MAX_POINTS_PER_NODE);
}

/** The most nodes that fit into `TOTAL_POINTS` with the minimum history each. */
export const MAX_NODES = TOTAL_POINTS / MIN_POINTS_PER_NODE;
