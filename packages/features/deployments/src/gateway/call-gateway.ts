import { LazyService } from "@pi-controller/feature/lazy-service";
import type { IncomingRequest } from "@pi-controller/mesh";
import type { Requester } from "@pi-controller/procedures";
import type { RelayContext, RelayRequest, RelayResponse } from "@pi-controller/procedures/relay";
import { type Service, startAll, stopAll } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { DeploymentsComponents } from "../ports.ts";
import { StatusReader, type StatusReaderComponents } from "../rollout/status-reader.ts";
import { CALL_TIMEOUT_MS, type Call, type CallTarget, NotDelivered, PodRequester } from "./call.ts";
import { CallMeter } from "./call-meter.ts";
import type { ClusterDelivery, ClusterDeliveryComponents } from "./delivery/cluster-delivery.ts";
import type { PresentedToken } from "./delivery/pod-tokens.ts";
import { MeshCalls, type MeshCallsComponents } from "./mesh-calls.ts";
import { RouteTable, type RouteTableComponents } from "./route-table.ts";
import { checkAccess, hopsFor, type Site, sitesFor } from "./routing.ts";

export type CallGatewayComponents = Pick<DeploymentsComponents, "nodes"> &
  MeshCallsComponents &
  StatusReaderComponents &
  Omit<RouteTableComponents, "statusReader"> &
  Omit<ClusterDeliveryComponents, "meter">;

/**
 * Takes calls to functions and objects, from users, pods and other nodes. It delivers a call itself if this node's cluster
 * serves it, and otherwise forwards it. The code that delivers is loaded only in a cluster that has deployments.
 */
export class CallGateway implements Service {
  readonly name = "call gateway";
  readonly meter = new CallMeter();
  readonly #components: CallGatewayComponents;
  readonly #routes: RouteTable;
  readonly #mesh: MeshCalls;
  readonly #delivery: LazyService<ClusterDelivery>;
  #turn = 0;

  constructor(components: CallGatewayComponents) {
    this.#components = components;
    this.#routes = new RouteTable({ ...components, statusReader: new StatusReader(components) });
    this.#mesh = new MeshCalls(components);
    this.#delivery = new LazyService("call delivery", async () => {
      const { ClusterDelivery } = await import("./delivery/cluster-delivery.ts");
      return new ClusterDelivery({ ...components, meter: this.meter });
    });
  }

  start(signal: AbortSignal): Promise<void> {
    return startAll([this.#routes, this.#delivery], signal);
  }

  stop(): Promise<void> {
    return stopAll([this.#routes, this.#delivery]);
  }

  /**
   * Runs a call whose caller has the right to it.
   *
   * @returns the function's or store's response, whatever its status
   * @throws MeshError NOT_FOUND, PERMISSION_DENIED, RESOURCE_EXHAUSTED, UNAVAILABLE, DEADLINE_EXCEEDED
   */
  async call(target: CallTarget, request: RelayRequest, context: RelayContext): Promise<RelayResponse> {
    const { clock, membership, nodes } = this.#components;
    const { correlationId, requester, signal } = context;
    const deadlineMs = clock.monotonic() + CALL_TIMEOUT_MS;
    const call: Call = { target, request, requester, correlationId, deadlineMs, signal };
    const sites = sitesFor(this.#routes.sitesOfClass(target.class), target);
    const hops = hopsFor(sites, target, {
      self: nodes.self,
      stateOf: (node) => membership.stateOf(node),
      turn: this.#turn++,
    });
    let failure: NotDelivered | undefined;
    for (const { node, site } of hops) {
      this.#checkAccess(call, site);
      try {
        if (node === nodes.self) return await (await this.#delivery.load()).deliver(call, site);
        return await this.#mesh.send(node, call, (other) => context.evidence(other));
      } catch (error) {
        if (!(error instanceof NotDelivered)) throw error;
        failure ??= error;
      }
    }
    const clusters = sites.map(({ cluster }) => cluster.id).join(" or ");
    throw failure ?? new NotDelivered(`No node of cluster ${clusters} is available to deliver the call`);
  }

  /** Prepares this node to deliver calls in its cluster, even if the Kubernetes API goes down before the first one. */
  async watchReplicas(): Promise<void> {
    await (await this.#delivery.load()).watchReplicas();
  }

  /** Answers `deployments.call`. A call that has been forwarded is never forwarded again. */
  receive(incoming: IncomingRequest): Promise<Uint8Array> {
    return this.#mesh.receive(incoming, async (call) => {
      const site = this.#ownSite(call.target);
      this.#checkAccess(call, site);
      return (await this.#delivery.load()).deliver(call, site);
    });
  }

  /** @throws MeshError UNAUTHENTICATED, RESOURCE_EXHAUSTED, UNAVAILABLE */
  async identifyPod(presented: PresentedToken): Promise<Requester> {
    const { nodes, ownNode } = this.#components;
    if (ownNode.get() === undefined) {
      throw new MeshError("UNAUTHENTICATED", "A pod's token is valid only on the nodes of its own cluster");
    }
    return new PodRequester(await (await this.#delivery.load()).verifyPod(presented), nodes.self);
  }

  #checkAccess(call: Call, site: Site): void {
    checkAccess(call, site, (deployment) => this.#routes.sitesOf(deployment));
  }

  /** The sender may know of a change that has not arrived here, so it gets the chance to try another node. */
  #ownSite(target: CallTarget): Site {
    const { nodes, ownNode } = this.#components;
    const uid = ownNode.get()?.cluster.uid;
    let site: Site | undefined;
    try {
      site = sitesFor(this.#routes.sitesOfClass(target.class), target).find(
        ({ cluster }) => cluster.uid === uid,
      );
    } catch (error) {
      throw error instanceof MeshError ? new NotDelivered(error.message, error) : error;
    }
    if (site === undefined)
      throw new NotDelivered(`${nodes.nameOf(nodes.self)} does not serve ${target.class}`);
    return site;
  }
}
