import * as contract from "@pi-controller/deployments/contract";
import { useState } from "preact/hooks";
import type * as z from "zod";
import { Button } from "../components/button.tsx";
import { DoneDialog } from "../components/dialog.tsx";
import { List } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { useMay } from "../context.ts";
import { ALL, asChoices, SelectField } from "../forms/fields.tsx";
import { useSubmission } from "../forms/submission.tsx";
import { resourceOf } from "../resources/resource.ts";
import { ResourceList } from "../resources/sections.tsx";
import { Reason } from "../workloads/pod-table.tsx";
import { DeployDialog } from "./deploy-dialog.tsx";
import { PackageDialog } from "./package-dialogs.tsx";
import { deploymentPath } from "./paths.ts";
import { SourceField, sourceErrorFields } from "./source-field.tsx";

type Package = z.output<typeof contract.listPackages.output>["items"][number];

const packages = resourceOf({
  noun: "package",
  contract: contract.packageVersions.procedures,
  list: contract.listPackages,
  create: contract.applyPackage,
  remove: contract.deletePackage,
  words: { add: "Add package" },
  membersOf: ({ id, versions }) => versions.map((version) => ({ id, version })),
  draftOf: (_package?: Package) => ({ source: "" }),
  columns: [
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
  ],
  useForm({ change, draft }) {
    const submission = useSubmission();
    const [warnings, setWarnings] = useState<readonly string[]>([]);
    return {
      action: "Add package",
      busyText: "Adding…",
      wide: true,
      submission,
      shownFields: sourceErrorFields(submission),
      disabled: draft.source.trim() === "",
      async submit(send) {
        const added = await send(contract.applyPackage, draft);
        setWarnings(added.warnings);
        return added.warnings.length === 0;
      },
      outcome:
        warnings.length > 0 &&
        ((onClose) => (
          <DoneDialog title="The package was added, with warnings" onClose={onClose}>
            {warnings.map((warning) => (
              <Reason key={warning} text={warning} />
            ))}
          </DoneDialog>
        )),
      fields: (
        <SourceField
          value={draft.source}
          onInput={(source) => change({ source })}
          hint="An oaas-rs package. A version that exists is replaced. Nothing is deployed."
          submission={submission}
        />
      ),
    };
  },
  useRemoval({ versions }) {
    const [version, setVersion] = useState("");
    return {
      input: { version: version || undefined },
      fields: (
        <>
          <p>A version that an app uses cannot be deleted.</p>
          {versions.length > 1 && (
            <SelectField
              label="Version"
              value={version}
              choices={[ALL, ...asChoices(versions)]}
              onChange={setVersion}
            />
          )}
        </>
      ),
    };
  },
});

export function PackagesSection() {
  const mayShow = useMay()("get", "packages");
  /** A package to show, or a file to deploy. */
  const [open, setOpen] = useState<Package | string | null>(null);
  const close = () => setOpen(null);
  return (
    <ResourceList
      resource={packages}
      title="Packages"
      manual="reference/packages"
      lead="A package describes classes and their functions. Deploying a file also stores the package in it."
      events="deployments."
      rowActions={(row) => mayShow && <Button text="Show" of={row.id} onClick={() => setOpen(row)} />}
    >
      {typeof open === "string" ? (
        <DeployDialog initialSource={open} onClose={close} />
      ) : (
        open !== null && <PackageDialog {...open} onDeploy={setOpen} onClose={close} />
      )}
    </ResourceList>
  );
}
