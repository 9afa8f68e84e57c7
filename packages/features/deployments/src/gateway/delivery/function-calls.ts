import type { MeshNodes } from "@pi-controller/procedures";
import type { RelayResponse } from "@pi-controller/procedures/relay";
import { type Clock, RecentMap } from "@pi-controller/runtime";
import { type MembershipState, MeshError, type NodeId } from "@pi-controller/schema";
import type { FunctionSpec } from "../../registry/model.ts";
import { NAMESPACE, objectName } from "../../runtime/names.ts";
import { CALL_TIMEOUT_MS, type Call, type InvocationTarget, NotDelivered } from "../call.ts";
import { MAX_FUNCTIONS } from "../call-figures.ts";
import type { CallMeter } from "../call-meter.ts";
import { boundFunction, classIdOf, type Site } from "../routing.ts";
import type { EndpointWatch } from "./endpoint-watch.ts";
import { type FunctionClient, type Invocation, ResponseReader } from "./function-client.ts";
import { GrpcClient } from "./grpc-client.ts";
import { HttpClient } from "./http-client.ts";
import { ReplicaPool } from "./replica-pool.ts";

export interface FunctionCallsComponents {
  readonly clock: Clock;
  readonly membership: Pick<MeshNodes, "stateOf">;
  readonly endpoints: Pick<EndpointWatch, "endpointsOf" | "podsOf">;
  readonly meter: Pick<CallMeter, "record">;
}

/** The most by which two nodes are expected to disagree about a deadline. */
const SAME_DEADLINE_MS = 500;

interface KnownFunction {
  readonly protocol: FunctionSpec["protocol"];
  readonly pool: ReplicaPool<FunctionClient>;
}

/** Delivers calls to the functions in this node's cluster, and measures them. */
export class FunctionCalls {
  readonly #components: FunctionCallsComponents;
  readonly #reader = new ResponseReader();
  /** By the name of the function's Service. */
  readonly #functions = new Map<string, KnownFunction>();
  /** Cached by deployment and function, because a name contains a hash that is too slow to compute for each call. */
  readonly #serviceNames = new RecentMap<string, string>(MAX_FUNCTIONS);
  /** As of the latest call. */
  #nodes: Site["cluster"]["nodes"] = [];

  constructor(components: FunctionCallsComponents) {
    this.#components = components;
  }

  /** @throws NotDelivered; any other MeshError if the function may have run */
  async invoke(call: Call<InvocationTarget>, site: Site): Promise<RelayResponse> {
    const { clock, meter } = this.#components;
    const spec = boundFunction(site, call.target.binding)?.spec;
    if (spec === undefined)
      throw new NotDelivered(`Cluster ${site.cluster.id} does not run ${call.target.binding}`);
    checkProtocol(call, spec);
    this.#nodes = site.cluster.nodes;
    const startedMs = clock.monotonic();
    const record = (isError: boolean): void =>
      meter.record({
        deployment: site.request.name,
        function: spec.name,
        latencyMs: clock.monotonic() - startedMs,
        isError,
      });
    const deadline = deadlineOf(call, clock);
    try {
      const response = await this.#send({ ...call, signal: deadline.signal }, site, spec);
      record(response.status >= 500);
      return response;
    } catch (caught) {
      const error: unknown = deadline.signal.aborted ? deadline.signal.reason : caught;
      // Another node may still deliver it, and would count it again.
      if (error instanceof NotDelivered) {
        throw new NotDelivered(
          `${spec.key} is unavailable in cluster ${site.cluster.id}: ${error.message}`,
          error,
        );
      }
      record(!isCallersFault(error));
      throw error;
    } finally {
      deadline.end();
    }
  }

  onEndpointsChange(service: string): void {
    const pods = this.#components.endpoints.podsOf(service);
    this.#functions.get(service)?.pool.setEndpoints(pods ?? []);
    if (pods === undefined) this.#functions.delete(service);
  }

