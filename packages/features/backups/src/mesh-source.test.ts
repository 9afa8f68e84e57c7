import type { SignedRecord } from "@pi-controller/feature";
import { expect, it } from "vitest";
import * as z from "zod";
import type { MeshContent } from "./format/mesh-content.ts";
import { MeshSource, type MeshSourceComponents } from "./mesh-source.ts";

it("records which objects were suspended", async () => {
  const records = [
    { key: "pi/by-sam", isInEffect: false },
    { key: "pi/dusk", isInEffect: true },
    { key: "earlier/dusk", isInEffect: false, isObsolete: true },
  ] as SignedRecord[];
  const rules = { name: "rules", description: "", signedKind: "rule", schema: z.unknown(), save: () => [] };
  const source = new MeshSource({
    parts: () => [rules],
    signedRecords: () => [{ kind: "rule", list: async () => records }],
    collectSecrets: async () => [],
  } as unknown as MeshSourceComponents);
  const { suspended } = await source.collect({} as MeshContent["backups"]);
  expect(suspended).toEqual({ rules: ["by-sam"] });
});
