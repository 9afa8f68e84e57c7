// A resource's revisions, and the ways back to an earlier one.
import type { CoreClient } from "@pi-controller/client/core";
import { type DeletionView, listDeletions } from "@pi-controller/problems/contract";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import { MeshError } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { LoadedTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { Ago } from "../components/time.tsx";
import { UserName } from "../components/user-name.tsx";
import { useClient } from "../context.ts";
import { ConfirmPassword } from "../forms/fields.tsx";
import { CONFIRMED } from "../forms/form.tsx";
import { isStale } from "../forms/revision.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { useLoaded } from "../session/session-context.ts";
import type { DialogProperties } from "./dialogs.tsx";
import { Author, Differences } from "./differences.tsx";
import {
  findVerb,
  historyFields,
  type Kind,
  needsPassword,
  pick,
  type Revision,
  readHistory,
  readLatest,
  revisionForUndo,
  specOf,
  type Version,
} from "./resource.ts";
import { useMayCall } from "./use-revision.tsx";
import { isSame, undoTarget } from "./versions.ts";

/** The revisions that Undo has made in this tab, each with the one that it went back to. */
const undone = new Map<string, string>();

/** The revision is read first, so that an edit between the two requests makes it stale. */
async function readForUndo(client: CoreClient, resource: Kind, known: object) {
  const latest = await readLatest(client, resource, known);
  const items = await readHistory(client, resource, known);
  return { row: latest.row, revision: revisionForUndo(resource, latest, items), items };
}

async function goBack(
  client: CoreClient,
  resource: Kind,
  { ifMatch, input }: { readonly ifMatch: Version<object>["revision"]; readonly input: object },
): Promise<Revision> {
  const undo = findVerb(resource, "undo") as ProcedureDefinition;
  const fields = pick(input, Object.keys(undo.input.shape));
  return (await client
    .call(undo, fields, { ...CONFIRMED, ...(ifMatch && { ifMatch }) })
    .catch((error: unknown) => {
      throw isStale(error) ? changedMeanwhile(resource) : error;
    })) as Revision;
}

function changedMeanwhile({ noun }: Kind): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    `Somebody else has just changed this ${noun}. Check it, and try again`,
  );
}

/**
 * Goes one step further back each time.
 *
 * @param shown the row as the user sees it
 * @returns the revision that it went back to; none if that is the state before any edit
 */
export async function undoLast(
  client: CoreClient,
  resource: Kind,
  shown: object,
): Promise<Revision | undefined> {
  const { items, revision: ifMatch, row } = await readForUndo(client, resource, shown);
  const key = pick(shown, historyFields(resource));
  const seen = specOf(resource, shown);
  // After an undo, the list may not have been read again yet.
  const isSeen =
    undone.has(items[0]?.revisionId ?? "") ||
    isSame(seen, pick({ ...key, ...(row ?? shown) }, Object.keys(seen)));
  if (!isSeen && items[0]?.spec !== null) throw changedMeanwhile(resource);
  const target = undoTarget(items, undone);
  // What cannot be removed, such as a policy, had a value before its first edit.
  const hasDefault = resource.remove === undefined && items.length === 1;
  if (target === undefined && !hasDefault) throw new MeshError("NOT_FOUND", "There is no earlier version");
  const input = { ...key, to: target?.revisionId };
  const made = await goBack(client, resource, { ifMatch, input });
  undone.set(made.revisionId, target?.revisionId ?? "default");
  return target;
}

type Properties = Omit<DialogProperties<object>, "row">;

