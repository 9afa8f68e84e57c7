import type { Right } from "@pi-controller/procedures";

/**
 * Who may use a route: anybody (it is on the list of public ones), anybody who is logged in (it concerns only
 * themselves), or those who have a right.
 */
export type RouteAccess = "public" | "authenticated" | Right;

/**
 * As people and the inventory read it: `public`, `authenticated`, `delete nodes`, `update gpio in its namespace` or
 * `delete gpio in its namespace, with force=true revoke gpio in its namespace`.
 */
export function accessText(access: RouteAccess, withForce?: Right): string {
  const forced = withForce === undefined ? "" : `, with force=true ${accessText(withForce)}`;
  if (typeof access === "string") return `${access}${forced}`;
  const place = access.namespace === undefined ? "" : " in its namespace";
  return `${rightText(access)}${place}${forced}`;
}

/** As the audit log names what was done: `delete nodes`. */
export function rightText({ verb, resource }: Right): string {
  return `${verb} ${resource}`;
}
