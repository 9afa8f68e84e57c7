import type { Collection } from "@pi-controller/document";
import type { KubeClient, KubeObject } from "@pi-controller/kube";
import { FailureReporter } from "@pi-controller/kube/failure-reporter";
import type { FailureReport } from "@pi-controller/kube/failures";
import type { KubeNode, KubePod } from "@pi-controller/kube/objects";
import { KubeWatch } from "@pi-controller/kube/watch";
import type { CallContext } from "@pi-controller/procedures";
import {
  type Clock,
  type Logger,
  type Random,
  repeat,
  type Service,
  type Timer,
} from "@pi-controller/runtime";
import { holderOf } from "../contract/holder.ts";
import { claimKinds, collectionPath, gpioQuota, type QuotaObject } from "../contract/index.ts";
import type { ResourceClaim } from "../driver/resource-claim.ts";
import { type FormerNodesComponents, formerNodeOf } from "../migrations/former-nodes.ts";
import type { MeshPinsPort, OwnKubeNode } from "../ports.ts";
import { QuotaController } from "../quota/quota-controller.ts";
import { PIN_BINDINGS, type PinBinding, WIRINGS, type Wiring } from "../wiring/kinds.ts";
import { PinBindings } from "../wiring/pin-bindings.ts";
import { WiringReconciler, type WiringReconcilerComponents } from "../wiring/wiring-reconciler.ts";
import { Wirings } from "../wiring/wirings.ts";
import { WorkloadPlacer } from "../wiring/workload-placer.ts";
import { ClaimsApi } from "./claims-api.ts";
import { ClusterPins } from "./cluster-pins.ts";
import { ClusterReservations, type ClusterReservationsComponents } from "./cluster-reservations.ts";
import type { ControllerHealth } from "./controller-health.ts";
import { failingObjects } from "./failing-objects.ts";
import { OrphanedPinReleaser } from "./orphaned-pin-releaser.ts";
import { PinClaims } from "./pin-claims.ts";
import type { Claim, ClaimObject } from "./wanted.ts";

const ORPHAN_INTERVAL_MS = 15_000;
const RESOURCE_CLAIMS = "/apis/resource.k8s.io/v1/resourceclaims";

const FAILURE_CHECK_MS = 20_000;

export interface PinReconcilerComponents
  extends ClusterReservationsComponents,
    FormerNodesComponents,
    Pick<WiringReconcilerComponents, "isRevoked"> {
  readonly kube: Pick<KubeClient, "create" | "delete" | "get" | "merge" | "replace" | "watch">;
  readonly pins: MeshPinsPort;
  readonly health: Pick<ControllerHealth, "set" | "setIfLasting">;
  readonly reports: () => Collection<FailureReport>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly context: (idempotencyKey?: string) => CallContext;
  /** @throws if this peer is no longer the leader */
  readonly requireLeadership: () => void;
}

/** Watches a cluster's pin objects, quotas, claims and nodes, and hands their changes to the parts of the controller. */
export class PinReconciler implements Service {
  readonly name = "pin objects";
  readonly #components: PinReconcilerComponents;
  readonly #nodes: ClusterPins;
  readonly #claims: PinClaims;
  readonly #quotas: QuotaController;
  readonly #wiring: WiringReconciler;
  readonly #workloads: WorkloadPlacer;
  readonly #orphans: OrphanedPinReleaser;
  readonly #reporter: FailureReporter;
  readonly #watches: readonly Service[];
  /** The paths that have not been listed yet. */
  readonly #unlisted = new Set<string>();
  #sweeps: Timer | undefined;
  #failureChecks: Timer | undefined;
  #isStopped = false;

