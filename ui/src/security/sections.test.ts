import { manifests } from "@pi-controller/catalog/manifests";
import { accessModelOf, type PrincipalView, type Rule } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { securitySections } from "./paths.ts";
import { shownSections } from "./sections.ts";

const { builtInRoles, resources } = accessModelOf(Object.values(manifests));

const principalOf = (rules: readonly unknown[]): PrincipalView => ({
  userId: "u1",
  userName: "ann",
  roles: [],
  rules: rules as Rule[],
  via: "session",
  idleExpiresAt: null,
  expiresAt: null,
  canUnseal: false,
});

describe("shownSections", () => {
  it("shows an admin everything", () => {
    expect(shownSections(principalOf(builtInRoles.admin.rules))).toEqual(securitySections);
  });

  it("shows a monitor only their own and the public sections", () => {
    expect(shownSections(principalOf(builtInRoles.monitor.rules))).toEqual([
      "overview",
      "sessions",
      "api-tokens",
      "certificates",
      "client-certificates",
      "signatures",
    ]);
  });

  it("names its restricted sections after resources, so that rules can apply to each", () => {
    const known: readonly string[] = [...resources, "overview", "signatures"];
    expect(securitySections.filter((section) => !known.includes(section))).toEqual([]);
  });
});
