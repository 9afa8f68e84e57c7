import { type KubeConnection, KubeError } from "@pi-controller/kube";
import {
  attemptEach,
  Reconciler,
  type ReconcilerComponents,
  repeat,
  type Timer,
} from "@pi-controller/runtime";
import type { KubeletClaim } from "./kubelet-server.ts";
import { allocatedDevices, type PodReference, podsUsing, type ResourceClaim } from "./resource-claim.ts";

const RETRY_ANNOTATION = "pi-controller.io/retried-at";
/** Lets the kubelet record our last answer before it is made to ask again. */
const DEBOUNCE_MS = 500;
const ADMISSION_POLL_MS = 5_000;
/** Repeating does not help: the account lacks the right, or the pod is gone or was replaced. */
const FINAL_STATUSES: readonly number[] = [403, 404, 409, 422];

export interface PodRetriesComponents extends ReconcilerComponents {
  readonly kube: Pick<KubeConnection, "merge">;
  /** The claims that pods of this node use, by uid. @throws KubeError */
  readonly live: () => Promise<ReadonlyMap<string, ResourceClaim>>;
  /** Identifies everything that can currently block a claim: reservations and emergency stops. */
  readonly obstacles: () => Promise<readonly string[]>;
  /** Rejects unless a claim may use this node's wiring, and the quotas of its namespace admit it. */
  readonly admit: (claim: ResourceClaim) => Promise<void>;
}

interface Refusal {
  readonly devices: readonly string[];
  /** The obstacles that existed at that time. */
  obstacles: readonly string[];
}

type ClaimFilter = (claim: ResourceClaim) => boolean;

/**
 * Makes the kubelet retry a pod as soon as its claims can be prepared.
 *
 * The kubelet does not count a failure to prepare claims as an error of the pod's sync (`SyncPod` in `kuberuntime_manager.go`).
 * It therefore waits for the next periodic sync, 60 to 90 s later, unless the pod changes. An annotation is such a change, and a
 * node may set one through the status of its own pods.
 */
export class PodRetries {
  readonly #components: PodRetriesComponents;
  readonly #pool: string;
  readonly #work: Reconciler;
  /** By the claim's uid. */
  readonly #refusals = new Map<string, Refusal>();
  /** The claims whose pods are to be retried, by the reason for it. */
  readonly #due = new Map<string, ClaimFilter>();
  /** By the uid of a claim that waits to be admitted. */
  readonly #admissionPolls = new Map<string, Timer>();
  #isStopped = false;

  /** @param options.pool the pool of this node's devices */
  constructor(components: PodRetriesComponents, options: { readonly pool: string }) {
    this.#components = components;
    this.#pool = options.pool;
    this.#work = new Reconciler(components, {
      pass: () => this.#retryDue(),
      failureMessage: "Could not retry pods that are waiting for pins; retrying",
      logLevel: "info",
      debounceMs: DEBOUNCE_MS,
    });
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    this.#forgetAll();
    this.#work.stop();
    return this.#work.settled();
  }

  /** The kubelet may have failed on any pod before it knew the driver. After a power cut, their status does not show which. */
  registered(): void {
    this.#forgetAll();
    this.#schedule("registered", () => true);
  }

  /** A claim could not be prepared. It is retried once in case the failure was transient, and then whenever an obstacle has gone. */
  async refused(claimUid: string, devices: readonly string[]): Promise<void> {
    const isFirst = !this.#refusals.has(claimUid);
    if (isFirst) this.#scheduleClaim(claimUid);
    const refusal: Refusal = { devices, obstacles: [] };
    this.#refusals.set(claimUid, refusal);
    refusal.obstacles = await this.#components.obstacles();
  }

  /** `admit` has rejected a claim. It is retried when that changes. */
  notAdmitted(claim: ResourceClaim): void {
    if (this.#isStopped) return;
    const { admit, clock, logger } = this.#components;
    const { uid } = claim.metadata;
    const poll = async (): Promise<void> => {
      await admit(claim);
      this.#stopPolling(uid);
      this.#scheduleClaim(uid);
    };
    const onError = (error: unknown): void =>
      logger.debug({ error, uid }, "A claim is still waiting to be admitted");
    this.#stopPolling(uid);
    this.#admissionPolls.set(uid, repeat(clock, ADMISSION_POLL_MS, poll, onError));
  }

  prepared(claimUid: string): void {
    this.#forget(claimUid);
  }

  /** Until now, the kubelet has refused any newer claim of the same name without asking the driver. */
  unprepared({ name, namespace, uid }: KubeletClaim): void {
    this.#forget(uid);
    this.#schedule(
      `unprepared ${uid}`,
      ({ metadata }) => metadata.namespace === namespace && metadata.name === name && metadata.uid !== uid,
    );
  }

  /** Call this when a reservation or an emergency stop begins or ends. */
  pinsChanged(): void {
    if (this.#refusals.size > 0) this.#work.trigger();
  }

  /** The devices that are allocated to claims which could not be prepared. */
  refusedDevices(): readonly string[] {
    return [...this.#refusals.values()].flatMap(({ devices }) => devices);
  }

  #forgetAll(): void {
    for (const uid of [...this.#refusals.keys(), ...this.#admissionPolls.keys()]) this.#forget(uid);
  }

  #forget(uid: string): void {
    this.#refusals.delete(uid);
    this.#stopPolling(uid);
  }

  #stopPolling(uid: string): void {
    this.#admissionPolls.get(uid)?.cancel();
    this.#admissionPolls.delete(uid);
  }

  #scheduleClaim(uid: string): void {
    this.#schedule(`refused ${uid}`, ({ metadata }) => metadata.uid === uid);
  }

  #schedule(reason: string, filter: ClaimFilter): void {
    this.#due.set(reason, filter);
    this.#work.trigger();
  }

  async #retryDue(): Promise<void> {
    await this.#scheduleUnblocked();
    const due = [...this.#due];
    if (due.length === 0) return;
    const pods = [...(await this.#components.live()).values()]
      .filter((claim) => allocatedDevices(claim).some(({ pool }) => pool === this.#pool))
      .filter((claim) => due.some(([, isDue]) => isDue(claim)))
      .flatMap(podsUsing);
    await attemptEach(new Map(pods.map((each) => [each.uid, each])).values(), (pod) => this.#annotate(pod));
    // Keep entries that were scheduled again in the meantime.
    for (const [reason, filter] of due) if (this.#due.get(reason) === filter) this.#due.delete(reason);
  }

  async #scheduleUnblocked(): Promise<void> {
    const refusals = [...this.#refusals];
    if (refusals.length === 0) return;
    const obstacles = await this.#components.obstacles();
    for (const [uid, refusal] of refusals) {
      if (refusal.obstacles.some((each) => !obstacles.includes(each))) this.#scheduleClaim(uid);
      refusal.obstacles = obstacles;
    }
  }

  async #annotate({ name, namespace, uid }: PodReference): Promise<void> {
    const { clock, kube, logger } = this.#components;
    const annotations = { [RETRY_ANNOTATION]: new Date(clock.now()).toISOString() };
    try {
      await kube.merge(`/api/v1/namespaces/${namespace}/pods/${name}/status`, {
        metadata: { uid, annotations },
      });
    } catch (error) {
      if (!(error instanceof KubeError && FINAL_STATUSES.includes(error.status))) throw error;
      logger.info({ error, namespace, name }, "Could not make the kubelet retry a pod");
    }
  }
}
