import { type Clock, unlessLate } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { DialResult, RequestOptions } from "../network.ts";
import { checkRequest, NotConnectedError, tooLate, unlessCancelled } from "../request-calls.ts";
import { explainDialError } from "./dial-plan.ts";
import type { PeerLink } from "./peer-link.ts";
import type { RequestCaller } from "./request-caller.ts";

export interface Route {
  readonly clock: Clock;
  /** The connection to a peer that is ready, if there is one. */
  readonly linkTo: (peer: NodeId) => PeerLink | undefined;
  readonly dial: (peer: NodeId, timeoutMs: number) => Promise<DialResult>;
}

/**
 * Sends a request to a peer, dialling first if needed, all within the request's timeout.
 *
 * @throws MeshError as `Network.request`
 */
export async function sendRequest(
  route: Route,
  peer: NodeId,
  method: string,
  payload: Uint8Array,
  options: RequestOptions,
): Promise<Uint8Array> {
  checkRequest(method, payload, options.signal);
  const { clock, dial, linkTo } = route;
  const endMs = clock.monotonic() + options.timeoutMs;
  let link = linkTo(peer);
  if (link === undefined) {
    // The dial continues after a cancellation, so that the next request can use the connection.
    const dialled = await unlessCancelled(dial(peer, options.timeoutMs), method, options.signal);
    link = linkTo(peer);
    if (link === undefined)
      throw new NotConnectedError(peer, dialled.reason ?? "the connection was lost immediately");
  }
  const caller = link.openCaller ?? (await callerOf(clock, link, method, options, endMs));
  const timeoutMs = endMs - clock.monotonic();
  if (timeoutMs <= 0) throw tooLate(method, options.timeoutMs);
  return caller.request(method, payload, { ...options, timeoutMs });
}

async function callerOf(
  clock: Clock,
  link: PeerLink,
  method: string,
  { timeoutMs, signal }: RequestOptions,
  endMs: number,
): Promise<RequestCaller> {
  const opening = link.caller().catch((error: unknown) => {
    throw new NotConnectedError(link.peer, explainDialError(error).reason);
  });
  const late = () => Promise.reject(tooLate(method, timeoutMs));
  return unlessLate(clock, endMs - clock.monotonic(), unlessCancelled(opening, method, signal), late);
}
