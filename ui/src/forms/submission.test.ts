import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { generalText, lockoutMs, problemsOf, sentence } from "./submission.tsx";

describe("generalText", () => {
  const fields = [{ field: "code", message: "wrong" }];

  it("is null when every error is shown at its field", () => {
    const error = new MeshError("INVALID_ARGUMENT", "Invalid approval: code: wrong", { fields });
    expect(generalText(error, ["code", "password"])).toBeNull();
    expect(generalText(error, ["password"])).toBe("Invalid approval: code: wrong");
    expect(generalText(null, [])).toBeNull();
  });

  it("counts nested errors as shown with their parent field", () => {
    const below = [{ field: "rules[0].verbs", message: "must not be empty" }];
    const error = new MeshError("INVALID_ARGUMENT", "Invalid role", { fields: below });
    expect(generalText(error, ["rules"])).toBeNull();
    expect(generalText(error, ["rule"])).toBe("Invalid role");
  });

  it("explains that the user lacks a right", () => {
    expect(generalText(new MeshError("PERMISSION_DENIED", "Needs revoke nodes"), ["password"])).toBe(
      "You don’t have the right to do this. Needs revoke nodes",
    );
  });
});

describe("problemsOf", () => {
  it("attributes a wrong password to its field, even if the peer names none", () => {
    const error = new MeshError("UNAUTHENTICATED", "The password is wrong");
    expect(problemsOf(error)).toEqual([{ field: "password", message: "The password is wrong" }]);
    expect(generalText(error, ["password"])).toBeNull();
  });
});

describe("sentence", () => {
  it("capitalizes the first letter", () => {
    expect(sentence({ field: "ttlMs", message: "must be at least 500" })).toBe("Must be at least 500");
    expect(sentence(undefined)).toBeUndefined();
  });
});

describe("lockoutMs", () => {
  it("is the delay that the peer asks for", () => {
    expect(lockoutMs(new MeshError("RESOURCE_EXHAUSTED", "Locked", { retryAfterMs: 30_000 }))).toBe(30_000);
    expect(lockoutMs(new MeshError("RESOURCE_EXHAUSTED", "Busy"))).toBeNull();
    expect(lockoutMs(new MeshError("UNAVAILABLE", "Gone", { retryAfterMs: 1 }))).toBeNull();
  });
});
