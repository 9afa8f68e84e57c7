import type { Caller } from "@pi-controller/cli-kit";
import { expect, it } from "vitest";
import { commands } from "./commands.ts";
import { features, findCatalog, optionsOf } from "./features.ts";
import { fieldsOf } from "./input/fields.ts";

it("every reference names an existing catalog and command flag", () => {
  const flags = commands.flatMap((each) => {
    const fields = fieldsOf(each);
    return [...fields.positional, ...fields.flags].flatMap(({ flag }) => [
      `${each.name} ${flag}`,
      `${each.name.split(".")[0]} ${flag}`,
    ]);
  });
  for (const [key, kind] of features.flatMap(({ references = {} }) => Object.entries(references))) {
    expect(flags).toContain(key);
    if (kind !== null) expect(findCatalog(kind), key).toBeDefined();
  }
});

it.each(["catalogs", "references"] as const)("no two features declare the same name in %s", (part) => {
  const names = features.flatMap((feature) => Object.keys(feature[part] ?? {}));
  expect(names).toEqual([...new Set(names)]);
});

it.each(["devices.update", "devices.delete"])(
  "the plan of %s names both formulas and rules",
  async (procedure) => {
    const call = async ({ name }: { readonly name: string }): Promise<unknown> => ({
      items: [name === "devices.list" ? { name: "smooth", formula: "average(air, 1m)" } : { name: "frost" }],
    });
    const plan = await optionsOf(procedure).plan?.({ call } as Caller, { name: "air" });
    expect(plan).toContain("smooth");
    expect(plan).toContain("frost");
  },
);
