// The API finds references to devices by their schemas. These tests notice a procedure or kind that it would miss.
// Features: all
import { contracts } from "@pi-controller/catalog/contracts";
import { definitionsOf, kindsOf } from "@pi-controller/client/definitions";
import { expect, it } from "vitest";
import { DEVICE_RESOURCES, mapperOf, SPECS } from "../../../peer/src/device-references/mappers.ts";

it("translates the device of every right that names one", () => {
  const missed = definitionsOf(contracts).filter(({ input, right }) => {
    if (right === "authenticated" || right.name === undefined) return false;
    const given = { [right.name]: "air" };
    const isTranslated = JSON.stringify(mapperOf(input)?.(given, () => "renamed") ?? given).includes(
      "renamed",
    );
    return isTranslated !== DEVICE_RESOURCES.includes(right.resource);
  });
  expect(missed.map(({ name }) => name)).toEqual([]);
});

it("knows the spec of every kind that refers to devices", () => {
  const referring = kindsOf(contracts).filter(({ spec }) => mapperOf(spec) !== undefined);
  expect(referring.map(({ kind }) => kind)).toContain("views");
  expect(referring.filter(({ kind }) => SPECS[kind] === undefined)).toEqual([]);
});
