import { FIELD_MANAGER, type KubeClient, unlessConflict, unlessNotFound } from "@pi-controller/kube";
import { type Clock, RateLimiter, RecentMap } from "@pi-controller/runtime";
import type { Child, LiveChild } from "../runtime/children.ts";
import type { ClassRuntime } from "../runtime/class-runtime.ts";
import { contentHash } from "../runtime/names.ts";
import type { Health } from "../runtime/status.ts";
import {
  describeConflicts,
  type FieldConflict,
  fieldConflicts,
  refusalHealth,
  StaleCacheError,
} from "./apply-errors.ts";
import { childManifest, HASH_ANNOTATION, type Manifest, ownership } from "./child-manifest.ts";
import type { ClusterCache } from "./cluster-cache.ts";
import { childrenPath, runtimeKey, runtimePath } from "./paths.ts";

/** Holds a Deployment's `replicas` until an HPA first changes it. */
const HANDOVER_MANAGER = `${FIELD_MANAGER}-handover`;
/** No existing object has this version, so an apply that names it can create an object but not overwrite one. */
const ONLY_IF_ABSENT = { resourceVersion: "1" };
const MAX_CHILDREN = 50_000;
/** Anything that reverts our corrections more often than this is a controller, and fighting it would restart pods forever. */
const CORRECTIONS = { burst: 5, perSecond: 1 / 300, maxSenders: 1_000 } as const;

export interface ChildApplierComponents {
  readonly kube: Pick<KubeClient, "apply" | "delete" | "get">;
  readonly cache: Pick<ClusterCache, "children" | "rememberChild" | "runtime" | "view">;
  readonly clock: Clock;
  /** Called after a change that somebody else made to a child was reverted. */
  readonly onDrift: (runtime: ClassRuntime, message: string) => void;
}

/** One child on its way to the API server. */
interface Target {
  readonly runtime: ClassRuntime;
  readonly child: Child;
  readonly manifest: Manifest;
  readonly path: string;
  /** Kind and name, for messages. */
  readonly what: string;
}

/**
 * Writes and deletes children. Every write is conditional on the version that it was decided on, so a leader with an old view
 * fails instead of undoing another's work.
 */
export class ChildApplier {
  readonly #components: ChildApplierComponents;
  /**
   * By uid, the hash of the fields that we managed after our last apply. Changing or removing a field takes its ownership
   * from us, so this detects drift without comparing values, which Kubernetes normalizes.
   */
  readonly #appliedFields = new RecentMap<string, string>(MAX_CHILDREN);
  readonly #corrections = new RateLimiter(CORRECTIONS);
  /** By uid, whether a correction has been counted and has not succeeded yet. */
  readonly #isCorrecting = new RecentMap<string, boolean>(CORRECTIONS.maxSenders);

  constructor(components: ChildApplierComponents) {
    this.#components = components;
  }

  /**
   * Makes no request if the child is as it should be.
   *
   * @returns what keeps the child from being applied; undefined on success
   * @throws StaleCacheError; KubeError if the API does not answer or the child has changed meanwhile
   */
  async apply(runtime: ClassRuntime, child: Child): Promise<Health | undefined> {
    const { kind, name } = child;
    const path = `${childrenPath(kind, runtime.metadata.namespace)}/${name}`;
    const target = { runtime, child, manifest: childManifest(runtime, child), path, what: `${kind} ${name}` };
    const live = this.#components.cache.view(runtime).child(kind, name);
    try {
      return await (live === undefined ? this.#create(target) : this.#update(target, live));
    } catch (error) {
      return refusalHealth(target.what, error);
    }
  }

  /** Deletes the children that are not among `wanted`. @throws as `apply` */
  async prune(runtime: ClassRuntime, wanted: readonly Child[]): Promise<void> {
    const { cache, kube } = this.#components;
    for (const { kind, live } of cache.children(runtime)) {
      const { deletionTimestamp, name, namespace, resourceVersion } = live.metadata;
      const isWanted = wanted.some((child) => child.kind === kind && child.name === name);
      if (isWanted || deletionTimestamp !== undefined || ownership(runtime, live) !== "owned") continue;
      await kube.delete(`${childrenPath(kind, namespace)}/${name}`, { preconditions: { resourceVersion } });
    }
  }

  async #create(target: Target): Promise<Health | undefined> {
    const { child, what } = target;
    if (child.isCreatedOnce && Object.keys(child.body).length === 0)
      throw new StaleCacheError(`${what} was deleted after it was rendered`);
    if (await this.#isOwnerDeleted(target)) throw new StaleCacheError(`The owner of ${what} was deleted`);
    const created = await this.#send(target, ONLY_IF_ABSENT, { force: false }).catch(unlessConflict);
    if (created !== undefined) return undefined;
    // The name is taken: by another leader just now, by a child that has lost its label, or by an unrelated object.
    return this.#update(target, await this.#components.kube.get<LiveChild>(target.path));
  }

  /**
   * A child may be missing because its ClassRuntime was just deleted, which another watch reports, perhaps later. Kubernetes would
   * delete most children again, but not a retained one or a StatefulSet's volumes, so for those the API server is asked.
   */
  async #isOwnerDeleted({ child, runtime: { metadata } }: Target): Promise<boolean> {
    const { cache, kube } = this.#components;
    const current =
      child.isRetained || child.kind === "StatefulSet"
        ? await kube.get<ClassRuntime>(runtimePath(metadata)).catch(unlessNotFound)
        : cache.runtime(runtimeKey(metadata));
    return current?.metadata.uid !== metadata.uid || current.metadata.deletionTimestamp !== undefined;
  }

