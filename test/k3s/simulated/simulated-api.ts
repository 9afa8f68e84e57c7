import { randomUUID } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { TLSSocket } from "node:tls";
import {
  isObject,
  type Json,
  type JsonObject,
  type KubeObject,
  kubeTime,
  textAt,
  valueAt,
} from "../client/object.ts";
import { StatusError } from "../client/status-error.ts";
import type { Store } from "../datastore/store.ts";
import { VERSION } from "../version.ts";

/** An optional namespace, a resource, and an optional name. A subresource is treated as its object. */
const OBJECT_PATH =
  /^\/(?:api\/v1|apis\/(?:coordination\.k8s|k3s\.cattle)\.io\/v1)(?:\/namespaces\/([^/]+))?\/(addons|configmaps|leases|limitranges|namespaces|nodes|pods|resourcequotas|secrets)(?:\/([^/]+)(?:\/status)?)?$/;

/** Peers read these lists regularly. They are empty, because none of their objects can be created. */
const WORKLOAD_LIST =
  /^\/apis\/(?:apps|batch)\/v1(?:\/namespaces\/[^/]+)?\/(?:cronjobs|daemonsets|deployments|jobs|statefulsets)$/;

const NOT_SIMULATED =
  "This cluster is simulated: it has nodes, but no workloads or custom resources. For a real control plane, put Kubernetes' programs on the PATH of `npm start`";

/**
 * A simulated API server, for machines without Kubernetes' programs. It stores the few kinds of object that creating,
 * changing and deleting a cluster involve. It has no validation, authorization, selectors or watches.
 */
export class SimulatedApi {
  readonly #store: Store;

  private constructor(store: Store) {
    this.#store = store;
  }

  static async start(store: Store): Promise<SimulatedApi> {
    // The uid of this namespace identifies the cluster. If it exists, the write does nothing.
    const namespace = { metadata: { name: "kube-system", uid: randomUUID() } };
    await store.write("/registry/namespaces/kube-system", Buffer.from(JSON.stringify(namespace)), 0);
    return new SimulatedApi(store);
  }

  /** @throws StatusError */
  async handle(request: IncomingMessage, body: Buffer): Promise<string | JsonObject> {
    if (!(request.socket instanceof TLSSocket && request.socket.authorized))
      throw new StatusError(401, "Unauthorized", "Unauthorized");
    const { pathname, searchParams } = new URL(request.url ?? "/", "https://simulated");
    if (pathname === "/version") return { gitVersion: VERSION, platform: "simulated" };
    // Fails while the datastore has no majority.
    if (pathname === "/readyz") return this.#store.list("/registry/namespaces/").then(() => "ok");
    if (request.method === "GET" && WORKLOAD_LIST.test(pathname) && !searchParams.has("watch"))
      return { metadata: {}, items: [] };
    const [, namespace, resource, name] = OBJECT_PATH.exec(pathname) ?? [];
    if (resource === undefined || searchParams.has("watch"))
      throw new StatusError(404, "NotFound", NOT_SIMULATED);

    const prefix = `/registry/${resource}/${namespace === undefined ? "" : `${namespace}/`}`;
    const given = (body.length === 0 ? {} : JSON.parse(body.toString())) as KubeObject;
    if (name !== undefined) return this.#handleObject(request.method, prefix + name, given);
    if (request.method !== "POST") return { metadata: {}, items: [...(await this.#load(prefix)).values()] };
    const metadata = { ...given.metadata, namespace, uid: randomUUID(), creationTimestamp: kubeTime() };
    const created = await this.#save(prefix + metadata.name, { ...given, metadata } as KubeObject, 0);
    if (created === undefined)
      throw new StatusError(409, "AlreadyExists", `"${metadata.name}" already exists`);
    return created;
  }

  async #handleObject(method: string | undefined, key: string, given: KubeObject): Promise<KubeObject> {
    const current = (await this.#load(key)).get(key);
    if (current === undefined) throw new StatusError(404, "NotFound", `${key} not found`);
    if (method === "GET") return current;
    const change = method === "DELETE" ? { metadata: { deletionTimestamp: kubeTime() } } : given;
    const next = mergePatch(
      method === "PUT" ? { metadata: current.metadata } : current,
      change,
    ) as KubeObject;
    const saved = await this.#save(key, next, Number(next.metadata.resourceVersion));
    if (saved !== undefined) return saved;
    // Only a client that names a version expects a conflict.
    if (textAt(change, "metadata", "resourceVersion") === undefined)
      return this.#handleObject(method, key, given);
    throw new StatusError(409, "Conflict", `${key} has been modified`);
  }

  /** @returns the objects whose keys start with a prefix, by key */
  async #load(prefix: string): Promise<Map<string, KubeObject>> {
    const objects = new Map<string, KubeObject>();
    for (const { key, value, revision } of await this.#store.list(prefix)) {
      const object = withVersion(JSON.parse(value.toString()) as KubeObject, revision);
      objects.set(key, key.startsWith("/registry/nodes/") ? await this.#withReadiness(object) : object);
    }
    return objects;
  }

  /** Stores an object, or removes a deleted one that has no finalizers left. Returns undefined on a conflict. */
  async #save(key: string, object: KubeObject, expected: number): Promise<KubeObject | undefined> {
    const { deletionTimestamp, finalizers = [] } = object.metadata;
    const isGone = deletionTimestamp !== undefined && finalizers.length === 0;
    const revision = await this.#store.write(
      key,
      isGone ? undefined : Buffer.from(JSON.stringify(object)),
      expected,
    );
    return revision === undefined ? undefined : withVersion(object, revision);
  }

  /** A node whose lease has expired is not ready. */
  async #withReadiness(node: KubeObject): Promise<KubeObject> {
    const key = `/registry/leases/kube-node-lease/${node.metadata.name}`;
    const lease = (await this.#load(key)).get(key);
    const durationMs = Number(valueAt(lease, "spec", "leaseDurationSeconds")) * 1000;
    if (Date.parse(textAt(lease, "spec", "renewTime") ?? "") + durationMs > Date.now()) return node;
    const conditions = [
      { type: "Ready", status: "Unknown", message: "Kubelet stopped posting node status." },
    ];
    return { ...node, status: { ...node.status, conditions } };
  }
}

function withVersion(object: KubeObject, revision: number): KubeObject {
  return { ...object, metadata: { ...object.metadata, resourceVersion: String(revision) } };
}

/** RFC 7386. */
function mergePatch(target: Json | undefined, patch: Json): Json {
  if (!isObject(patch)) return patch;
  const result: JsonObject = isObject(target) ? { ...target } : {};
  for (const [field, value] of Object.entries(patch)) {
    result[field] = value === null || value === undefined ? undefined : mergePatch(result[field], value);
  }
  return result;
}
