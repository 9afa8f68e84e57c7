// The form and the columns of a kind that supplies none.
import type { Column } from "../components/list-table.tsx";
import { Checkbox, Field, MultilineField, SelectField } from "../forms/fields.tsx";
import { NameField } from "../forms/name-field.tsx";
import { FieldValue } from "./differences.tsx";
import { labelOf } from "./labels.ts";
import { type FormParts, type FormState, type Kind, keyFields, type Values } from "./resource.ts";
import { type FormField, formFields, textOf, valueOf } from "./schema-fields.ts";

const MAX_COLUMNS = 5;

function fieldsIn({ create, fields, save }: Kind): FormField[] {
  return formFields((save ?? create)?.input.shape ?? {}, fields);
}

export function schemaDraft(resource: Kind, row: object = {}): Values {
  return Object.fromEntries(
    fieldsIn(resource).map((each) => [each.name, textOf(each, (row as Values)[each.name])]),
  );
}

export function schemaForm(resource: Kind, { draft, field, row }: FormState<object, Values>): FormParts {
  const key = keyFields(resource.save ?? resource.create);
  const used = fieldsIn(resource).filter(({ when }) => when?.(draft) ?? true);
  const shown = used.filter(({ name }) => row === undefined || !key.includes(name));
  const control = (each: FormField, index: number) => {
    const { choices, hint, isMultiline, name, placeholder = "", schema, type } = each;
    const bound = { ...field(name), key: name, label: labelOf(name, resource.noun), hint };
    if (type === "boolean") {
      return (
        <Checkbox {...bound} value={draft[name] === true}>
          {bound.label}
        </Checkbox>
      );
    }
    const text = { ...bound, value: String(draft[name]), placeholder, autoFocus: index === 0 };
    if (choices !== undefined) return <SelectField {...text} choices={Object.entries(choices)} />;
    if (key.includes(name)) return <NameField {...text} schema={schema} />;
    if (type === "json" || isMultiline === true) return <MultilineField {...text} />;
    // A phone's keypad for numbers has no minus.
    const hasKeypad = type === "number" && !schema.safeParse(-1).success;
    return <Field {...text} inputMode={hasKeypad ? "decimal" : "text"} />;
  };
  return {
    fields: shown.map(control),
    input: Object.fromEntries(used.map((each) => [each.name, valueOf(each, draft[each.name])])),
  };
}

export function schemaColumns(resource: Kind): Column<object>[] {
  const key = keyFields(resource.save ?? resource.create);
  return fieldsIn(resource)
    .toSorted((one, other) => Number(key.includes(other.name)) - Number(key.includes(one.name)))
    .slice(0, MAX_COLUMNS)
    .map(({ name }) => ({
      label: labelOf(name, resource.noun),
      cell: (row) => <FieldValue field={name} of={row} />,
    }));
}

/** Each field with its label, for a kind that the mesh has once. */
export function schemaFacts(resource: Kind, row: object) {
  return fieldsIn(resource).map(({ choices, name, placeholder }) => {
    const value = (row as Values)[name] ?? "";
    const chosen =
      (typeof value === "string" ? choices?.[value] : undefined) ?? (value === "" ? placeholder : undefined);
    return [labelOf(name, resource.noun), chosen ?? <FieldValue field={name} of={row} />] as const;
  });
}
