import { cli } from "@pi-controller/catalog/cli";
import type { FeatureCli } from "@pi-controller/cli-kit";
import { expect, it } from "vitest";
import { commands, nounOf } from "./commands.ts";
import { catalogs, references } from "./features.ts";
import { fieldsOf } from "./input/fields.ts";

const features: readonly FeatureCli[] = Object.values(cli);

it("every reference names a catalog, and a flag that a command has", () => {
  const flags = commands.flatMap((each) => {
    const fields = fieldsOf(each);
    return [...fields.positional, ...fields.flags].flatMap(({ flag }) => [
      `${each.name} ${flag}`,
      `${nounOf(each.name)} ${flag}`,
    ]);
  });
  for (const [key, kind] of references) {
    expect(flags).toContain(key);
    if (kind !== null) expect([...catalogs.keys()], key).toContain(kind);
  }
});

it.each(["catalogs", "references", "customCommands"] as const)(
  "no two features declare the same name in %s",
  (part) => {
    const names = features.flatMap((feature) => Object.keys(feature[part] ?? {}));
    expect(names).toEqual([...new Set(names)]);
  },
);
