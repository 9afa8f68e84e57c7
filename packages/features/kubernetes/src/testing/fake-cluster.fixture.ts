import { randomUUID } from "node:crypto";
import { memoryCollection } from "@pi-controller/document/simulated";
import type { GpioValue, ReservationRecord } from "@pi-controller/hardware/schemas";
import { KubeError, type KubeEvent, type KubeObject } from "@pi-controller/kube";
import type { FailureReport } from "@pi-controller/kube/failures";
import { type Random, seededRandom, silentLogger, sleep } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { collectionPath } from "../contract/index.ts";
import { UNOBSERVED } from "../contract/kind.ts";
import { PinReconciler, type PinReconcilerComponents } from "../controller/pin-reconciler.ts";
import { DRIVER } from "../driver/names.ts";
import { CONFIG_VERSION } from "../driver/pin-config.ts";
import type { ResourceClaim } from "../driver/resource-claim.ts";
import { clusterContext } from "../evidence/cluster-context.ts";
import type { HeldPin, MeshPinsPort, NodePinsView } from "../ports.ts";

type Json = Record<string, unknown>;
type Stored = KubeObject & Json;

export const GPIO_PINS = collectionPath("gpiopins");
export const NODES = "/api/v1/nodes";
export const QUOTAS = collectionPath("gpioquotas");
export const RESOURCE_CLAIMS = "/apis/resource.k8s.io/v1/resourceclaims";

/** A claim in `default` to which these devices of pi-a are allocated. */
export function podClaim(name: string, devices: readonly string[], pinConfig: object = {}): ResourceClaim {
  const results = devices.map((device) => ({ request: "led", driver: DRIVER, pool: "pi-a", device }));
  const parameters = { apiVersion: CONFIG_VERSION, kind: "PinConfig", ...pinConfig };
  return {
    metadata: {
      name,
      namespace: "default",
      uid: randomUUID(),
      resourceVersion: "1",
      creationTimestamp: new Date(0).toISOString(),
    },
    status: {
      allocation: {
        devices: { results, config: [{ source: "FromClaim", opaque: { driver: DRIVER, parameters } }] },
      },
    },
  };
}

/** RFC 7386. */
function merged(target: unknown, patch: unknown): unknown {
  if (typeof patch !== "object" || patch === null || Array.isArray(patch)) return patch;
  const result: Json = { ...(target as Json | undefined) };
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else if (value !== undefined) result[key] = merged(result[key], value);
  }
  return result;
}

/**
 * The objects of one namespace, with versions and watches, on a virtual clock. It allows races that cannot be staged on a
 * real API server.
 */
class FakeObjects {
  readonly #objects = new Map<string, Stored>();
  readonly #events: { readonly list: string; readonly event: KubeEvent<Stored> }[] = [];
  readonly #watchers = new Set<() => void>();

  get(list: string, name: string): unknown {
    return this.#objects.get(`${list}/${name}`);
  }

