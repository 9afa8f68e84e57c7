import { comparePackageVersions } from "@pi-controller/hosts/contract";
import type { ReleaseView } from "../contract/updates.ts";
import type { UpdatesComponents } from "./components.ts";
import type { ReleaseDescription } from "./release-description.ts";

/** Compares a release with the versions of the mesh's nodes. */
export function releaseView(
  { nodes, runningVersion, versions }: Pick<UpdatesComponents, "nodes" | "runningVersion" | "versions">,
  { changes, publishedAt, version }: ReleaseDescription,
): ReleaseView {
  const installed = versions.all().flatMap((node) => {
    // A container has no Debian package, but its user also wants to hear of a release.
    const has = node.version ?? (node.id === nodes.self ? runningVersion : null);
    return has === null ? [] : [{ name: node.name, has }];
  });
  const olderThan = (other: string) => installed.filter(({ has }) => comparePackageVersions(has, other) < 0);
  return {
    version,
    publishedAt,
    outdatedNodes: olderThan(version).map(({ name }) => name),
    changes: changes.filter((section) => olderThan(section.version).length > 0),
  };
}
