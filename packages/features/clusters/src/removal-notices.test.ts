import type { UserSignatures } from "@pi-controller/feature";
import { describe, expect, it } from "vitest";
import { isSigned, signRemovalNotice } from "./removal-notices.ts";

const cluster = { id: "home", uid: "01KCWQ7M1V0000000000000000" };
/** Accepts the signatures of a user who may change only the cluster "home". */
const signatures = {
  accepted:
    ({ name }) =>
    async (signature, digest) =>
      name === "home" && signature === `signed ${digest}`,
} as UserSignatures;
const sign = () =>
  signRemovalNotice(
    { node: "a", cluster, addedBy: "first" },
    { signIntent: async (digest) => `signed ${digest}` },
  );

describe("the signature of a removal notice", () => {
  it("is valid for the node that the user removed", async () => {
    expect(await isSigned(signatures, await sign())).toBe(true);
  });

  it.each([
    ["another node", { node: "b" }],
    ["a later membership of the node", { addedBy: "second" }],
    ["a later cluster of that name", { cluster: { ...cluster, uid: "01KCWQ7M1V0000000000000001" } }],
  ])("cannot be reused for %s", async (_what, change) => {
    expect(await isSigned(signatures, { ...(await sign()), ...change })).toBe(false);
  });
});
