import { KubeConnection } from "@pi-controller/kube";
import type { KubeNode } from "@pi-controller/kube/objects";
import { KubeWatch } from "@pi-controller/kube/watch";
import type { CallOrigin } from "@pi-controller/procedures";
import type { Service, Unsubscribe } from "@pi-controller/runtime";
import { Reconciler, type ReconcilerComponents } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { HeldPin, OwnKubeNode } from "../ports.ts";
import { awaitAdmission } from "../quota/claim-admission.ts";
import { awaitApproval } from "../wiring/claim-approval.ts";
import { PREFERRED_DEVICES, WIRING_KEY } from "../wiring/kinds.ts";
import { ContainerFollower } from "./container-follower.ts";
import { deviceNames, devicesOf, offered, type SliceDevice } from "./devices.ts";
import { type KubeletClaim, KubeletServer, type PreparedDevice } from "./kubelet-server.ts";
import { claimPath, liveClaims } from "./live-claims.ts";
import { PodRetries } from "./pod-retries.ts";
import type { NodeHostPort, NodePinsPort } from "./ports.ts";
import type { PreparedClaims } from "./prepared-claims.ts";
import { type ResourceClaim, type WantedDevice, wantedDevices } from "./resource-claim.ts";
import { ResourceSlices } from "./resource-slices.ts";
import { TakenPinRestorer } from "./taken-pin-restorer.ts";

export interface NodeDriverComponents extends ReconcilerComponents {
  readonly pins: NodePinsPort;
  readonly host: NodeHostPort;
  readonly claims: PreparedClaims;
  readonly origin: () => CallOrigin;
  /** When a container last wrote to a device, on the wall clock. */
  readonly writtenMs: (device: string) => number | undefined;
}

/**
 * A restarted kubelet first unprepares the claims that it remembers. After this delay, the driver looks for those that it forgot.
 */
const KUBELET_SETTLES_MS = 5_000;
/** The CDI kind under which the root helper defines the devices. */
const DEVICE_KIND = "pi-controller.io/pin";

/** The Dynamic Resource Allocation driver. It runs while this node is in a cluster. */
export class NodeDriver implements Service {
  readonly name = "pin-driver";
  readonly #components: NodeDriverComponents;
  readonly #node: OwnKubeNode;
  readonly #kube: KubeConnection;
  readonly #kubelet: KubeletServer;
  readonly #slices: ResourceSlices;
  /** For its wiring and its preferred devices. */
  readonly #ownNode: KubeWatch<KubeNode>;
  readonly #pinRestorer: TakenPinRestorer;
  readonly #containers: ContainerFollower;
  readonly #retries: PodRetries;
  readonly #exposeDevices: Reconciler;
  readonly #claimCleanup: Reconciler;
  #unsubscribe: Unsubscribe | undefined;

