// Pure functions that change a flag's definition, and resolve it for a node.
import { type Labelled, labelMatcher } from "@pi-controller/roster";
import { fieldError, MeshError, type NodeId, parseJson, readNumber, yesOrNo } from "@pi-controller/schema";
import {
  type FlagDefinition,
  type FlagType,
  type FlagUpdate,
  type FlagValue,
  flagValueSchema,
  type GivenValue,
  MAX_FLAG_BYTES,
  MAX_OVERRIDES,
  type Override,
  type OverrideTarget,
  typeOfFlagValue,
} from "./contract/index.ts";

export interface FlagNode extends Labelled {
  readonly id: NodeId;
}

const EXPECTED: Readonly<Record<FlagType, string>> = {
  boolean: "true or false",
  number: "a number",
  string: "a string",
  json: "a JSON object or array",
};

/** @returns the override that applies to the node; undefined if it gets the default value */
export function overrideFor({ overrides }: FlagDefinition, node: FlagNode): Override | undefined {
  return overrides.find(({ labels, node: id }) =>
    labels === undefined ? id === node.id : labelMatcher(labels)(node),
  );
}

/**
 * Applies the fields of `flags.set`.
 *
 * @param current undefined for a new flag
 * @throws MeshError INVALID_ARGUMENT; RESOURCE_EXHAUSTED if the flag would be too large
 */
export function withUpdate(current: FlagDefinition | undefined, update: FlagUpdate): FlagDefinition {
  const knownType = update.type ?? current?.type;
  const value = readValue(update, knownType) ?? current?.value;
  if (value === undefined) throw invalid("value", "is required for a new flag");
  const type = knownType ?? typeOfFlagValue(value);
  // Before they are sorted, so that an error has the index that was given.
  for (const [index, each] of (update.overrides ?? []).entries())
    requireType(each.value, type, `overrides[${index}].value`);
  return checked({
    type,
    value,
    description: update.description ?? current?.description ?? "",
    overrides: update.overrides === undefined ? (current?.overrides ?? []) : normalized(update.overrides),
  });
}

/** Adds an override, or changes its value. @throws MeshError as `withUpdate` */
export function withOverride(current: FlagDefinition, given: OverrideTarget & GivenValue): FlagDefinition {
  const target = readTarget(given);
  const value = readValue(given, current.type);
  if (value === undefined) throw invalid("value", "is required");
  requireType(value, current.type, "value");
  const override = { ...target, value };
  const index = current.overrides.findIndex((each) => isSameTarget(each, target));
  const overrides = index < 0 ? [override, ...current.overrides] : current.overrides.with(index, override);
  return checked({ ...current, overrides: byPrecedence(overrides) });
}

/** @throws MeshError INVALID_ARGUMENT; NOT_FOUND if the flag has no such override */
export function withoutOverride(current: FlagDefinition, given: OverrideTarget): FlagDefinition {
  const target = readTarget(given);
  const overrides = current.overrides.filter((each) => !isSameTarget(each, target));
  if (overrides.length < current.overrides.length) return { ...current, overrides };
  throw new MeshError("NOT_FOUND", `The flag has no override for ${target.labels ?? target.node}`);
}

function readValue({ text, value }: GivenValue, type: FlagType | undefined): FlagValue | undefined {
  if (text === undefined) return value;
  if (value !== undefined) throw invalid("text", "must be omitted if value is given");
  if (type === "string") return text;
  if (type === "number") return readNumber(text) ?? text;
  if (type === "boolean") return yesOrNo(text) ?? text;
  const parsed = flagValueSchema.safeParse(
    parseJson(text.replace(/^(?:true|false)$/i, text.toLowerCase())),
  ).data;
  if (parsed === undefined) return text;
  // Without a type, text such as 1.10 or a long serial number must not lose digits. Those of 21.0 do not count.
  const losesDigits = typeof parsed === "number" && String(parsed) !== text.trim().replace(/\.0+$/, "");
  return type === undefined && losesDigits ? text : parsed;
}

/** @param prefix of the fields in an error, such as `overrides[0].` */
function readTarget({ labels, node }: OverrideTarget, prefix = ""): OverrideTarget {
  if (labels === undefined && node !== undefined) return { node };
  if (labels === undefined || node !== undefined)
    throw invalid(`${prefix}node`, "specify either node or labels");
  labelMatcher(labels, `${prefix}labels`);
  return { labels: withSortedTerms(labels) };
}

function isSameTarget(one: OverrideTarget, other: OverrideTarget): boolean {
  return one.node === other.node && one.labels === other.labels;
}

function normalized(given: readonly Override[]): Override[] {
  const overrides = given.map((override, index) => ({
    ...readTarget(override, `overrides[${index}].`),
    value: override.value,
  }));
  const targets = new Set(overrides.map(({ labels, node }) => JSON.stringify([labels, node])));
  if (targets.size < overrides.length) throw invalid("overrides", "must not repeat a node or selector");
  return byPrecedence(overrides);
}

/** Sorts the terms of a selector, so that each set of labels has one spelling. */
function withSortedTerms(selector: string): string {
  return [...new Set(selector.split(","))].toSorted().join(",");
}

/** Nodes first, then selectors with more terms. The sort is stable, so ties keep their order. */
function byPrecedence(overrides: readonly Override[]): Override[] {
  const specificity = ({ labels }: Override) => labels?.split(",").length ?? Number.MAX_SAFE_INTEGER;
  return overrides.toSorted((one, other) => specificity(other) - specificity(one));
}

function checked(definition: FlagDefinition): FlagDefinition {
  const { overrides, type, value } = definition;
  requireType(value, type, "value");
  for (const [index, each] of overrides.entries()) requireType(each.value, type, `overrides[${index}].value`);
  if (overrides.length > MAX_OVERRIDES) {
    throw new MeshError("RESOURCE_EXHAUSTED", `A flag can have at most ${MAX_OVERRIDES} overrides`);
  }
  const bytes = Buffer.byteLength(JSON.stringify(definition));
  if (bytes <= MAX_FLAG_BYTES) return definition;
  throw invalid(
    "value",
    `the flag and its overrides must be at most ${MAX_FLAG_BYTES} bytes as JSON, not ${bytes}`,
  );
}

function requireType(value: FlagValue, type: FlagType, field: string): void {
  if (typeOfFlagValue(value) !== type)
    throw invalid(field, `must be ${EXPECTED[type]}, since the flag's type is ${type}`);
}

function invalid(field: string, message: string): MeshError {
  return fieldError(`Invalid flag: ${field}`, field, message);
}
