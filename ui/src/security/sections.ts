import { type PrincipalView, type Resource, rulesAllow } from "@pi-controller/schema";
import { type SecuritySection, securitySections } from "./paths.ts";

/** Where everybody sees at least what is their own, or what is public. */
const openToAllUsers: readonly SecuritySection[] = [
  "overview",
  "sessions",
  "api-tokens",
  "certificates",
  "client-certificates",
];

/** The parts of the security area that a user may see. */
export function shownSections(principal: PrincipalView): readonly SecuritySection[] {
  return securitySections.filter(
    (section) =>
      openToAllUsers.includes(section) ||
      rulesAllow(principal.rules, { verb: "list", resource: section as Resource }),
  );
}