  onMembershipChange(node: NodeId): void {
    const kubeName = this.#nodes.find((each) => each.node === node)?.kubeName;
    if (kubeName === undefined || this.#components.membership.stateOf(node) !== "dead") return;
    for (const { pool } of this.#functions.values()) pool.abandonNode(kubeName);
  }

  close(): void {
    for (const { pool } of this.#functions.values()) pool.close();
    this.#functions.clear();
  }

  async #send(call: Call<InvocationTarget>, site: Site, spec: FunctionSpec): Promise<RelayResponse> {
    const { clock, endpoints } = this.#components;
    const { correlationId, request, requester, signal, target } = call;
    const service = this.#serviceName(site.request.name, spec.key);
    const found = await endpoints.endpointsOf(service);
    const pool = this.#poolOf(service, spec.protocol);
    pool.setEndpoints(found);
    const headers = {
      ...request.headers,
      "x-caller": headerText(requester.userName),
      "x-correlation-id": correlationId,
    };
    const invocation: Omit<Invocation, "timeoutMs"> = {
      authority: `${service}.${NAMESPACE}.svc.cluster.local`,
      classId: classIdOf(site.request),
      partition: target.partition,
      binding: target.binding,
      objectId: target.objectId,
      request: { ...request, headers },
      signal,
    };
    return pool.run(
      { maxConcurrency: spec.maxConcurrency, stateOf: (name) => this.#stateOf(name), signal },
      (client) =>
        client.invoke({ ...invocation, timeoutMs: Math.max(1, call.deadlineMs - clock.monotonic()) }),
    );
  }

  #serviceName(deployment: string, functionKey: string): string {
    const key = `${deployment}/${functionKey}`;
    const name = this.#serviceNames.get(key) ?? objectName(deployment, functionKey);
    this.#serviceNames.set(key, name);
    return name;
  }

  #poolOf(service: string, protocol: FunctionSpec["protocol"]): ReplicaPool<FunctionClient> {
    const known = this.#functions.get(service);
    if (known?.protocol === protocol) return known.pool;
    known?.pool.setEndpoints([]);
    const components = { clock: this.#components.clock, reader: this.#reader };
    const Client = protocol === "grpc" ? GrpcClient : HttpClient;
    const pool = new ReplicaPool<FunctionClient>({
      ...components,
      createClient: (endpoint) => new Client(components, endpoint),
    });
    this.#functions.set(service, { protocol, pool });
    return pool;
  }

  /** Only Kubernetes knows the state of a node that runs no peer. */
  #stateOf(kubeName: string): MembershipState {
    const node = this.#nodes.find((each) => each.kubeName === kubeName)?.node;
    return node === undefined ? "alive" : this.#components.membership.stateOf(node);
  }
}

function checkProtocol({ request, target }: Call<InvocationTarget>, { protocol }: FunctionSpec): void {
  if (protocol === "http" || (request.method === "POST" && request.subPath.length <= 1)) return;
  throw new MeshError(
    "INVALID_ARGUMENT",
    `${target.binding} is a gRPC function: call it with POST, and without a path`,
  );
}

function isCallersFault(error: unknown): boolean {
  return error instanceof MeshError && ["CANCELLED", "INVALID_ARGUMENT", "NOT_FOUND"].includes(error.code);
}

/** The name of an OpenID user can have any characters. */
function headerText(text: string): string {
  return encodeURI(text.toWellFormed());
}

/** A signal that aborts with a MeshError, at the call's deadline or when its caller has gone. */
function deadlineOf(call: Call, clock: Clock): { readonly signal: AbortSignal; end(): void } {
  const controller = new AbortController();
  const expire = (): void => {
    const message = `The function did not respond within ${CALL_TIMEOUT_MS / 1_000} s. It may still be running`;
    controller.abort(new MeshError("DEADLINE_EXCEEDED", message));
  };
  const cancel = (): void => {
    // The node that forwarded a call cancels it at the same deadline.
    if (call.deadlineMs - clock.monotonic() < SAME_DEADLINE_MS) expire();
    else controller.abort(new MeshError("CANCELLED", "The caller cancelled the call"));
  };
  const timer = clock.setTimer(expire, Math.max(0, call.deadlineMs - clock.monotonic()));
  if (call.signal.aborted) cancel();
  else call.signal.addEventListener("abort", cancel);
  return {
    signal: controller.signal,
    end() {
      timer.cancel();
      call.signal.removeEventListener("abort", cancel);
    },
  };
}
