import type { Requester } from "@pi-controller/procedures";
import type { RelayRequest } from "@pi-controller/procedures/relay";
import { type RequestChanges, sampleRequest } from "../planning/facts.fixture.ts";
import type { Call, InvocationTarget } from "./call.ts";
import type { Site } from "./routing.ts";

export const ada: Requester = { userName: "ada", userId: "1", refusal: () => undefined };
export const invokeWeb: InvocationTarget = { action: "invoke", class: "hello", partition: 0, binding: "web" };

export interface SiteChanges extends RequestChanges {
  /** The partitions that the cluster holds. */
  readonly partitions?: readonly number[];
  /** Ready replicas of each function. */
  readonly ready?: number;
}

/** The deployment `hello` in a cluster with the server `ID-1`, and the agents `ID-2` and `ID-3`. */
export function sampleSite(id: string, { partitions, ready = 1, ...changes }: SiteChanges = {}): Site {
  const request = sampleRequest(changes);
  const nodes = (["server", "agent", "agent"] as const).map((role, index) => ({
    node: `${id}-${index + 1}`,
    kubeName: `${id}-${index + 1}`,
    role,
  }));
  const store = { engine: "valkey", image: "valkey", replicas: 1, sizeBytes: 1, nodes: null } as const;
  return {
    cluster: { id, uid: `uid-${id}`, nodes },
    request,
    unit: {
      cluster: id,
      functions: [],
      store: partitions ? { ...store, partitions: [...partitions] } : null,
    },
    health: {
      state: ready > 0 ? "Available" : "Degraded",
      functions: request.functions.map(({ name }) => ({ name, ready, desired: 1 })),
    },
  };
}

export function sampleRelayRequest(changes: Partial<RelayRequest> = {}): RelayRequest {
  return { method: "POST", subPath: "", query: "", headers: {}, body: new Uint8Array(), ...changes };
}

/** Its deadline is 30 s after a virtual clock's start. */
export function sampleCall(changes: Partial<Call<InvocationTarget>> = {}): Call<InvocationTarget> {
  return {
    target: invokeWeb,
    request: sampleRelayRequest(),
    requester: ada,
    correlationId: "0123456789abcdef",
    deadlineMs: 30_000,
    signal: new AbortController().signal,
    ...changes,
  };
}
