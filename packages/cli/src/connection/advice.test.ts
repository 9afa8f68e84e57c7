import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { addAdvice } from "./advice.ts";
import type { Connection } from "./contexts.ts";

it.each([
  ["expiry once the login has expired", -60_000, "Your login expired on"],
  ["a revoked node while the login is still valid", 60_000, "has been revoked"],
])("explains an unknown token by %s", (_title, inMs, advice) => {
  const tokenExpiresAt = new Date(Date.now() + inMs).toISOString();
  const connection = { urls: ["https://pi-a"], userName: "ada", tokenExpiresAt } as Connection;
  expect(addAdvice(new MeshError("UNAUTHENTICATED", "The token is not valid"), connection).message).toContain(
    advice,
  );
});
