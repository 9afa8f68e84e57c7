import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { toLabelValue, toMeshName, toNodeName } from "./node-name.ts";
import { labelsSchema, nodeNameSchema } from "./primitives.ts";

describe("toNodeName", () => {
  it("keeps valid characters and replaces the rest", () => {
    expect(toNodeName("Kitchen Pi.local")).toBe("kitchen-pi-local");
    expect(toNodeName("Küche oben")).toBe("kuche-oben");
    expect(toNodeName("192.168.1.20")).toBe("192-168-1-20");
    expect(toNodeName("___")).toBe("node");
  });

  it("returns a valid name for any text", async () => {
    await fc.assert(fc.property(fc.string(), (text) => nodeNameSchema.safeParse(toNodeName(text)).success));
  });
});

describe("toLabelValue", () => {
  it("returns a valid Kubernetes label value for any text, keeping capitals", async () => {
    expect(toLabelValue("Küche oben (links)")).toBe("Kuche-oben-links");
    await fc.assert(
      fc.property(fc.string(), (text) => labelsSchema.safeParse({ a: toLabelValue(text) }).success),
    );
  });
});

it.each([
  ["My Home", "my-home"],
  ["Дом", "mesh"],
])("names the mesh %s %s", (displayName, name) => expect(toMeshName(displayName)).toBe(name));
