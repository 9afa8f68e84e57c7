import { applyPackage, listPackages } from "@pi-controller/deployments/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { DoneDialog } from "../components/dialog.tsx";
import { LoadedTable } from "../components/list-table.tsx";
import { List, Section } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { useClient, useMay } from "../context.ts";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { useSubmission } from "../forms/submission.tsx";
import { usePolled } from "../session/use-polled.ts";
import { Reason } from "../workloads/pod-table.tsx";
import { DeployDialog } from "./deploy-dialog.tsx";
import { DeletePackageDialog, PackageDialog } from "./package-dialogs.tsx";
import { useAppChanges } from "./parts.tsx";
import { deploymentPath } from "./paths.ts";
import { SourceField, sourceErrorFields } from "./source-field.tsx";

type Open =
  | { readonly kind: "add" }
  | { readonly kind: "deploy"; readonly source: string }
  | { readonly kind: "show" | "delete"; readonly id: string; readonly versions: readonly string[] };

export function PackagesSection() {
  const may = useMay();
  const changes = useAppChanges(5);
  const loaded = usePolled(
    async (client, call) => (await client.call(listPackages, {}, call)).items,
    changes,
  );
  const [open, setOpen] = useState<Open | null>(null);
  const dialog = { onDone: loaded.reload, onClose: () => setOpen(null) };
  return (
    <Section
      title="Packages"
      manual="reference/packages"
      lead="A package describes classes and their functions. Deploying a file also stores the package in it."
      actions={
        may("create", "packages") && (
          <Button text="Add package" icon="plus" onClick={() => setOpen({ kind: "add" })} />
        )
      }
    >
      <LoadedTable
        label="Packages"
        loaded={loaded}
        keyOf={({ id }) => id}
        empty={<p>No packages yet.</p>}
        columns={[
          {
            label: "Name",
            cell: ({ description, id }) => (
              <>
                {id}
                <Reason text={description} />
              </>
            ),
          },
          { label: "Versions", cell: ({ versions }) => versions.join(", ") },
          {
            label: "Deployments",
            cell: ({ deployments }) =>
              deployments.length === 0 ? (
                <span class="muted">none</span>
              ) : (
                <List
                  look="plain"
                  items={deployments.map((id) => (
                    <a key={id} href={deploymentPath(id)}>
                      {id}
                    </a>
                  ))}
                />
              ),
          },
          { label: "Updated", cell: ({ updatedAt }) => <Ago timestamp={updatedAt} /> },
        ]}
        actions={({ id, versions }) => (
          <>
            {may("get", "packages") && (
              <Button text="Show" of={id} onClick={() => setOpen({ kind: "show", id, versions })} />
            )}
            {may("delete", "packages") && (
              <Button text="Delete" of={id} onClick={() => setOpen({ kind: "delete", id, versions })} />
            )}
          </>
        )}
      />
      {open?.kind === "add" && <AddPackageDialog {...dialog} />}
      {open?.kind === "show" && (
        <PackageDialog
          {...open}
          onDeploy={(source) => setOpen({ kind: "deploy", source })}
          onClose={dialog.onClose}
        />
      )}
      {open?.kind === "delete" && <DeletePackageDialog {...open} {...dialog} />}
      {open?.kind === "deploy" && <DeployDialog initialSource={open.source} onClose={dialog.onClose} />}
    </Section>
  );
}

function AddPackageDialog({ onClose, onDone }: DialogCallbacks) {
  const client = useClient();
  const submission = useSubmission();
  const [source, setSource] = useState("");
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const add = async () => {
    const added = await client.call(applyPackage, { source });
    onDone();
    if (added.warnings.length === 0) onClose();
    else setWarnings(added.warnings);
  };
  if (warnings.length > 0) {
    return (
      <DoneDialog title="The package was added, with warnings" onClose={onClose}>
        {warnings.map((warning) => (
          <Reason key={warning} text={warning} />
        ))}
      </DoneDialog>
    );
  }
  return (
    <FormDialog
      title="Add package"
      action="Add package"
      busyText="Adding…"
      wide
      submission={submission}
      shownFields={sourceErrorFields(submission)}
      disabled={source.trim() === ""}
      onSubmit={add}
      onClose={onClose}
    >
      <SourceField
        value={source}
        onInput={setSource}
        hint="An oaas-rs package. A version that exists is replaced. Nothing is deployed."
        submission={submission}
      />
    </FormDialog>
  );
}
