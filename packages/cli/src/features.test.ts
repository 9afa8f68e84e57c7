import { expect, it } from "vitest";
import { catalogOwners, customCommandOwners, referenceEntries } from "./command-index.ts";
import { commands, nounOf } from "./commands.ts";
import { findCatalog } from "./features.ts";
import { fieldsOf } from "./input/fields.ts";

it("every reference names an existing catalog and command flag", () => {
  const flags = commands.flatMap((each) => {
    const fields = fieldsOf(each);
    return [...fields.positional, ...fields.flags].flatMap(({ flag }) => [
      `${each.name} ${flag}`,
      `${nounOf(each.name)} ${flag}`,
    ]);
  });
  for (const [key, kind] of referenceEntries) {
    expect(flags).toContain(key);
    if (kind !== null) expect(findCatalog(kind), key).toBeDefined();
  }
});

it.each([
  ["catalogs", catalogOwners],
  ["references", referenceEntries],
  ["customCommands", customCommandOwners],
] as const)("no two features declare the same name in %s", (_part, entries) => {
  const names = entries.map(([name]) => name);
  expect(names).toEqual([...new Set(names)]);
});
