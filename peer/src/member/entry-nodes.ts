import { announcementsCollection } from "@pi-controller/roster";
import type { EntryNode } from "@pi-controller/schema";
import type { CoreParts } from "./core.ts";
import type { MemberEnrolmentComponents } from "./enrolment.ts";

/** More than any client tries, and few enough to send with every session status. */
const MAX_NODES = 16;

/** The members through which a client can reach the mesh: alive ones first, and then by name. */
export function entryNodes({
  documents,
  membership,
  nodeKey,
  roster,
  trust,
}: Pick<CoreParts, "documents" | "membership" | "roster"> &
  Pick<MemberEnrolmentComponents, "nodeKey" | "trust">): EntryNode[] {
  const announcements = documents.mesh.collection(announcementsCollection);
  const rank = ({ state }: EntryNode) => Number(state !== "alive");
  return [...trust.view.members.keys()]
    .map((id) => ({
      id,
      name: roster.nameOf(id) ?? id,
      state: id === nodeKey.node ? ("alive" as const) : (membership.members().get(id)?.state ?? "unknown"),
      apiUrls: [...(announcements.get(id)?.apiUrls ?? [])],
    }))
    .sort((one, other) => rank(one) - rank(other) || (one.name < other.name ? -1 : 1))
    .slice(0, MAX_NODES);
}
