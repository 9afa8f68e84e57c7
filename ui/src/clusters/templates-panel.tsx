import {
  type AppliedTemplate,
  applyTemplate,
  deleteTemplate,
  getTemplate,
  listTemplates,
  type TemplateSummary,
} from "@pi-controller/clusters/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { List, Panel } from "../components/panel.tsx";
import { useClient, useMay } from "../context.ts";
import { FileField, MultilineField } from "../forms/fields.tsx";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { useRevisedSave } from "../forms/revision.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { readTextFile } from "../forms/text-file.ts";
import { useChangeKey } from "../operations/use-operation.ts";
import { useLoaded } from "../session/session-context.ts";
import { clusterPath } from "./paths.ts";

const EXAMPLE = `name: my-settings
all:
  kubelet-arg:
    - max-pods=60
server:
  disable: [traefik]
`;
/** A Pi takes seconds to check each megabyte of manifests. */
const CHECKING = { timeoutMs: 120_000 };

type Open = Omit<DialogProperties, keyof DialogCallbacks> | { readonly toDelete: string } | null;

/** The templates with K3s settings, and dialogs to create, change and delete them. */
export function TemplatesPanel() {
  const client = useClient();
  const may = useMay();
  const changeKey = useChangeKey();
  const loaded = useLoaded((peer, call) => peer.call(listTemplates, {}, call), [changeKey]);
  const submission = useSubmission();
  const [open, setOpen] = useState<Open>(null);
  const dialog = { onDone: loaded.reload, onClose: () => setOpen(null) };
  const mayChange = may("create", "k3s-releases");
  const edit = ({ name, updatedAt }: TemplateSummary) =>
    submission.run(async () => {
      const {
        revision,
        value: { source },
      } = await client.callWithRevision(getTemplate, { name });
      if (updatedAt !== null) setOpen({ title: `Edit template ${name}`, source, edited: { name, revision } });
      else setOpen({ title: `Copy template ${name}`, source: source.replace(name, `my-${name}`) });
    });
  return (
    <Panel title="Templates" manual="guides/clusters#k3s-settings">
      <p class="muted">K3s settings, registry mirrors and manifests that you can give to a cluster.</p>
      <LoadedContent loaded={loaded}>
        {({ items }) => (
          <ListTable
            label="Templates"
            rows={items}
            keyOf={({ name }) => name}
            columns={[
              { label: "Name", cell: ({ name }) => <b>{name}</b> },
              { label: "Description", cell: ({ description }) => description },
              { label: "Used by", cell: ({ clusters }) => <Users clusters={clusters} /> },
            ]}
            actions={(template) => (
              <>
                {mayChange && may("get", "k3s-releases") && (
                  <Button
                    text={template.updatedAt === null ? "Copy" : "Edit"}
                    of={template.name}
                    onClick={() => void edit(template)}
                  />
                )}
                {template.updatedAt !== null && may("delete", "k3s-releases") && (
                  <Button
                    text="Delete"
                    of={template.name}
                    onClick={() => setOpen({ toDelete: template.name })}
                  />
                )}
              </>
            )}
          />
        )}
      </LoadedContent>
      <SubmissionError of={submission} />
      {mayChange && (
        <div class="toolbar">
          <Button text="New template" onClick={() => setOpen({ title: "New template", source: EXAMPLE })} />
        </div>
      )}
      {open !== null && "source" in open && <TemplateDialog {...open} {...dialog} />}
      {open !== null && "toDelete" in open && (
        <FormDialog
          title={`Delete the template ${open.toDelete}?`}
          action="Delete template"
          busyText="Deleting…"
          danger
          onSubmit={() => client.call(deleteTemplate, { name: open.toDelete })}
          {...dialog}
        >
          <p>You need it again to restore a backup of a cluster that used it.</p>
        </FormDialog>
      )}
    </Panel>
  );
}

function Users({ clusters }: Pick<TemplateSummary, "clusters">) {
  if (clusters.length === 0) return <span class="muted">No cluster</span>;
  const items = clusters.map(({ id, isCurrent }) => (
    <>
      <a href={clusterPath(id)}>{id}</a> {!isCurrent && <small>not rolled out yet</small>}
    </>
  ));
  return <List look="plain" items={items} />;
}

interface DialogProperties extends DialogCallbacks {
  readonly title: string;
  readonly source: string;
  /** The template that was opened for editing, if any. */
  readonly edited?: { readonly name: string; readonly revision: string };
}

/** Edits a template's file. The first submit shows what would change, and the second saves it. */
function TemplateDialog({ edited, onDone, onClose, title, source: initial }: DialogProperties) {
  const client = useClient();
  const revised = useRevisedSave(edited?.revision ?? null);
  const [draft, setDraft] = useState({ source: initial, files: {} });
  const [checked, setChecked] = useState<{ readonly draft: object; readonly result: AppliedTemplate } | null>(
    null,
  );
  const result = checked?.draft === draft ? checked.result : undefined;
  const [fileProblem, setFileProblem] = useState<string>();
  const attach = async (file: File) => {
    setFileProblem(undefined);
    const text = await readTextFile(file).catch(({ message }: Error) => setFileProblem(message));
    if (typeof text !== "string") return;
    setDraft((latest) => ({ ...latest, files: { ...latest.files, [file.name]: text } }));
  };
  const submit = async () => {
    const apply = (options = {}) =>
      client.call(applyTemplate, { ...draft, dryRun: result === undefined }, { ...CHECKING, ...options });
    // The user may have changed the name in the file, which is known only after the dry run.
    const applied = await (result !== undefined && result.name === edited?.name ? revised(apply) : apply());
    if (result === undefined) return setChecked({ draft, result: applied });
    onDone();
    onClose();
  };
  const attached = Object.keys(draft.files).join(", ");
  return (
    <FormDialog
      title={title}
      manual="reference/clusters#templates"
      action={result === undefined ? "Review" : "Save template"}
      busyText={result === undefined ? "Checking…" : "Saving…"}
      wide
      onSubmit={submit}
      onClose={onClose}
    >
      <div class="template-source">
        <MultilineField
          label="Template file"
          name="source"
          value={draft.source}
          onInput={(source) => setDraft({ ...draft, source })}
        />
      </div>
      <FileField
        problem={fileProblem}
        label="Attach a manifest"
        name="files"
        hint={attached === "" ? "Then list its file name under manifests." : `Attached: ${attached}`}
        onChoose={(file) => void (file && attach(file))}
      />
      {result !== undefined && <Review result={result} />}
    </FormDialog>
  );
}

function Review({ result }: { readonly result: AppliedTemplate }) {
  const { change, differences, name, outdatedClusters, warnings } = result;
  return (
    <div class="stack" role="status">
      <p>
        The template {name} {change === "unchanged" ? "is" : "will be"} {change}.
        {outdatedClusters.length > 0 &&
          ` Afterwards, roll it out on the page of ${outdatedClusters.join(", ")}.`}
      </p>
      <List look="bullets" items={[...differences, ...warnings.map((warning) => `Warning: ${warning}`)]} />
    </div>
  );
}
