import { TestSignatures } from "@pi-controller/feature/testing";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { describe, expect, it } from "vitest";
import { createRemovalNotices, type RemovalNotice, signRemovalNotice } from "./removal-notices.ts";

const cluster = { id: "home", uid: "01KCWQ7M1V0000000000000000" };
const users = new TestSignatures();
users.setRights("ada", ({ name }) => name === "home");
const components = { clock: systemClock(), logger: silentLogger, signatures: users.forNode(), trust: users };
const notices = createRemovalNotices(components as unknown as Parameters<typeof createRemovalNotices>[0]);
const isSigned = async (notice: RemovalNotice) => (await notices.problemOf(notice)) === undefined;
const sign = () => signRemovalNotice({ node: "a", cluster, addedBy: "first" }, users.signer("ada"));

describe("the signature of a removal notice", () => {
  it("is valid for the node that the user removed", async () => {
    expect(await isSigned(await sign())).toBe(true);
  });

  it.each([
    ["another node", { node: "b" }],
    ["a later membership of the node", { addedBy: "second" }],
    ["a later cluster of that name", { cluster: { ...cluster, uid: "01KCWQ7M1V0000000000000001" } }],
  ])("cannot be reused for %s", async (_what, change) => {
    expect(await isSigned({ ...(await sign()), ...change })).toBe(false);
  });
});
