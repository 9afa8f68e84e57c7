import { newPasswordSchema } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { newPasswordProblem, passwordAdvice } from "./new-password.tsx";

describe("newPasswordProblem", () => {
  it.each([
    ["tulip bridge seven", "tulip bridge seven", null],
    ["tulip bridge seven", "tulip bridge", "different"],
    ["short", "short", "short"],
  ])("%j and %j: %s", (password, repeated, problem) => {
    expect(newPasswordProblem({ password, repeated })).toBe(problem);
  });
});

describe("passwordAdvice", () => {
  it.each(["", "short", "elevenchars", "twelve chars", "correct horse battery staple"])(
    "rates %j as too short exactly when the peer rejects it",
    (password) => {
      expect(passwordAdvice(password).level !== "short").toBe(newPasswordSchema.safeParse(password).success);
    },
  );

  it.each([
    ["raspberry123", "weak"],
    ["abcdefghijklm", "weak"],
    ["aaaaaaaaaaaaaaaaaaaaaaaa", "weak"],
    ["ann-and-home", "weak"],
    ["tulip bridge", "fair"],
    ["tulip bridge seven ocean", "good"],
    ["raspberry tulip bridge seven", "good"],
  ])("rates %j as %s", (password, level) => {
    expect(passwordAdvice(password, ["home", "ann"]).level).toBe(level);
  });
});
