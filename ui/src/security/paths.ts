/** The tabs of the Security page, in order. */
export const securitySections = [
  "overview",
  "join-tokens",
  "users",
  "roles",
  "sessions",
  "api-tokens",
  "certificates",
  "client-certificates",
  "signatures",
  "audit",
] as const;
export type SecuritySection = (typeof securitySections)[number];

export function securityPath(section: SecuritySection): string {
  return section === "overview" ? "security" : `security/${section}`;
}
