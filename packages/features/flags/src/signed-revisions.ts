import type { MeshContext } from "@pi-controller/feature";
import {
  SignedCollection,
  type SignedCollectionComponents,
  type SignedValues,
} from "@pi-controller/feature/signed-collection";
import { deleteFlag } from "./contract/index.ts";
import { winnerFirst } from "./history.ts";
import {
  accessFor,
  digestOf,
  keyOf,
  parseRevision,
  type Revision,
  type RevisionRecord,
  revisionsCollection,
} from "./revision.ts";

export type SignedRevisions = SignedCollection<RevisionRecord, Revision>;

export type SignedRevisionsComponents = SignedCollectionComponents & Pick<MeshContext, "calls">;

export function createSignedRevisions(components: SignedRevisionsComponents): SignedRevisions {
  const revisions: SignedRevisions = new SignedCollection(components, {
    kind: "flag",
    collection: revisionsCollection,
    whenLapsed: "persists",
    digestOf,
    parse: parseRevision,
    keyOf,
    rightsOf: (revision) => [accessFor(revision)],
    describe: ({ definition, name, number }) =>
      definition === null
        ? `Deletion of the flag ${name} (revision ${number})`
        : `Flag ${name} = ${JSON.stringify(definition.value).slice(0, 60)} (revision ${number})`,
    removerOf: (revision, all) =>
      revision.definition !== null && all.inEffect.includes(revision) && !isReplaced(revision, all)
        ? (call) => components.calls.call(deleteFlag, { name: revision.name }, call)
        : undefined,
    isObsolete: async (revision, all) =>
      isReplaced(revision, all) || (revision.definition === null && !(await hidesFlag(revision, all))),
  });

  /** Whether this node, or one that joins, would have the flag if it ignored the deletion. */
  async function hidesFlag(
    deletion: Revision,
    { ignored, inEffect }: SignedValues<Revision>,
  ): Promise<boolean> {
    const earlier = inEffect.filter(({ definition, name }) => name === deletion.name && definition !== null);
    if (ignored.includes(deletion)) return earlier.length > 0;
    const problems = await Promise.all(earlier.map((each) => revisions.problemOf(each)));
    return problems.includes(undefined);
  }

  return revisions;
}

/** An ignored revision may be forged, so it does not replace one that is in effect. */
function isReplaced(revision: Revision, { ignored, inEffect }: SignedValues<Revision>): boolean {
  const wins = (other: Revision) => other.name === revision.name && winnerFirst(other, revision) < 0;
  return inEffect.some(wins) || (ignored.includes(revision) && ignored.some(wins));
}
