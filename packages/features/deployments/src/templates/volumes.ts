import type { Child } from "../runtime/children.ts";
import type { ClassRuntime } from "../runtime/class-runtime.ts";
import type { PodAdditions } from "../runtime/extension.ts";
import { claimName, VOLUME_LABEL } from "../runtime/names.ts";
import type { FunctionSpec } from "../runtime/spec.ts";

/** One claim for each volume, in the default storage class. A claim is never updated, because `local-path` cannot resize. */
export function volumeClaims({ metadata }: ClassRuntime, { key, volumes = [] }: FunctionSpec): Child[] {
  return volumes.map(({ name, size }) => ({
    kind: "PersistentVolumeClaim",
    name: claimName(metadata.name, key, name),
    labels: { [VOLUME_LABEL]: name },
    body: { spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: size } } } },
    isCreatedOnce: true,
    isRetained: true,
  }));
}

/** Adds the function's own volumes to those of the extensions. */
export function withVolumes(
  { metadata }: ClassRuntime,
  { key, volumes = [] }: FunctionSpec,
  additions: PodAdditions,
): PodAdditions {
  const own = volumes.map(({ name, path }) => ({
    // The prefix keeps it apart from the extensions' volumes.
    name: `volume-${name}`,
    mountPath: path,
    source: { persistentVolumeClaim: { claimName: claimName(metadata.name, key, name) } },
    isWritable: true,
  }));
  return { ...additions, volumes: [...own, ...(additions.volumes ?? [])] };
}
