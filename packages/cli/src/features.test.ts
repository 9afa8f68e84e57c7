import * as eager from "@pi-controller/catalog/pictl-eager";
import * as onDemand from "@pi-controller/catalog/pictl-on-demand";
import type { FeatureCli } from "@pi-controller/cli-kit";
import { definitionsOf } from "@pi-controller/client/definitions";
import { expect, it } from "vitest";
import { commands, nounOf } from "./commands.ts";
import { catalogs, references } from "./features.ts";
import { fieldsOf } from "./input/fields.ts";
import { features, featuresByWord, needsOnlyEagerFeatures } from "./loaded-features.ts";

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

it.for([...featuresByWord])(
  "pictl %s loads every feature that adds to its commands",
  async ([word, needed]) => {
    const sets = [eager, ...(await Promise.all(needed.map((load) => load())))];
    const isAbout = (name: string) => name.split(/[. ]/)[0] === word;
    const declaredBy = (all: readonly FeatureCli[]) =>
      all
        .flatMap((each) => [
          ...Object.keys({ ...each.customCommands, ...each.references }),
          ...(each.commands ?? []).flatMap(({ procedures }) => procedures),
        ])
        .filter(isAbout);
    const loaded = sets.flatMap(({ cli }) => Object.values<FeatureCli>(cli));
    expect(declaredBy(loaded)).toEqual(declaredBy(features));
    const definitions = sets.flatMap(({ contracts }) => definitionsOf(contracts));
    expect(definitions.filter(({ name }) => isAbout(name))).toHaveLength(
      commands.filter(({ name }) => isAbout(name)).length,
    );
    const kinds = [...references].flatMap(([key, kind]) => (isAbout(key) && kind !== null ? [kind] : []));
    expect(loaded.flatMap((each) => Object.keys(each.catalogs ?? {}))).toEqual(expect.arrayContaining(kinds));
  },
);