  async #update(target: Target, live: LiveChild): Promise<Health | undefined> {
    const { child, manifest, runtime, what } = target;
    const { annotations, deletionTimestamp, uid } = live.metadata;
    const relation = ownership(runtime, live);
    if (relation === "ahead") throw new StaleCacheError(`${what} is newer than its ClassRuntime`);
    if (relation === "foreign")
      return conflict(`${what} already exists, and does not belong to this ClassRuntime`);
    if (relation === "leftover" || deletionTimestamp !== undefined) {
      return {
        state: "Applying",
        reason: "AwaitingDeletion",
        message: `The previous ${what} is still being deleted`,
      };
    }
    if (child.isCreatedOnce) return undefined;
    const isSameManifest = annotations?.[HASH_ANNOTATION] === manifest.metadata.annotations[HASH_ANNOTATION];
    const applied = this.#appliedFields.get(uid);
    if (isSameManifest && applied === contentHash(managedFields(live))) return undefined;

    const { resourceVersion } = (await this.#handOverReplicas(target, live)).metadata;
    const version = { uid, resourceVersion };
    const conflicts = await this.#tryApply(target, version);
    const declared = conflicts.filter(
      ({ isDeclared, manager }) => isDeclared && manager !== HANDOVER_MANAGER,
    );
    if (declared.length > 0)
      return conflict(`Another manager owns fields of ${what}: ${describeConflicts(declared)}`);
    if (conflicts.length > 0) {
      if (isSameManifest && !this.#mayCorrect(uid)) {
        return conflict(`Another client keeps changing ${what}: ${describeConflicts(conflicts)}`);
      }
      await this.#send(target, version, { force: true });
    }
    if (isSameManifest && (conflicts.length > 0 || applied !== undefined)) {
      const detail = conflicts.length > 0 ? `: ${describeConflicts(conflicts)}` : "";
      this.#components.onDrift(runtime, `Reverted a change to ${what}${detail}`);
    }
    return undefined;
  }

  /** Retries count once, since they are common: a Deployment's controller writes its status several times after an edit. */
  #mayCorrect(uid: string): boolean {
    const isAllowed =
      this.#isCorrecting.get(uid) || this.#corrections.take(uid, this.#components.clock.monotonic()) === 0;
    this.#isCorrecting.set(uid, isAllowed);
    return isAllowed;
  }

  /** A field that its only manager stops applying is reset, which would scale the Deployment to one replica. */
  async #handOverReplicas({ manifest, path }: Target, live: LiveChild): Promise<LiveChild> {
    const isOurs = "f:replicas" in (managedFields(live)["f:spec"] ?? {});
    if (!isOurs || manifest.spec?.replicas !== undefined) return live;
    const { name, resourceVersion, uid } = live.metadata;
    const { apiVersion, kind } = manifest;
    const handover = {
      apiVersion,
      kind,
      metadata: { name, resourceVersion, uid },
      spec: { replicas: live.spec?.replicas },
    };
    return this.#components.kube.apply<LiveChild>(path, handover, { fieldManager: HANDOVER_MANAGER });
  }

  /** @returns the conflicts that kept it from being applied */
  async #tryApply(target: Target, version: object): Promise<readonly FieldConflict[]> {
    try {
      await this.#send(target, version, { force: false });
      return [];
    } catch (error) {
      const conflicts = fieldConflicts(error);
      if (conflicts.length === 0) throw error;
      return conflicts;
    }
  }

  async #send(
    { child, manifest, path }: Target,
    version: object,
    options: { readonly force: boolean },
  ): Promise<LiveChild> {
    const { cache, kube } = this.#components;
    const live = await kube.apply<LiveChild>(
      path,
      { ...manifest, metadata: { ...manifest.metadata, ...version } },
      options,
    );
    this.#appliedFields.set(live.metadata.uid, contentHash(managedFields(live)));
    this.#isCorrecting.delete(live.metadata.uid);
    cache.rememberChild(child.kind, live);
    return live;
  }
}

function managedFields({ metadata }: LiveChild): Readonly<Record<string, object>> {
  const ours = metadata.managedFields?.find(
    ({ manager, operation }) => manager === FIELD_MANAGER && operation === "Apply",
  );
  return ours?.fieldsV1 ?? {};
}

function conflict(message: string): Health {
  return { state: "Degraded", reason: "Conflict", message };
}
