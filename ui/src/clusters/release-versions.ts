import type { ReleaseList } from "@pi-controller/clusters/contract";

type ReleaseFile = ReleaseList["items"][number];

/** The files that the mesh has for one K3s version. */
export interface ReleaseVersion {
  readonly version: string;
  readonly files: readonly ReleaseFile[];
  readonly bytes: number;
  /** The number of nodes that have all of the files. */
  readonly holders: number;
  readonly confirmed: boolean;
}

/** Groups files by version, newest first. */
export function versionsOf({ items }: Pick<ReleaseList, "items">): readonly ReleaseVersion[] {
  return [...Map.groupBy(items, ({ version }) => version).entries()]
    .map(([version, files]) => ({
      version,
      files,
      bytes: files.reduce((sum, file) => sum + file.bytes, 0),
      holders: commonHolders(files),
      confirmed: files.every(({ confirmed }) => confirmed),
    }))
    .toSorted((left, right) => right.version.localeCompare(left.version, "en", { numeric: true }));
}

function commonHolders(files: readonly ReleaseFile[]): number {
  const [first, ...others] = files;
  const holders = first?.holders ?? [];
  return holders.filter((node) => others.every((file) => file.holders.includes(node))).length;
}
