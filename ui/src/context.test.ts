import { accessModelOf, type PrincipalView, type Rule } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { canWithAuthority, mayWithPins } from "./context.ts";

const admin = accessModelOf([]).builtInRoles.admin.rules;

describe("canWithAuthority", () => {
  it("needs both the right and a password that unseals the authority", () => {
    const principal: PrincipalView = {
      userId: null,
      userName: "ann",
      roles: ["admin"],
      rules: [...admin],
      via: "oidc",
      idleExpiresAt: null,
      expiresAt: null,
      canUnseal: false,
    };
    const access = { verb: "approve", resource: "pending-nodes" } as const;
    expect(canWithAuthority(principal, access)).toBe(false);
    expect(canWithAuthority({ ...principal, canUnseal: true }, access)).toBe(true);
  });
});

const rules: readonly Rule[] = [{ verbs: ["list", "update"], resources: ["gpio"], namespaces: ["garden"] }];

describe("mayWithPins", () => {
  it("checks one namespace, or any namespace if none is given", () => {
    expect(mayWithPins(rules, "update", "garden")).toBe(true);
    expect(mayWithPins(rules, "update", "house")).toBe(false);
    expect(mayWithPins(rules, "update")).toBe(true);
    expect(mayWithPins(rules, "create")).toBe(false);
  });
});
