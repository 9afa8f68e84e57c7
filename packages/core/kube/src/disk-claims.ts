import type { KubeApi } from "./cluster-access.ts";
import type { KubeList, Metadata, PersistentVolume, PersistentVolumeClaim, With } from "./objects.ts";

export interface DiskClaim extends With<Metadata, "namespace"> {
  /** The name of its PersistentVolume. */
  readonly volume: string;
  /** When that was created. */
  readonly createdAt: string;
  readonly path: string;
}

/** The claims that are bound to a `hostPath` or `local` volume. @throws KubeError */
export async function listDiskClaims(kube: Pick<KubeApi, "get">): Promise<DiskClaim[]> {
  const [volumes, claims] = await Promise.all([
    kube.get<KubeList<PersistentVolume>>("/api/v1/persistentvolumes"),
    kube.get<KubeList<PersistentVolumeClaim>>("/api/v1/persistentvolumeclaims"),
  ]);
  return claims.items.flatMap(({ metadata, spec }) => {
    const bound = volumes.items.find((each) => each.metadata.name === spec.volumeName);
    const path = (bound?.spec.hostPath ?? bound?.spec.local)?.path;
    if (bound === undefined || path === undefined) return [];
    const { creationTimestamp: createdAt, name: volume } = bound.metadata;
    return { ...metadata, volume, createdAt, path };
  });
}