  constructor(components: PinReconcilerComponents, { cluster }: Pick<OwnKubeNode, "cluster">) {
    this.#components = components;
    this.#reporter = new FailureReporter({ ...components, reports: components.reports() }, cluster);
    const wirings = new Wirings(components);
    const parts = {
      ...components,
      reservations: new ClusterReservations(components, { holder: holderOf(cluster.id) }),
      wirings,
      bindings: new PinBindings({ ...components, wirings }),
      formerNode: (purpose: string) => formerNodeOf(components, cluster.id, purpose),
    };
    this.#workloads = new WorkloadPlacer(parts);
    this.#wiring = new WiringReconciler({
      ...parts,
      onMoved: () => {
        this.#nodes.outdated();
        this.#claims.retryAll();
        this.#workloads.wiringsMoved();
      },
    });
    this.#nodes = new ClusterPins({
      ...parts,
      onChange: (node, name) => this.#claims.nodeChanged(node, name),
    });
    this.#quotas = new QuotaController({
      ...parts,
      onRoom: (namespace) => this.#claims.quotaFreed(namespace),
    });
    const { ledger } = this.#quotas;
    this.#claims = new PinClaims({ ...parts, api: new ClaimsApi(parts), nodes: this.#nodes, ledger });
    this.#orphans = new OrphanedPinReleaser({
      ...parts,
      isWanted: (uid, node) => this.#claims.isAt(uid, node),
    });
    this.#watches = [
      this.#watch<QuotaObject>(collectionPath(gpioQuota.plural), (quota, isGone) =>
        this.#quotas.quotaChanged(quota, isGone),
      ),
      this.#watch<ResourceClaim>(RESOURCE_CLAIMS, (claim, isGone) => {
        this.#quotas.claimChanged(claim, isGone);
        this.#workloads.claimChanged(claim);
      }),
      ...this.#wiringWatches(wirings, parts.bindings),
      ...claimKinds.map(({ kind, plural }) =>
        this.#watch<ClaimObject>(collectionPath(plural), (object, isGone) => {
          const claim = { kind, object, spec: object.spec } as Claim;
          if (isGone) this.#claims.gone(claim);
          else this.#claims.changed(claim);
        }),
      ),
    ];
  }

  async start(signal: AbortSignal): Promise<void> {
    for (const watch of this.#watches) await watch.start(signal);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#sweeps?.cancel();
    this.#failureChecks?.cancel();
    this.#nodes.stop();
    await Promise.all(
      [this.#claims, this.#quotas, this.#wiring, this.#workloads, ...this.#watches].map((part) =>
        part.stop(),
      ),
    );
    // Work that was still running may have begun to follow another node.
    this.#nodes.stop();
  }

  /** Skips all backoff, after the controller's account or roles were put back. */
  retryAll(): void {
    this.#claims.retryAll();
  }

  #wiringWatches(wirings: Wirings, bindings: PinBindings): Service[] {
    return [
      this.#watch<KubeNode>("/api/v1/nodes", (node, isGone) => {
        wirings.kubeNodes.watched(node, isGone);
        this.#wiring.trigger();
      }),
      this.#watch<Wiring>(WIRINGS, (wiring, isGone) => {
        wirings.objects.watched(wiring, isGone);
        this.#wiring.trigger();
      }),
      this.#watch<PinBinding>(PIN_BINDINGS, (binding, isGone) => {
        bindings.objects.watched(binding, isGone);
        this.#workloads.bindingChanged(binding.spec);
      }),
      this.#watch<KubePod>("/api/v1/pods?fieldSelector=spec.nodeName=", (pod, isGone) =>
        this.#workloads.unscheduledPodChanged(pod, isGone),
      ),
    ];
  }

  #watch<T extends KubeObject>(path: string, onChange: (object: T, isGone: boolean) => void): KubeWatch<T> {
    this.#unlisted.add(path);
    return new KubeWatch<T>(this.#components, {
      path,
      onChange,
      onListed: () => this.#listed(path),
      onRefused: ({ message, status }) => {
        // Kubernetes before 1.34 has no ResourceClaims.
        if (path === RESOURCE_CLAIMS && status === 404) return this.#listed(path);
        this.#components.health.setIfLasting(path, `it cannot watch ${path.split("/").at(-1)}: ${message}`);
      },
    });
  }

  /** Nothing is granted or released until every list is known. */
  #listed(path: string): void {
    const { clock, health, logger } = this.#components;
    health.set(path, undefined);
    if (!this.#unlisted.delete(path) || this.#unlisted.size > 0 || this.#isStopped) return;
    this.#wiring.start();
    this.#workloads.start();
    this.#quotas.start();
    this.#claims.start();
    this.#sweeps = repeat(
      clock,
      ORPHAN_INTERVAL_MS,
      () => this.#sweep(),
      (error) => logger.info({ error }, "Failed to release orphaned pins"),
    );
    this.#failureChecks = repeat(
      clock,
      FAILURE_CHECK_MS,
      () => this.#reporter.update(failingObjects(this.#claims.all(), this.#components.nodes())),
      (error) => logger.info({ error }, "Failed to report the pin objects that do not work"),
    );
  }

  async #sweep(): Promise<void> {
    this.#wiring.trigger();
    const used = this.#components.nodes().filter(({ kubeName }) => this.#claims.isUsed(kubeName));
    this.#nodes.keep((id) => used.some(({ node }) => node === id));
    await this.#orphans.release();
  }
}
