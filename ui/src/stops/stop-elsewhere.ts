import { createStopPass } from "@pi-controller/access/contract";
import { type ChangeOptions, type Client, createClient } from "@pi-controller/client";
import type { StopList } from "@pi-controller/pins/contract";
import { stopAllPins, stopPins } from "@pi-controller/pins/contract";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { createContext } from "preact";
import { useEffect, useState } from "preact/hooks";
import { isUnreachable } from "../connection/connection.ts";
import type { OtherPeer } from "../connection/other-peers.ts";
import { useClient } from "../context.ts";

interface WantedStop {
  /** Null: all nodes. */
  readonly node: NodeId | null;
  readonly reason: string;
}

/** The path of the page that stops outputs with a pass alone, at every node. */
export const STOP_PATH = "/emergency-stop";

/** A peer that is running has answered by then; an emergency stop must not wait for one that is not. */
const OWN_PEER_MS = 600;

/** Sends an emergency stop to one peer. */
export function stopOutputs(
  client: Pick<Client, "call">,
  { node, reason }: WantedStop,
  options?: ChangeOptions,
): Promise<StopList> {
  return node === null
    ? client.call(stopAllPins, { reason }, options)
    : client.call(stopPins, { id: node, reason }, options);
}

/**
 * Stops outputs by way of this page's own peer, and where that is silent by all others at once: the first answer is
 * enough, and by its key it is one stop.
 *
 * @param pass null: there is none, so that no other peer can be asked
 * @throws MeshError what a peer said that refuses it; UNAVAILABLE when none answers
 */
export async function stopAnywhere(
  own: Pick<Client, "call">,
  others: readonly OtherPeer[],
  pass: string | null,
  wanted: WantedStop,
): Promise<StopList> {
  const idempotencyKey = `stop-${crypto.randomUUID()}`;
  const stop = (client: Pick<Client, "call">) => stopOutputs(client, wanted, { idempotencyKey });
  const viaOwn = stop(own);
  const isSettled = viaOwn.then(
    () => "answered" as const,
    (error: unknown) => (isUnreachable(error) ? "silent" : "answered"),
  );
  const isLate = new Promise<"late">((resolve) => void setTimeout(() => resolve("late"), OWN_PEER_MS));
  if (pass === null || others.length === 0 || (await Promise.race([isSettled, isLate])) === "answered")
    return viaOwn;
  const viaOthers = others.map(({ url }) => stop(clientWith(new URL(url).origin, pass)));
  try {
    return await Promise.any([viaOwn, ...viaOthers]);
  } catch (error) {
    const errors: readonly unknown[] = error instanceof AggregateError ? error.errors : [error];
    throw errors.find((one) => !isUnreachable(one)) ?? noNodeReachable();
  }
}

/** A client that shows the pass, and no cookie. */
export function clientWith(baseUrl: string, pass: string): Client {
  return createClient({
    baseUrl,
    credentials: { bearer: pass },
    fetch: (input, init) => fetch(input, { ...init, credentials: "omit" }),
  });
}

/** What the page at `STOP_PATH` is told: after the `#`, which no browser sends and no server logs. */
export function stopLink({ url }: OtherPeer, pass: string, node: NodeId | null): string {
  const parameters = new URLSearchParams({ pass, ...(node !== null && { node }) });
  return `${new URL(url).origin}${STOP_PATH}#${parameters}`;
}

/** @returns undefined for a fragment that is none of these */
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
    "This page cannot reach any node. Open the stop page of one of the nodes below",
  );
}

/** One lives for 15 minutes: there are always ten left when the peer goes. */
const RENEW_MS = 5 * 60_000;
const RETRY_MS = 20_000;

/**
 * What this page needs to stop outputs by way of another node once its own has gone: asked for while all is well, and kept
 * in the page's memory alone.
 */
export function useRenewedStopPass(isWanted: boolean): string | null {
  const client = useClient();
  const [pass, setPass] = useState<string | null>(null);
  useEffect(() => {
    if (!isWanted) return;
    let left = false;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const renew = async () => {
      let waitMs = RENEW_MS;
      try {
        setPass((await client.call(createStopPass, {})).token);
      } catch {
        // The page says itself that its peer is silent.
        waitMs = RETRY_MS;
      }
      if (!left) timer = setTimeout(() => void renew(), waitMs);
    };
    void renew();
    return () => {
      left = true;
      clearTimeout(timer);
    };
  }, []);
  return pass;
}

/** Null: there never was one, or the user may have none. One that has expired is refused by every node. */
export const StopPassContext = createContext<string | null>(null);
