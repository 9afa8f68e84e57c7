import { standardSelector } from "@pi-controller/schema";
import type { Rollout } from "@pi-controller/upgrades/contract";
import { Field, SelectField, useDraft } from "../forms/fields.tsx";
import { useNodes } from "../session/session-context.ts";

const BATCH_SIZES = [1, 2, 5, 10, 20];
const FAILURE_COUNTS = [1, 2, 5, 10];
const FAILURES = [
  ["", "Stop, and roll all nodes back"],
  ["0", "Stop, and keep the upgraded nodes"],
  ...FAILURE_COUNTS.map(failureChoice),
] as const;
/** With fewer nodes, a batch could not be larger than one: the first and the last node go alone. */
const MIN_NODES_FOR_BATCHES = 4;

interface ChoiceProperties {
  readonly value: string;
  readonly onChange: (value: string) => void;
}

/** Chooses how many nodes are changed at once. Hidden in a small mesh. */
export function BatchSizeField({ value, onChange }: ChoiceProperties) {
  const isSmall = useNodes().length < MIN_NODES_FOR_BATCHES;
  if (isSmall && value === "1") return null;
  const sizes = [...new Set([...BATCH_SIZES, Number(value)])].sort((left, right) => left - right);
  const choices = sizes.map((size) => [String(size), `${size} at a time`] as const);
  return (
    <SelectField
      label="After the first node"
      name="batchSize"
      value={value}
      onChange={onChange}
      choices={choices}
    />
  );
}

/** The field `batchSize`, which is left out unless there are batches. */
export function batchSizeIn(text: string): { readonly batchSize?: number } {
  return text === "1" ? {} : { batchSize: Number(text) };
}

function failureChoice(count: number): readonly [string, string] {
  return [
    String(count),
    count === 0 ? "Stop" : `Go on after up to ${count} ${count === 1 ? "failure" : "failures"}`,
  ];
}

/** Chooses how many nodes may fail to install Debian's updates. Hidden in a small mesh. */
export function MaxFailuresField({ value, onChange }: ChoiceProperties) {
  const isSmall = useNodes().length < MIN_NODES_FOR_BATCHES;
  if (isSmall && value === "0") return null;
  const counts = [...new Set([0, ...FAILURE_COUNTS, Number(value)])].sort((left, right) => left - right);
  return (
    <SelectField
      label="If a node fails"
      name="maxFailures"
      hint="The first node must succeed. With nodes of a cluster, any failure stops the rest."
      value={value}
      onChange={onChange}
      choices={counts.map(failureChoice)}
    />
  );
}

/** The field `maxFailures` of Debian's updates, which is left out unless failures are tolerated. */
export function maxFailuresIn(text: string): { readonly maxFailures?: number } {
  return text === "0" ? {} : { maxFailures: Number(text) };
}

/** The choices of how an upgrade of Pi-Controller spreads: their values for a request, and their fields. */
export function useRollout() {
  const [draft, field] = useDraft({ labels: "", batchSize: "1", maxFailures: "" });
  const labels = standardSelector(draft.labels.trim());
  const rollout: Partial<Rollout> = {
    ...(labels !== "" && { labels }),
    ...batchSizeIn(draft.batchSize),
    ...(draft.maxFailures !== "" && { maxFailures: Number(draft.maxFailures) }),
  };
  const fields = useNodes().length > 1 && (
    <>
      <Field
        label="Labels"
        hint="Such as room=garden. Leave it empty to upgrade all nodes."
        {...field("labels")}
      />
      <BatchSizeField {...field("batchSize")} />
      <SelectField label="If a node fails" choices={FAILURES} {...field("maxFailures")} />
    </>
  );
  return { rollout, fields };
}
