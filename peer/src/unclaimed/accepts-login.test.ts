import type { UnprivilegedAccess } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import { acceptsLogin } from "./accepts-login.ts";

const publicCard = { exists: async () => true } as unknown as UnprivilegedAccess;

it("accepts the login of a card from a public image", async () => {
  expect(await acceptsLogin({ isSimulated: false, isMoving: false }, publicCard)).toBe(true);
});

it("refuses it while the node moves to a mesh with new keys", async () => {
  expect(await acceptsLogin({ isSimulated: false, isMoving: true }, publicCard)).toBe(false);
});
