import type { Client } from "@pi-controller/client";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { countLapsedSignatures } from "./lapsed-signatures.ts";

const countWith = (call: () => Promise<unknown>) => countLapsedSignatures({ call } as unknown as Client);

it("counts the lapsed records", async () => {
  expect(await countWith(async () => ({ items: [{}, {}] }))).toBe(2);
});

it("gives no count for a node of an earlier release", async () => {
  expect(await countWith(() => Promise.reject(new MeshError("NOT_FOUND", "No such route")))).toBeNull();
});
