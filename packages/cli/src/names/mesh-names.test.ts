import type { Caller } from "@pi-controller/cli-kit";
import { expect, it } from "vitest";
import { MeshNames } from "./mesh-names.ts";

it("resolves a backup target among the targets of the given node", async () => {
  const targets = ["a", "b"].map((node) => ({ id: `target-${node}`, node, place: "/media/usb" }));
  const names = new MeshNames({ call: async () => ({ targets }) } as unknown as Caller);
  expect(await names.id("backup target", "/media/usb", "b")).toBe("target-b");
  await expect(names.id("backup target", "/media/usb")).rejects.toThrow("Several backup targets");
});