  constructor(components: NodeDriverComponents, node: OwnKubeNode) {
    const { claims, host } = components;
    this.#components = components;
    this.#node = node;
    this.#kube = new KubeConnection(() => host.nodeKubeconfig());
    const live = () => liveClaims(this.#kube, node);
    this.#kubelet = new KubeletServer(
      {
        ...components,
        prepare: (claim) => this.#prepare(claim),
        unprepare: (claim) => this.#unprepare(claim),
        onRegistered: () => {
          this.#retries.registered();
          this.#claimCleanup.trigger();
        },
      },
      host.places,
    );
    this.#slices = new ResourceSlices(
      {
        ...components,
        kube: this.#kube,
        devices: () => this.#offered(),
        onListed: () => this.#claimCleanup.trigger(),
      },
      { nodeName: node.kubeName },
    );
    this.#ownNode = new KubeWatch<KubeNode>(
      { ...components, kube: this.#kube },
      {
        path: `/api/v1/nodes?fieldSelector=metadata.name=${node.kubeName}`,
        onChange: () => this.#slices.refresh(),
      },
    );
    this.#pinRestorer = new TakenPinRestorer(
      {
        ...components,
        kube: this.#kube,
        live,
        claims: {
          lost: () => claims.lost(),
          prepare: (claim, pool) => this.#admit(claim).then(() => claims.prepare(claim, pool)),
        },
        isStopped: async () => (await this.#devices()).isStopped,
      },
      { pool: node.kubeName },
    );
    this.#containers = new ContainerFollower(
      { ...components, kube: this.#kube, live, owner: components.pins.owner },
      { nodeName: node.kubeName },
    );
    this.#retries = new PodRetries(
      {
        ...components,
        kube: this.#kube,
        live,
        obstacles: () => this.#obstacles(),
        admit: (claim) => this.#admit(claim),
      },
      { pool: node.kubeName },
    );
    this.#exposeDevices = new Reconciler(components, {
      pass: async () => host.offerDevices(deviceNames((await this.#devices()).devices)),
      failureMessage: "Could not expose this node's pins to Kubernetes; retrying",
      logLevel: "info",
    });
    this.#claimCleanup = new Reconciler(components, {
      pass: () => claims.releaseGone(live),
      failureMessage: "Could not release the pins of deleted claims; retrying",
      logLevel: "info",
      debounceMs: KUBELET_SETTLES_MS,
    });
  }

  async start(): Promise<void> {
    await this.#kubelet.start();
    this.#exposeDevices.trigger();
    this.#unsubscribe = this.#components.pins.observe(() => {
      this.#slices.refresh();
      this.#pinRestorer.look();
      this.#containers.look();
      this.#retries.pinsChanged();
    });
    await this.#ownNode.start();
    await this.#slices.start();
    await this.#pinRestorer.start();
    this.#containers.look();
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.();
    this.#kube.close();
    await this.#kubelet.stop();
    this.#exposeDevices.stop();
    this.#claimCleanup.stop();
    await Promise.all([
      this.#exposeDevices.settled(),
      this.#claimCleanup.settled(),
      ...[this.#containers, this.#ownNode, this.#pinRestorer, this.#retries, this.#slices].map((part) =>
        part.stop(),
      ),
    ]);
  }

  async #prepare(asked: KubeletClaim): Promise<readonly PreparedDevice[]> {
    const { claims } = this.#components;
    const pool = this.#node.kubeName;
    let devices: readonly WantedDevice[] = [];
    try {
      const claim = await this.#readClaim(asked);
      devices = wantedDevices(claim, pool);
      await this.#admit(claim).catch((error: unknown) => {
        this.#retries.notAdmitted(claim);
        throw error;
      });
      await claims.makeRoomFor(claim, pool, () => liveClaims(this.#kube, this.#node));
      await claims.prepare(claim, pool);
    } catch (error) {
      await this.#retries.refused(
        asked.uid,
        devices.map(({ device }) => device),
      );
      throw error;
    } finally {
      this.#slices.refresh();
      this.#containers.look();
    }
    this.#retries.prepared(asked.uid);
    return devices.map(({ device, request }) => ({
      requestNames: [request],
      poolName: pool,
      deviceName: device,
      cdiDeviceIds: [`${DEVICE_KIND}=${device}`],
    }));
  }

  async #unprepare(claim: KubeletClaim): Promise<void> {
    await this.#components.claims.unprepare(claim.uid);
    this.#retries.unprepared(claim);
    this.#slices.refresh();
  }

  async #admit(claim: ResourceClaim): Promise<void> {
    const parts = { ...this.#components, kube: this.#kube };
    // A pod keeps the pins that it has, with or without a verdict.
    if (!parts.claims.has(claim.metadata.uid)) await awaitApproval(parts, claim);
    await awaitAdmission(parts, claim);
  }

  async #readClaim({ name, namespace, uid }: KubeletClaim): Promise<ResourceClaim> {
    const claim = await this.#kube.get<ResourceClaim>(claimPath(namespace, name)).catch((error: Error) => {
      throw new MeshError("UNAVAILABLE", `Could not read ResourceClaim ${name}: ${error.message}`);
    });
    if (claim.metadata.uid === uid) return claim;
    throw new MeshError("ABORTED", `ResourceClaim ${name} was deleted and recreated`);
  }

  async #devices() {
    const { board, owner } = this.#components.pins;
    const description = await (await owner()).describe();
    const wiring = this.#ownNode.items[0]?.metadata.labels?.[WIRING_KEY];
    return {
      devices: devicesOf(description, await board(), wiring),
      isStopped: description.stops.length > 0,
    };
  }

  async #reservations(): Promise<readonly HeldPin[]> {
    const { origin, pins } = this.#components;
    return (await pins.owner()).list(undefined, origin());
  }

  async #offered(): Promise<readonly SliceDevice[]> {
    const { devices, isStopped } = await this.#devices();
    const allocated = new Set([...this.#components.claims.devices(), ...this.#retries.refusedDevices()]);
    const preferred = this.#ownNode.items[0]?.metadata.annotations?.[PREFERRED_DEVICES]?.split(",") ?? [];
    const rank = ({ name }: SliceDevice) => Number(!preferred.includes(name));
    const ordered = devices.toSorted((a, b) => rank(a) - rank(b));
    return offered(ordered, { reservations: await this.#reservations(), allocated, isStopped });
  }

  async #obstacles(): Promise<readonly string[]> {
    const ids = (await this.#reservations()).map(({ record }) => record.id);
    return (await this.#devices()).isStopped ? [...ids, "emergency stop"] : ids;
  }
}
