import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { forwardedError } from "./mesh-nodes.ts";

it("passes on why a node has rejected a login, and points to that node's clock", () => {
  const refusal = new MeshError("UNAUTHENTICATED", "The token is not valid: it has expired");
  expect(forwardedError(refusal, "shed")).toMatchObject({
    code: "PERMISSION_DENIED",
    message: expect.stringMatching(/it has expired.*the clock of shed/),
  });
});
