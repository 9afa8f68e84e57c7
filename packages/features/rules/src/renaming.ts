import { type Renaming, renameInFormula, renameInText } from "@pi-controller/device-model";
import { formulasAmong, type RuleSpec } from "./contract/index.ts";

/** The fields of a rule, at any depth, that hold a device's name or a list of them. */
const NAME_FIELDS = ["device", "sensor", "output", "block"];

/** Replaces a device's name wherever the rule refers to it. */
export function renameInRule(spec: RuleSpec, renaming: Renaming): RuleSpec {
  const rename = (value: unknown, field: string): unknown => {
    if (Array.isArray(value)) return value.map((each) => rename(each, field));
    if (typeof value === "object" && value !== null)
      return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, rename(each, name)]));
    if (typeof value !== "string") return value;
    if (NAME_FIELDS.includes(field)) return value === renaming.from ? renaming.to : value;
    if (field === "title" || field === "text") return renameInText(value, renaming);
    return formulasAmong({ [field]: value }, "", "action").length > 0
      ? renameInFormula(value, renaming)
      : value;
  };
  return rename(spec, "") as RuleSpec;
}
