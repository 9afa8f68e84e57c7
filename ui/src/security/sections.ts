import { type PrincipalView, rulesAllow } from "@pi-controller/schema";
import { type SecuritySection, securitySections } from "./paths.ts";

/** These tabs show every user their own or public data, or what they may sign. */
const openToAllUsers: readonly SecuritySection[] = [
  "overview",
  "sessions",
  "api-tokens",
  "certificates",
  "client-certificates",
  "signatures",
];

/** The tabs of the Security page that a user may see. */
export function shownSections(principal: PrincipalView): readonly SecuritySection[] {
  return securitySections.filter(
    (section) =>
      openToAllUsers.includes(section) || rulesAllow(principal.rules, { verb: "list", resource: section }),
  );
}
