import * as contract from "@pi-controller/clusters/contract";
import { type AppliedTemplate, applyTemplate, type TemplateSummary } from "@pi-controller/clusters/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { List } from "../components/panel.tsx";
import { useClient, useMay } from "../context.ts";
import { FileField, MultilineField } from "../forms/fields.tsx";
import { readTextFile } from "../forms/text-file.ts";
import { EditDialog } from "../resources/dialogs.tsx";
import { type FormParts, type FormState, resourceOf, type Send } from "../resources/resource.ts";
import { ResourceList } from "../resources/sections.tsx";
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

/** The list leaves out the source. */
type Template = TemplateSummary & { readonly source?: string };

const isOwn = ({ updatedAt }: Template) => updatedAt !== null;

const templates = resourceOf({
  noun: "template",
  contract,
  list: contract.listTemplates,
  get: contract.getTemplate,
  save: applyTemplate,
  remove: contract.deleteTemplate,
  ...CHECKING,
  words: { add: "New template" },
  draftOf,
  mayEdit: isOwn,
  mayRemove: isOwn,
  useForm,
  useRemoval: () => ({ fields: <p>You need it again to restore a backup of a cluster that used it.</p> }),
  columns: [
    { label: "Name", cell: ({ name }) => <b>{name}</b> },
    { label: "Description", cell: ({ description }) => description },
    { label: "Used by", cell: ({ clusters }) => <Users clusters={clusters} /> },
  ],
});

/** The templates with K3s settings. */
export function TemplatesPanel() {
  const may = useMay();
  const [copied, setCopied] = useState<{ readonly row: Template; readonly onDone: () => void } | null>(null);
  const mayCopy = may("create", "k3s-releases") && may("get", "k3s-releases");
  return (
    <ResourceList
      resource={templates}
      title="Templates"
      manual="guides/clusters#k3s-settings"
      lead="K3s settings, registry mirrors and manifests that you can give to a cluster."
      rowActions={(row, onDone) =>
        mayCopy &&
        !isOwn(row) && <Button text="Copy" of={row.name} onClick={() => setCopied({ row, onDone })} />
      }
    >
      {copied !== null && <EditDialog resource={templates} {...copied} onClose={() => setCopied(null)} />}
    </ResourceList>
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

function draftOf(template: Template | undefined) {
  const { name = "", source = EXAMPLE } = template ?? {};
  const isCopy = template !== undefined && !isOwn(template);
  return { source: isCopy ? source.replace(name, `my-${name}`) : source, files: {} };
}

/** Edits a template's file. The first submit shows what would change, and the second saves it. */
function useForm({ change, draft, field, row }: FormState<Template, ReturnType<typeof draftOf>>): FormParts {
  const client = useClient();
  const [checked, setChecked] = useState<{ readonly draft: object; readonly result: AppliedTemplate } | null>(
    null,
  );
  const result = checked?.draft === draft ? checked.result : undefined;
  const [fileProblem, setFileProblem] = useState<string>();
  const attach = async (file: File) => {
    setFileProblem(undefined);
    const text = await readTextFile(file).catch(({ message }: Error) => setFileProblem(message));
    if (typeof text !== "string") return;
    change({ files: { ...draft.files, [file.name]: text } });
  };
  const submit = async (send: Send) => {
    // The user may have changed the name in the file, which is known only after the dry run.
    if (result !== undefined) return send(applyTemplate, draft, result.name !== row?.name);
    setChecked({ draft, result: await client.call(applyTemplate, { ...draft, dryRun: true }, CHECKING) });
    return false;
  };
  const attached = Object.keys(draft.files).join(", ");
  return {
    ...(row && { title: `${isOwn(row) ? "Edit" : "Copy"} template ${row.name}` }),
    manual: "reference/clusters#templates",
    action: result === undefined ? "Review" : "Save template",
    busyText: result === undefined ? "Checking…" : "Saving…",
    wide: true,
    submit,
    fields: (
      <>
        <div class="template-source">
          <MultilineField label="Template file" {...field("source")} />
        </div>
        <FileField
          problem={fileProblem}
          label="Attach a manifest"
          name="files"
          hint={attached === "" ? "Then list its file name under manifests." : `Attached: ${attached}`}
          onChoose={(file) => void (file && attach(file))}
        />
        {result !== undefined && <Review result={result} />}
      </>
    ),
  };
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
