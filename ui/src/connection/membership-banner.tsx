import { Banner } from "../components/notices.tsx";
import { formatDuration } from "../format/time.ts";
import { useAge, useNameOf, useSession } from "../session/session-context.ts";

/** Warns if this page's node is cut off from others. */
export function MembershipBanner() {
  return (
    <>
      <OrphanBanner />
      <PartitionBanner />
    </>
  );
}

/** Shown if this node was admitted by a node that has since been revoked or lost. */
function OrphanBanner() {
  const { mesh, lost } = useSession();
  const nameOf = useNameOf();
  const view = mesh.value?.value;
  if (lost.value || view?.unknownTo === undefined) return null;
  return (
    <Banner kind="warning" label="Not in the mesh" role="status">
      <p>
        <strong>
          {view.name} is no longer accepted by {view.unknownTo.map(nameOf).sort().join(", ")} and the rest of
          the mesh.
        </strong>{" "}
        If the node that approved it is off, switch that on. If it was revoked or lost, choose{" "}
        <b>Leave mesh</b> on this node’s <a href="mesh">Mesh settings</a> page, then approve it on the Nodes
        page of another node.
      </p>
    </Banner>
  );
}

function PartitionBanner() {
  const { mesh, lost } = useSession();
  const nameOf = useNameOf();
  // An unreachable peer's view of the mesh is stale, so it gets no banner.
  const partition = lost.value ? null : (mesh.value?.value.partition ?? null);
  const ageMs = useAge(partition?.since ?? null);
  if (partition === null) return null;
  const names = partition.unreachable.map(nameOf).sort();
  const some = names.slice(0, 6).join(", ");
  const more = names.length > 6 ? ` and ${names.length - 6} more` : "";
  return (
    <Banner kind="warning" label="Partition" role="status">
      <p>
        <strong>{mesh.value?.value.name} has lost contact with part of the mesh:</strong> {some}
        {more}
        {ageMs === null ? "" : `, for ${formatDuration(ageMs)}`}. Both sides keep working, and sync when they
        reconnect.
      </p>
    </Banner>
  );
}
