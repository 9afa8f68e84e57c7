import { expectMember, type MeshNodes } from "@pi-controller/procedures";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { ProbeResult } from "../contract/index.ts";
import { median } from "../contract/link-summary.ts";
import type { Components } from "./components.ts";
import { PING_METHOD } from "./protocol.ts";

type Pair = Pick<ProbeResult, "from" | "to">;
type RoundTrip = NonNullable<ProbeResult["roundTrip"]>;

/** Long enough for TCP to repeat a lost SYN once. */
export const PORT_TIMEOUT_MS = 1_200;
const DIAL_TIMEOUT_MS = 2_000;
const PING_TIMEOUT_MS = 2_000;
const PINGS = 5;
/** On a slow link, no more pings are started after this time. */
const PINGING_MS = 500;
const MAX_REASON_LENGTH = 200;

/**
 * Checks whether this node reaches another. A network failure is a result, not an error.
 *
 * @throws MeshError as `checkPair`
 */
export async function probe(
  components: Pick<Components, "clock" | "membership" | "network">,
  { from, to }: Pair,
): Promise<ProbeResult> {
  const { membership, network } = components;
  checkPair(membership, { from, to });
  let roundTrip: RoundTrip;
  try {
    roundTrip = await measureRoundTrip(components, to);
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    return { from, to, state: "unreachable", reason: shortReason(errorMessage(error)), roundTrip: null };
  }
  const failure = await network.checkPort(to, PORT_TIMEOUT_MS);
  const state = failure === undefined ? "connected" : "inbound-only";
  return { from, to, state, reason: shortReason(failure), roundTrip };
}

/**
 * Connects to a peer if necessary, and times a few requests.
 *
 * @throws MeshError if the dial or a request fails
 */
export async function measureRoundTrip(
  { clock, network }: Pick<Components, "clock" | "network">,
  peer: NodeId,
): Promise<RoundTrip> {
  const { outcome, reason = outcome } = await network.dial({ peer }, DIAL_TIMEOUT_MS);
  if (outcome !== "connected") throw new MeshError("UNAVAILABLE", reason);
  const endMs = clock.monotonic() + PINGING_MS;
  const samples: number[] = [];
  do {
    const sentMs = clock.monotonic();
    await network.request(peer, PING_METHOD, new Uint8Array(), { timeoutMs: PING_TIMEOUT_MS });
    samples.push(Math.round((clock.monotonic() - sentMs) * 100) / 100);
  } while (samples.length < PINGS && clock.monotonic() < endMs);
  return { minMs: Math.min(...samples), medianMs: median(samples), maxMs: Math.max(...samples) };
}

/** @throws MeshError INVALID_ARGUMENT if both ends are the same node, NOT_FOUND if one is not a member */
export function checkPair(membership: Pick<MeshNodes, "all">, { from, to }: Pair): void {
  if (from === to) {
    const fields = [{ field: "to", message: "must be a different node than from" }];
    throw new MeshError("INVALID_ARGUMENT", "to: must be a different node than from", { fields });
  }
  expectMember(membership, from);
  expectMember(membership, to);
}

/** Cuts a reason to the length that the contract allows. A failed dial lists every address that it tried. */
export function shortReason(reason: string | undefined): string | null {
  return reason?.slice(0, MAX_REASON_LENGTH) ?? null;
}