/** Shows what each revision has changed, and restores any of them. @param given.known has the fields of the key */
export function HistoryDialog(given: Properties & { readonly known: object; readonly title: string }) {
  const { known, onClose, onDone, resource, title } = given;
  const client = useClient();
  const undo = findVerb(resource, "undo");
  const mayRestore = useMayCall()(undo, known);
  const loaded = useLoaded((peer) => readForUndo(peer, resource, known));
  const restoring = useSubmission(onDone);
  const [password, setPassword] = useState("");
  const asksPassword = mayRestore && undo !== undefined && needsPassword(undo);
  const restore = ({ revisionId: to }: Revision) => {
    const input = { ...pick(known, historyFields(resource)), to, ...(asksPassword && { password }) };
    return goBack(client, resource, { ifMatch: loaded.value?.revision, input }).finally(loaded.reload);
  };
  const entry = (revision: Revision, index: number, all: readonly Revision[]) => {
    const { revisionId, spec, state } = revision;
    const before = all.slice(index + 1).find((each) => each.state !== "overruled")?.spec ?? null;
    const isFirstKnown = index === all.length - 1 && revision.revision > 1;
    const what = spec === null ? "Deleted" : before === null && !isFirstKnown ? "Added" : "Changed";
    return (
      <li key={revisionId}>
        <div class="panel-title">
          <p>
            <b>Revision {revision.revision}:</b> {what}
            <Author {...revision} /> {state === "current" && <span class="tag">in effect</span>}
            {state === "overruled" && <span class="tag">lost to a concurrent edit</span>}
          </p>
          {mayRestore && state !== "current" && spec !== null && (
            <Button
              text="Restore"
              of={`revision ${revision.revision}`}
              disabled={restoring.busy || (asksPassword && password === "")}
              onClick={() => void restoring.run(() => restore(revision))}
            />
          )}
        </div>
        {spec !== null && (
          <Differences noun={resource.noun} before={before} after={spec} empty="No setting differs." />
        )}
      </li>
    );
  };
  return (
    <Dialog title={`History of ${title}`} manual="guides/web-ui#history-and-undo" wide onClose={onClose}>
      <div class="stack">
        <SubmissionError of={restoring} what="Cannot restore" />
        {asksPassword && <ConfirmPassword value={password} onInput={setPassword} />}
        <LoadedContent loaded={loaded}>
          {({ items }) =>
            items.length === 0 ? (
              <p>It has no history.</p>
            ) : (
              <ol class="plain revisions">{items.map(entry)}</ol>
            )
          }
        </LoadedContent>
      </div>
      <div class="actions">
        <Button text="Close" onClick={onClose} />
      </div>
    </Dialog>
  );
}

/** Lists the deleted resources of a kind, and opens the history of one. */
export function BringBackDialog(given: Properties) {
  const { onClose, resource, scope = {} } = given;
  const loaded = useLoaded(async (client, call) =>
    (await client.call(listDeletions, {}, call)).items.filter(
      ({ key, undo }) => undo === findVerb(resource, "undo")?.name && isSame(key, { ...key, ...scope }),
    ),
  );
  const [chosen, choose] = useState<DeletionView | null>(null);
  if (chosen !== null) return <HistoryDialog {...given} known={chosen.key} title={chosen.title} />;
  return (
    <Dialog title={`Bring back a deleted ${resource.noun}`} wide onClose={onClose}>
      <LoadedTable
        label={`Deleted ${resource.noun}s`}
        loaded={loaded}
        keyOf={({ key }) => JSON.stringify(key)}
        empty={<p>No {resource.noun} has been deleted.</p>}
        columns={[
          { label: "Name", cell: ({ title }) => title },
          { label: "Deleted", cell: ({ deletedAt }) => <Ago timestamp={deletedAt} /> },
          { label: "By", cell: ({ deletedBy }) => <UserName name={deletedBy} /> },
          { label: "Can come back", cell: ({ remedy }) => (remedy === undefined ? "Yes" : `No. ${remedy}`) },
        ]}
        actions={(each) => <Button text="History" of={`of ${each.title}`} onClick={() => choose(each)} />}
      />
      <div class="actions">
        <Button text="Close" onClick={onClose} />
      </div>
    </Dialog>
  );
}