  list(list: string) {
    const items = [...this.#objects].flatMap(([path, object]) =>
      path.startsWith(`${list}/`) ? [object] : [],
    );
    return { items, metadata: { resourceVersion: String(this.#events.length) } };
  }

  create(list: string, name: string, content: object): void {
    const metadata = {
      name,
      namespace: "default",
      uid: randomUUID(),
      generation: 1,
      creationTimestamp: "2026-12-01T00:00:00Z",
    };
    this.#store(
      list,
      merged({ metadata, ...(list !== QUOTAS && { status: UNOBSERVED }) }, content) as Stored,
    );
  }

  patch(
    list: string,
    name: string,
    patch: { readonly metadata?: Json; readonly spec?: Json; readonly status?: Json | null },
    replacesSpec = false,
  ): Stored {
    const before = this.get(list, name) as (Stored & { metadata: { generation: number } }) | undefined;
    if (before === undefined) throw new KubeError(404, "not found");
    const expected = patch.metadata?.["resourceVersion"] ?? before.metadata.resourceVersion;
    if (expected !== before.metadata.resourceVersion) throw new KubeError(409, "changed");
    const generation = before.metadata.generation + (patch.spec === undefined ? 0 : 1);
    return this.#store(
      list,
      merged(merged(replacesSpec ? { ...before, spec: {} } : before, patch), {
        metadata: { generation },
      }) as Stored,
    );
  }

  delete(list: string, name: string, nowMs: number): void {
    this.patch(list, name, { metadata: { deletionTimestamp: new Date(nowMs).toISOString() } });
  }

  watch(
    list: string,
    since: number,
    onEvent: (event: KubeEvent<Stored>) => void,
    signal: AbortSignal,
  ): Promise<void> {
    let seen = since;
    const catchUp = () => {
      for (const { event, list: changed } of this.#events.slice(seen)) if (changed === list) onEvent(event);
      seen = this.#events.length;
    };
    this.#watchers.add(catchUp);
    catchUp();
    return new Promise((resolve) => {
      const end = () => {
        this.#watchers.delete(catchUp);
        resolve();
      };
      if (signal.aborted) end();
      else signal.addEventListener("abort", end);
    });
  }

  #store(list: string, content: Stored): Stored {
    const object = merged(content, {
      metadata: { resourceVersion: String(this.#events.length + 1) },
    }) as Stored;
    const { deletionTimestamp, finalizers = [] } = object.metadata;
    const isGone = deletionTimestamp !== undefined && finalizers.length === 0;
    const path = `${list}/${object.metadata.name}`;
    if (isGone) this.#objects.delete(path);
    else this.#objects.set(path, object);
    this.#events.push({ list, event: { type: isGone ? "DELETED" : "MODIFIED", object } });
    for (const catchUp of this.#watchers) catchUp();
    return object;
  }
}

/** The owner of one node's pins. */
export class FakePinOwner {
  held: HeldPin[] = [];
  isOnline = true;
  isStopped = false;
  isBusy = false;
  /** If set, every reservation is refused with this reason. */
  refusal: string | undefined;
  /** How often it was asked for a reservation. */
  requests = 0;
  readonly listeners = new Set<() => void>();

  describe(): NodePinsView {
    const header = Array.from({ length: 28 }, (_, gpio) => {
      const reservation = this.held.find(({ record }) => record.resource === String(gpio))?.record.id ?? null;
      return { position: gpio, kind: "gpio", gpio, functions: [], reservedFor: null, bus: null, reservation };
    });
    const stops = this.isStopped ? [{ id: "1" }] : [];
    return { header, pwm: [], i2cBuses: [], spiDevices: [], problem: null, stops } as unknown as NodePinsView;
  }

  reserve(request: Partial<ReservationRecord>, userName = "kubernetes:home"): HeldPin {
    this.requests++;
    if (this.isStopped) throw new MeshError("FAILED_PRECONDITION", "Outputs are stopped");
    if (this.refusal !== undefined) throw new MeshError("RESOURCE_EXHAUSTED", this.refusal);
    const taken = this.held.find(({ record }) => record.resource === request.resource);
    if (taken !== undefined && taken.record.name === request.name) return taken;
    if (taken !== undefined) throw new MeshError("ALREADY_EXISTS", `${request.resource} is reserved`);
    const record = {
      desired: null,
      ...request,
      id: randomUUID(),
      holder: { userName },
      state: "granted",
    } as ReservationRecord;
    const level = request.mode?.kind === "output" ? request.mode.initial : null;
    const held = {
      record,
      observed: { level, dutyCycle: null, frequencyHz: null, stopped: false, fault: null },
    };
    this.#set([...this.held, held]);
    return held;
  }

  write(id: string, value: GpioValue): HeldPin["observed"] {
    if (this.isBusy) throw new MeshError("RESOURCE_EXHAUSTED", "Too many writes");
    const before = this.#find(id);
    const after = {
      record: { ...before.record, desired: value },
      observed: { ...before.observed, level: "level" in value ? value.level : null },
    };
    this.held = this.held.map((held) => (held === before ? after : held));
    return after.observed;
  }

  release(id: string): void {
    const released = this.#find(id);
    this.#set(this.held.filter((held) => held !== released));
  }

  #find(id: string): HeldPin {
    const held = this.held.find(({ record }) => record.id === id);
    if (held === undefined) throw new MeshError("NOT_FOUND", "No such reservation");
    return held;
  }

  #set(held: HeldPin[]): void {
    this.held = held;
    for (const listener of this.listeners) listener();
  }
}

/** The records of deleted objects that `formerNodeOf` reads. */
function playedDocuments(records: ReadonlyMap<string, object>): PinReconcilerComponents["documents"] {
  return { node: () => ({ collection: () => records }) } as unknown as PinReconcilerComponents["documents"];
}

/** A `PinReconciler` for the nodes pi-a and pi-b, where every request takes a random time. */
export class FakeCluster {
  readonly clock: VirtualClock;
  readonly objects = new FakeObjects();
  readonly owners = { "pi-a": new FakePinOwner(), "pi-b": new FakePinOwner(), "pi-c": new FakePinOwner() };
  readonly formerNodes = new Map<string, object>();
  readonly documents = playedDocuments(this.formerNodes);
  readonly reports = memoryCollection<FailureReport>();
  /** The nodes that the mesh counts as members of the cluster, and those that Kubernetes lists. */
  members = ["pi-a", "pi-b"];
  listed = ["pi-a", "pi-b"];
  /** The Kubernetes names of the nodes that are not named after their ids. */
  kubeNames: Readonly<Record<string, string>> = {};
  /** The ids that an admin has revoked. */
  revoked: readonly string[] = [];
  /** The ids that belong to the mesh from before a restore. */
  unknown: readonly string[] = [];
  /** Called after each request to an owner. */
  onOwnerCall: () => void = () => undefined;
  readonly #random: Random;
  #term: { readonly reconciler: PinReconciler; readonly ending: AbortController } | undefined;

  /** Replaces the fake owners. */
  pins: MeshPinsPort | undefined;

  constructor(seed = 1, clock = new VirtualClock()) {
    this.clock = clock;
    this.#random = seededRandom(seed);
    for (const name of this.listed) this.addNode(name);
  }

  addNode(name: string): void {
    const labels = { host: name, "kubernetes.io/hostname": name };
    this.objects.create(NODES, name, { metadata: { labels } });
  }

  /** Such as `pi-a 17 high`. */
  get driven(): readonly string[] {
    return Object.entries(this.owners).flatMap(([node, { held }]) =>
      held.map(({ observed, record }) => `${node} ${record.resource} ${observed.level}`),
    );
  }

  /** Begins a new leader's term, in place of the current one. */
  async lead(): Promise<void> {
    await this.resign();
    const ending = new AbortController();
    const { signal } = ending;
    const reconciler = new PinReconciler(
      {
        clock: this.clock,
        random: this.#random,
        logger: silentLogger,
        documents: this.documents,
        reports: () => this.reports,
        kube: this.#kube(signal),
        pins: this.pins ?? this.#pins(signal),
        health: { set: () => undefined, setIfLasting: () => undefined },
        nodes: () => this.members.map((node) => ({ node, kubeName: this.kubeNames[node] ?? node })),
        members: () =>
          Object.keys(this.owners).filter((node) => ![...this.revoked, ...this.unknown].includes(node)),
        isRevoked: (node) => this.revoked.includes(node),
        isAlive: (node) => this.#owner(node).isOnline,
        context: () => clusterContext({ cluster: "home" }),
        requireLeadership: () => signal.throwIfAborted(),
      },
      { cluster: { id: "home", uid: "1" } },
    );
    this.#term = { reconciler, ending };
    await reconciler.start(signal);
  }

  /** Ends the term at once, interrupting whatever the leader is doing. */
  async resign(): Promise<void> {
    this.#term?.ending.abort();
    await this.#term?.reconciler.stop();
    this.#term = undefined;
  }

  #owner(node: string): FakePinOwner {
    return this.owners[node as keyof FakeCluster["owners"]];
  }

  async #call<T>(signal: AbortSignal, act: () => T): Promise<T> {
    await sleep(this.clock, this.#random.next() * 40, signal);
    const result = act();
    await sleep(this.clock, this.#random.next() * 40, signal);
    return result;
  }

  #kube(signal: AbortSignal): PinReconcilerComponents["kube"] {
    const nodes = (path: string) => {
      const names = this.listed.filter((name) => !path.includes("=") || path.endsWith(`=${name}`));
      const { items, metadata } = this.objects.list(NODES);
      return { items: items.filter((node) => names.includes(node.metadata.name)), metadata };
    };
    const locate = (path: string): [string, string] => {
      const [, list = "", name = ""] =
        /^(.*)\/([^/]+)$/.exec(path.replace(/\/namespaces\/[^/]+|\/status$/g, "")) ?? [];
      return [list, name];
    };
    return {
      get: <T>(path: string) =>
        this.#call(
          signal,
          () => (path.startsWith("/api/v1/nodes") ? nodes(path) : this.objects.list(path)) as T,
        ),
      create: <T>(path: string, object: object) =>
        this.#call(signal, () => {
          const { name } = (object as KubeObject).metadata;
          if (path.endsWith("/events")) return {} as T;
          if (this.objects.get(path, name) !== undefined) throw new KubeError(409, "exists");
          this.objects.create(path, name, object);
          return this.objects.get(path, name) as T;
        }),
      merge: <T>(path: string, patch: object) =>
        this.#call(signal, () => this.objects.patch(...locate(path), patch) as T),
      replace: <T>(path: string, object: object) =>
        this.#call(signal, () => {
          const { metadata, spec } = object as Stored;
          const { resourceVersion } = metadata;
          return this.objects.patch(
            ...locate(path),
            { metadata: { resourceVersion }, spec: spec as Json },
            true,
          ) as T;
        }),
      delete: (path: string) =>
        this.#call(signal, () => this.objects.delete(...locate(path), this.clock.now())),
      watch: <T>(path: string, onEvent: (event: KubeEvent<T>) => void, ending: AbortSignal) => {
        const { pathname, searchParams } = new URL(path, "https://played");
        const since = Number(searchParams.get("resourceVersion"));
        return this.objects.watch(pathname, since, (event) => onEvent(event as KubeEvent<T>), ending);
      },
    };
  }

  #pins(signal: AbortSignal): MeshPinsPort {
    const ask = <T>(node: string, act: (owner: FakePinOwner) => T) =>
      this.#call(signal, () => {
        if (!this.#owner(node).isOnline) throw new MeshError("UNAVAILABLE", `${node} is offline`);
        const result = act(this.#owner(node));
        this.onOwnerCall();
        return result;
      });
    return {
      describe: (node) => ask(node, (owner) => owner.describe()),
      list: (node) => ask(node, ({ held }) => held),
      reserve: (node, request) => ask(node, (owner) => owner.reserve(request as Partial<ReservationRecord>)),
      write: (node, { id }, value) => ask(node, (owner) => owner.write(id, value)),
      release: (node, { id }) => ask(node, (owner) => owner.release(id)),
      renew: (node) => ask(node, () => undefined),
      amend: () => Promise.reject(new MeshError("UNIMPLEMENTED", "No amendments")),
      probe: async () => false,
      i2c: () => Promise.reject(new MeshError("UNIMPLEMENTED", "No bus")),
      follow: () => ({ close: () => undefined }),
      recordsOf: (node) => this.#owner(node).held.map(({ record }) => record),
      observe: (node, listener) => {
        const { listeners } = this.#owner(node);
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
    };
  }
}
