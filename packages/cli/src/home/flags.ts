import { isDeepStrictEqual } from "node:util";
import { contracts } from "@pi-controller/catalog/contracts";
import * as z from "zod";
import { ifAllowed } from "../if-answered.ts";
import type { Section } from "./section.ts";

const contract = contracts.flags;
const { definitionSchema, overrideSchema, typeOfFlagValue } = contract;

const homeOverrideSchema = z.strictObject({
  node: overrideSchema.shape.node.describe("The node that it is for"),
  labels: overrideSchema.shape.labels.describe("The labels that it is for, such as room=garden,role=pump"),
  value: overrideSchema.shape.value.describe("The value there"),
});

const homeFlagSchema = z.strictObject({
  name: contract.flagNameSchema.describe("The flag's name"),
  value: definitionSchema.shape.value.describe("Its default value, which also gives its type"),
  description: definitionSchema.shape.description.default("").describe("What the flag is for"),
  overrides: z
    .array(homeOverrideSchema)
    .max(contract.MAX_OVERRIDES)
    .default([])
    .describe("Other values for some nodes; each has node or labels"),
});
export type HomeFlag = z.infer<typeof homeFlagSchema>;

export const flags: Section<HomeFlag> = {
  key: "flags",
  noun: "flag",
  schema: homeFlagSchema,
  async load(mesh) {
    // A login may be limited to the other sections.
    const { items = [] } = (await ifAllowed(mesh.call(contract.listFlags, {}))) ?? {};
    return items.map(({ name, value, description, overrides }) => ({ name, value, description, overrides }));
  },
  satisfies: (stored, wanted) => isDeepStrictEqual(stored, asStored(wanted)),
  save: (mesh, flag) => mesh.call(contract.setFlag, { ...flag, type: typeOfFlagValue(flag.value) }),
  remove: (mesh, name) => mesh.call(contract.deleteFlag, { name }),
};

function asStored(flag: HomeFlag): HomeFlag {
  const overrides = flag.overrides.map((each) =>
    each.labels === undefined ? each : { ...each, labels: contract.withSortedTerms(each.labels) },
  );
  return { ...flag, overrides: contract.byPrecedence(overrides) };
}
