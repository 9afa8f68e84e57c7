import type { Caller } from "@pi-controller/cli-kit";
import { expect, it } from "vitest";
import { MeshNames } from "./mesh-names.ts";

const items = [
  { name: "warmelampe", displayName: "Wärmelampe" },
  { name: "hall", displayName: "Ceiling light" },
  { name: "porch", displayName: "Ceiling light" },
];
const names = new MeshNames({ call: () => Promise.resolve({ items }) } as unknown as Caller);

it.each(["Wärmelampe", "wärmelampe", "warmelampe"])("finds a device that is typed as %s", async (text) => {
  expect(await names.id("device", text)).toBe("warmelampe");
});

it("refuses a display name that several devices have", async () => {
  await expect(names.id("device", "Ceiling light")).rejects.toThrow("hall, porch");
});
