import type { ChangeOptions } from "@pi-controller/client";
import type { CoreClient } from "@pi-controller/client/core";
import { createCoreClient } from "@pi-controller/client/core";
import { createStopPass, stopAllPins, stopPins } from "@pi-controller/client/routes";
import type { StopList } from "@pi-controller/pins/contract";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { createContext } from "preact";
import { useEffect, useState } from "preact/hooks";
import { isUnreachable } from "../connection/connection.ts";
import type { OtherPeer } from "../connection/other-peers.ts";
import { useClient } from "../context.ts";

interface WantedStop {
  /** Null for all nodes. */
  readonly node: NodeId | null;
  readonly reason: string;
}

/** The page on every node that stops outputs using only a stop pass. */
export const STOP_PATH = "/emergency-stop";

/** A running peer responds within this time. An emergency stop must not wait for one that is down. */
const OWN_PEER_MS = 600;
/** In a larger mesh, it would be slower if every node that the page knows flooded it with the stop. */
const SMALL_MESH_SIZE = 9;
/** How many other nodes of such a mesh are sent the stop at once, and how long each has before the next one follows. */
const LANES = 2;
const TURN_MS = 5_000;
/** A node that is silent for this long gets its turn anyway. A browser would wait for minutes. */
const PROBE_MS = 5_000;

/** Sends an emergency stop to one peer. */
export function stopOutputs(
  client: Pick<CoreClient, "call">,
  { node, reason }: WantedStop,
  options?: ChangeOptions,
): Promise<StopList> {
  return node === null
    ? client.call(stopAllPins, { reason }, options)
    : client.call(stopPins, { id: node, reason }, options);
}

/**
 * Stops outputs through the serving peer or, if that does not respond, through the other peers. The first
 * response wins, and the idempotency key makes the requests count as one stop.
 *
 * @param pass null if there is none, in which case no other peer is tried
 * @param meshSize the number of nodes, or 0 if it is unknown
 * @throws MeshError from a peer that rejects the stop; UNAVAILABLE if none responds
 */
export async function stopAnywhere(
  own: Pick<CoreClient, "call">,
  others: readonly OtherPeer[],
  pass: string | null,
  wanted: WantedStop,
  meshSize: number,
): Promise<StopList> {
  const idempotencyKey = `stop-${crypto.randomUUID()}`;
  const stop = (client: Pick<CoreClient, "call">) => stopOutputs(client, wanted, { idempotencyKey });
  const viaOwn = stop(own);
  const isSettled = viaOwn.then(
    () => "answered" as const,
    (error: unknown) => (isUnreachable(error) ? "silent" : "answered"),
  );
  const isLate = new Promise<"late">((resolve) => void setTimeout(() => resolve("late"), OWN_PEER_MS));
  if (pass === null || others.length === 0 || (await Promise.race([isSettled, isLate])) === "answered")
    return viaOwn;
  const stopThrough = ({ url }: OtherPeer) => stop(clientWith(new URL(url).origin, pass));
  const isCostly = meshSize > SMALL_MESH_SIZE && others.length > LANES;
  const viaOthers = isCostly ? stopInTurns(others, stopThrough, viaOwn) : others.map(stopThrough);
  try {
    return await Promise.any([viaOwn, ...viaOthers]);
  } catch (error) {
    const errors: readonly unknown[] = error instanceof AggregateError ? error.errors : [error];
    throw errors.find((one) => !isUnreachable(one)) ?? noNodeReachable();
  }
}

/**
 * Sends a stop through a few peers at a time, in the order in which they show that they are running. A peer that an answer
 * has confirmed is skipped. One that no answer has confirmed may be cut off from the others, and so still gets its turn.
 */
function stopInTurns(
  others: readonly OtherPeer[],
  stopThrough: (other: OtherPeer) => Promise<StopList>,
  viaOwn: Promise<StopList>,
): Promise<StopList>[] {
  const answers: StopList[] = [];
  const note = (stopping: Promise<StopList>) =>
    stopping.then(
      (answer) => answers.push(answer),
      () => undefined,
    );
  const lanes: Promise<unknown>[] = Array.from({ length: LANES }, () => Promise.resolve());
  void note(viaOwn);
  return others.map(async (other) => {
    // Only the delay counts. The browser hides the response, and a peer that refuses this also refuses the stop at once.
    const probe = fetch(new URL("/healthz", other.url), { credentials: "omit" }).catch(() => undefined);
    // It is not aborted, because the stop can use a connection that is nearly there.
    await Promise.race([probe, delay(PROBE_MS)]);
    const turn = Promise.resolve(lanes.shift());
    const stopping = turn.then(
      () => answers.find(({ unconfirmed }) => !unconfirmed.includes(other.id)) ?? stopThrough(other),
    );
    lanes.push(Promise.race([note(stopping), turn.then(() => delay(TURN_MS))]));
    return stopping;
  });
}

const delay = (delayMs: number) => new Promise((resolve) => void setTimeout(resolve, delayMs));

/** A client that authenticates with the pass and sends no cookies. */
export function clientWith(baseUrl: string, pass: string): CoreClient {
  return createCoreClient({
    baseUrl,
    credentials: { bearer: pass },
    fetch: (input, init) => fetch(input, { ...init, credentials: "omit" }),
  });
}

/** The link to another peer's stop page. The pass is in the fragment, which browsers do not send and servers do not log. */
export function stopLink({ url }: OtherPeer, pass: string, node: NodeId | null): string {
  const parameters = new URLSearchParams({ pass, ...(node !== null && { node }) });
  return `${new URL(url).origin}${STOP_PATH}#${parameters}`;
}

/** @returns undefined if the fragment has no pass */
export function readStopLink(
  fragment: string,
): { readonly pass: string; readonly node: NodeId | null } | undefined {
  const parameters = new URLSearchParams(fragment.replace(/^#/, ""));
  const pass = parameters.get("pass");
  return pass === null ? undefined : { pass, node: parameters.get("node") };
}

function noNodeReachable(): MeshError {
  return new MeshError(
    "UNAVAILABLE",
    "Outputs may still be on, because this page cannot reach any node. Open the stop page of one of the nodes below",
  );
}

/** A pass is valid for 15 minutes, so at least ten are left when the peer goes down. */
const RENEW_MS = 5 * 60_000;
const RETRY_MS = 20_000;

/**
 * Keeps a fresh stop pass, which lets this page stop outputs through another node if its own peer goes down. The pass
 * is held only in memory.
 */
export function useRenewedStopPass(isWanted: boolean): string | null {
  const client = useClient();
  const [pass, setPass] = useState<string | null>(null);
  useEffect(() => {
    if (!isWanted) return;
    let isUnmounted = false;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const renew = async () => {
      let waitMs = RENEW_MS;
      try {
        setPass((await client.call(createStopPass, {})).token);
      } catch (error) {
        // This login is valid on one node only, which retrying will not change.
        if (error instanceof MeshError && error.code === "PERMISSION_DENIED") return;
        // The connection banner already reports an unreachable peer.
        waitMs = RETRY_MS;
      }
      if (!isUnmounted) timer = setTimeout(() => void renew(), waitMs);
    };
    void renew();
    return () => {
      isUnmounted = true;
      clearTimeout(timer);
    };
  }, []);
  return pass;
}

/** Null until a pass is issued, and for a user who may not have one. Nodes reject an expired pass. */
export const StopPassContext = createContext<string | null>(null);
