import { KubeConnection } from "@pi-controller/kube";
import type { RelayResponse } from "@pi-controller/procedures/relay";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import type { DeploymentsComponents } from "../../ports.ts";
import type { Call } from "../call.ts";
import type { CallMeter } from "../call-meter.ts";
import type { PodIdentity } from "../pod-audience.ts";
import type { Site } from "../routing.ts";
import { EndpointWatch } from "./endpoint-watch.ts";
import { FunctionCalls } from "./function-calls.ts";
import type { ObjectCalls } from "./object-calls.ts";
import { PodTokens, type PresentedToken } from "./pod-tokens.ts";

export interface ClusterDeliveryComponents
  extends Pick<
    DeploymentsComponents,
    "clock" | "clusters" | "logger" | "membership" | "nodeKubeconfig" | "ownNode" | "random"
  > {
  readonly meter: Pick<CallMeter, "record">;
}

/** Per-cluster components, which are stopped when this node leaves the cluster. */
interface ClusterParts {
  readonly uid: string | undefined;
  readonly kube: KubeConnection;
  readonly endpoints: EndpointWatch;
  readonly functions: FunctionCalls;
  readonly tokens: PodTokens;
  objects?: Promise<ObjectCalls>;
}

/** Delivers calls inside this node's cluster, and verifies the tokens of its pods. It uses the kubelet's credentials. */
export class ClusterDelivery implements Service {
  readonly name = "call delivery";
  readonly #components: ClusterDeliveryComponents;
  readonly #subscriptions = new Subscriptions();
  #parts: ClusterParts | undefined;

  constructor(components: ClusterDeliveryComponents) {
    this.#components = components;
  }

  async start(): Promise<void> {
    const { logger, membership, ownNode } = this.#components;
    this.#subscriptions.add(
      membership.observe((node) => this.#parts?.functions.onMembershipChange(node)),
      ownNode.observe(() => {
        if (ownNode.get()?.cluster.uid === this.#parts?.uid) return;
        this.#close().catch((error: unknown) =>
          logger.warn({ error }, "Failed to close connections to functions"),
        );
      }),
    );
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    await this.#close();
  }

  /** Keeps track of the replicas in this node's cluster from now on. */
  watchReplicas(): Promise<void> {
    return this.#open().endpoints.start();
  }

  /** @param site in this node's cluster @throws NotDelivered; any other MeshError if the call may have run */
  async deliver(call: Call, site: Site): Promise<RelayResponse> {
    const parts = this.#open();
    const { target } = call;
    if (target.action === "invoke") return parts.functions.invoke({ ...call, target }, site);
    parts.objects ??= import("./object-calls.ts").then(
      ({ ObjectCalls }) => new ObjectCalls(this.#components),
    );
    return (await parts.objects).run({ ...call, target }, site);
  }

  /** @throws MeshError as `PodTokens.verify` */
  verifyPod(presented: PresentedToken): Promise<PodIdentity> {
    return this.#open().tokens.verify(presented);
  }

  #open(): ClusterParts {
    if (this.#parts !== undefined) return this.#parts;
    const components = this.#components;
    const kube = new KubeConnection(components.nodeKubeconfig);
    const endpoints = new EndpointWatch({
      ...components,
      kube,
      onChange: (service) => functions.onEndpointsChange(service),
    });
    const functions: FunctionCalls = new FunctionCalls({ ...components, endpoints });
    const tokens = new PodTokens({ ...components, kube });
    this.#parts = { uid: components.ownNode.get()?.cluster.uid, kube, endpoints, functions, tokens };
    return this.#parts;
  }

  async #close(): Promise<void> {
    const parts = this.#parts;
    if (parts === undefined) return;
    this.#parts = undefined;
    parts.functions.close();
    parts.kube.close();
    await parts.endpoints.stop();
    (await parts.objects)?.close();
  }
}
