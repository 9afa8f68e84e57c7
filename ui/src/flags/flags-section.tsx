import * as contract from "@pi-controller/flags/contract";
import { Ago } from "../components/time.tsx";
import { UserName } from "../components/user-name.tsx";
import { Field } from "../forms/fields.tsx";
import { NameField } from "../forms/name-field.tsx";
import { FieldValue } from "../resources/differences.tsx";
import { resourceOf } from "../resources/resource.ts";
import { ResourceList } from "../resources/sections.tsx";

const flags = resourceOf({
  noun: "flag",
  contract,
  list: contract.listFlags,
  get: contract.getFlag,
  save: contract.setFlag,
  remove: contract.deleteFlag,
  words: { edit: "Edit…" },
  draftOf: (flag?: contract.Flag) => ({
    name: flag?.name ?? "",
    text: flag === undefined ? "" : textOf(flag.value),
    description: flag?.description ?? "",
  }),
  columns: [
    { label: "Name", cell: ({ description, name }) => <span title={description}>{name}</span> },
    { label: "Value", cell: ({ value }) => <code>{textOf(value)}</code> },
    { label: "Overrides", cell: (flag) => <FieldValue field="overrides" of={flag} /> },
    { label: "Changed", cell: ({ changedAt }) => <Ago timestamp={changedAt} /> },
    { label: "By", cell: ({ changedBy }) => <UserName name={changedBy} /> },
  ],
  useForm: ({ field, row }) => ({
    fields: (
      <>
        {row === undefined && (
          <NameField
            label="Name"
            schema={contract.flagNameSchema}
            {...field("name")}
            hint="Such as garden.watering"
            autoFocus
          />
        )}
        <Field
          label="Value"
          {...field("text")}
          hint={
            row ? `Of type ${row.type}` : "true or false, a number, text or JSON. This determines its type"
          }
          code
        />
        <Field label="Description" {...field("description")} hint="Optional" />
      </>
    ),
  }),
  useRemoval: () => ({ fields: <p>Programs that read it no longer get a value.</p> }),
});

export function FlagsSection() {
  return (
    <ResourceList
      resource={flags}
      title="Flags"
      manual="guides/flags"
      lead="Settings that programs read and watch on any node. Set overrides for nodes or labels with pictl."
      events="flags."
    />
  );
}

function textOf(value: contract.FlagValue): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}
