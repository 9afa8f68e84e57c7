import { abortable, type Clock } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { DialResult, RequestOptions } from "../network.ts";
import { cancelled, checkRequest, notConnected, tooLate, unlessCancelled } from "../request-calls.ts";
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
 * Finds the way to a peer, dialling when needed, and sends a request on it, all within the request's time.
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
    // A dial goes on when nobody waits for it any more: the next request finds its connection.
    const dialled = await unlessCancelled(dial(peer, options.timeoutMs), method, options.signal);
    link = linkTo(peer);
    if (link === undefined) throw notConnected(peer, dialled.reason ?? "it was lost at once");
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
  const deadline = new AbortController();
  const timer = clock.setTimer(() => deadline.abort(), endMs - clock.monotonic());
  const ends = signal === undefined ? deadline.signal : AbortSignal.any([deadline.signal, signal]);
  try {
    return await abortable(link.caller(), ends);
  } catch (error) {
    if (signal?.aborted) throw cancelled(method);
    if (deadline.signal.aborted) throw tooLate(method, timeoutMs);
    throw notConnected(link.peer, explainDialError(error).reason);
  } finally {
    timer.cancel();
  }
}
