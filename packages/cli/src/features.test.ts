import * as eager from "@pi-controller/catalog/pictl-eager";
import * as onDemand from "@pi-controller/catalog/pictl-on-demand";
import type { FeatureCli } from "@pi-controller/cli-kit";
import { definitionsOf } from "@pi-controller/client/definitions";
import { expect, it } from "vitest";
import { commands, nounOf } from "./commands.ts";
import { catalogs, references } from "./features.ts";
import { fieldsOf } from "./input/fields.ts";
import { features, needsOnlyEagerFeatures } from "./loaded-features.ts";

it("every reference names an existing catalog and command flag", () => {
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

it("loads on demand only what the commands of the other features do not need", () => {
  const lazy = Object.values<FeatureCli>(onDemand.cli);
  const words = [
    ...definitionsOf(onDemand.contracts).map(({ name }) => nounOf(name)),
    ...lazy.flatMap(({ customCommands = {} }) =>
      Object.keys(customCommands).map((name) => name.split(" ")[0] ?? ""),
    ),
  ];
  expect([...words, "help", "__complete"].filter((word) => needsOnlyEagerFeatures([word]))).toEqual([]);
  expect([["get", "nodes"], ["pin", "list"], ["doctor"]].every(needsOnlyEagerFeatures)).toBe(true);

  const referenced = Object.values<FeatureCli>(eager.cli).flatMap((each) =>
    Object.values(each.references ?? {}),
  );
  expect(
    lazy.flatMap((each) => Object.keys(each.catalogs ?? {})).filter((kind) => referenced.includes(kind)),
  ).toEqual([]);
});
