import { authorize, effectiveRules } from "@pi-controller/access";
import type { Requester } from "@pi-controller/procedures";
import { type Access, isBuiltInRole } from "@pi-controller/schema";
import type { MqttPorts } from "../ports.ts";

type Roles = Parameters<typeof effectiveRules>[1];

export function hasRole({ roles }: Roles, role: string): boolean {
  return isBuiltInRole(role) || roles.has(role);
}

/** The user who sets up the connection needs these too. Otherwise they could give it rights that they lack, and use them through the broker. */
export function rightsOnAllDevices({
  operating,
  seeing,
}: Pick<MqttPorts, "operating" | "seeing">): readonly Access[] {
  return [seeing(""), operating("")].map(({ resource, verb }) => ({ verb, resource }));
}

/** The connection as a caller. It has the role's rights at the moment of each check, and none if the role was deleted. */
export function roleRequester(trust: { readonly view: Roles }, role: string): Requester {
  // No user can have this name.
  const userName = `mqtt:${role}`;
  return {
    userName,
    userId: null,
    refusal: (access) => authorize({ userName, rules: effectiveRules([role], trust.view, null) }, access),
  };
}
