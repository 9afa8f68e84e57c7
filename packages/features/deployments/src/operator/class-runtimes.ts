import { type KubeApi, KubeError, unlessConflict } from "@pi-controller/kube";
import { createInNamespace } from "@pi-controller/kube/create-in-namespace";
import type { ClassRuntime } from "../runtime/class-runtime.ts";
import type { ClassRuntimes, WantedRuntime } from "../runtime/leader-term.ts";
import { API_VERSION } from "../runtime/names.ts";
import type { ClusterCache } from "./cluster-cache.ts";
import type { Operator } from "./operator.ts";
import { runtimeKey, runtimePath, runtimesPath } from "./paths.ts";

/** The interface through which the leader's tasks access a cluster's ClassRuntimes. */
export function classRuntimes(
  kube: KubeApi,
  cache: ClusterCache,
  operator: Pick<Operator, "finished">,
): ClassRuntimes {
  return {
    all: () => cache.runtimes(),
    get: (name) => cache.runtime(runtimeKey(name)),
    view: (runtime) => cache.view(runtime),
    observe: (listener) => cache.runtimeChanges.on(({ isGone, runtime }) => listener(runtime, isGone)),
    observeChildren: (listener) => cache.childChanges.on(listener),
    async put(wanted) {
      const known = cache.runtime(runtimeKey(wanted));
      const written = await (known === undefined ? create(kube, wanted) : replace(kube, known, wanted));
      cache.rememberRuntime(written);
      return written;
    },
    async delete(runtime) {
      const { resourceVersion } = runtime.metadata;
      await kube.delete(runtimePath(runtime.metadata), { preconditions: { resourceVersion } });
      cache.forgetRuntime(runtime);
      // The caller may delete the store's data next, and a request that is under way could bring some of it back.
      await operator.finished(runtime.metadata);
    },
    async setScaling({ metadata }, functionKey, decision) {
      const { resourceVersion, uid } = metadata;
      const change = { metadata: { uid, resourceVersion }, status: { scaling: { [functionKey]: decision } } };
      cache.rememberRuntime(await kube.merge<ClassRuntime>(`${runtimePath(metadata)}/status`, change));
    },
  };
}

function create(kube: KubeApi, { spec, ...metadata }: WantedRuntime): Promise<ClassRuntime> {
  const object = { apiVersion: API_VERSION, kind: "ClassRuntime", metadata, spec };
  return createInNamespace(
    kube,
    { name: metadata.namespace },
    { path: runtimesPath(metadata.namespace), object },
  );
}

async function replace(kube: KubeApi, known: ClassRuntime, wanted: WantedRuntime): Promise<ClassRuntime> {
  const path = runtimePath(wanted);
  const over = ({ metadata }: ClassRuntime) =>
    kube.replace<ClassRuntime>(path, {
      apiVersion: API_VERSION,
      kind: "ClassRuntime",
      metadata: {
        ...metadata,
        labels: { ...metadata.labels, ...wanted.labels },
        annotations: { ...metadata.annotations, ...wanted.annotations },
      },
      spec: wanted.spec,
    });
  const written = await over(known).catch(unlessConflict);
  if (written !== undefined) return written;
  // A new status also changes the resource version, but is no reason to give up.
  const current = await kube.get<ClassRuntime>(path);
  if (
    current.metadata.uid !== known.metadata.uid ||
    current.metadata.generation !== known.metadata.generation
  ) {
    throw new KubeError(409, `ClassRuntime ${wanted.name} was modified concurrently`);
  }
  return over(current);
}
