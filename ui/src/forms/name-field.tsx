import { dnsLabelSchema } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Field, type FieldProperties } from "./fields.tsx";
import { type NameRules, nameProblem } from "./name-problem.ts";

type Properties = Omit<FieldProperties, "onBlur"> & Partial<NameRules>;

/** A field for a name, which is checked while it is typed. By default it must have the form of a host name. */
export function NameField({ schema = dnsLabelSchema, taken = [], problem, onInput, ...field }: Properties) {
  const [typing, setTyping] = useState(false);
  return (
    <Field
      {...field}
      problem={problem ?? nameProblem(field.value, { schema, taken }, typing)}
      onInput={(value) => {
        setTyping(true);
        onInput(value);
      }}
      onBlur={() => setTyping(false)}
    />
  );
}
