import { isDeepStrictEqual } from "node:util";
import { createUser, listRoles, listUsers, putRole, updateUser } from "@pi-controller/access/contract";
import {
  badBackup,
  type Difference,
  type MeshParts,
  type OpenedBackup,
  type PartPasswords,
} from "@pi-controller/backups";
import { updateNode } from "@pi-controller/nodes/contract";
import { getPinPolicy, listPinQuotas, setPinPolicy, setPinQuota } from "@pi-controller/pins/contract";
import type { CallContext, Procedures } from "@pi-controller/procedures";
import { fieldError, type NodeId, type NodeView } from "@pi-controller/schema";
import { verifySaved } from "@pi-controller/trust";

export interface MeshPartsComponents {
  readonly calls: Pick<Procedures, "call">;
  /** All of the mesh. */
  readonly nodes: () => readonly NodeView[];
  /** Whether a node has signed something. */
  readonly verify: (node: NodeId, bytes: Uint8Array, signature: Uint8Array) => boolean;
}

type Compared = Awaited<ReturnType<MeshParts["compare"]>>;

/**
 * Parts of the mesh as it is now, beside those of a backup. All changes are made as the user who asks would make them, by the
 * same procedures: with their rights, and in the audit log.
 */
export function meshParts({ calls, nodes, verify }: MeshPartsComponents): MeshParts {
  return {
    async compare(part, opened, passwords, context) {
      const { about, signature, signed } = opened;
      if (!verify(about.node, signed, signature)) throw badBackup("is not signed by the node that made it");
      if (part === "users") return compareUsers(opened, passwords, context);
      return part === "settings" ? compareSettings(opened, context) : compareNodes(opened, context);
    },
  };

  async function compareUsers(
    { about, content }: OpenedBackup,
    { newPassword, password }: PartPasswords,
    context: CallContext,
  ): Promise<Compared> {
    const { view } = verifySaved(content.statements, about.mesh.id, about.node);
    const { items: users } = await calls.call(listUsers, {}, context);
    const own = () => password ?? missing("password", "enter your own password");
    const differences = await compareRoles([...view.roles.values()], own, context);
    const saved = [...view.users.values()].filter(({ deleted }) => !deleted);
    for (const { disabled, displayName, name, oidcSubject, roles } of saved) {
      const present = users.find((user) => user.name === name);
      const wanted = { roles: [...roles], disabled, displayName: displayName ?? null, oidcSubject };
      if (present === undefined) {
        const first = () => newPassword ?? missing("newPassword", `choose a password for ${name}`);
        const apply = async () => {
          const { displayName: shown, disabled: _, ...rest } = wanted;
          const user = { ...rest, name, ...(shown === null ? {} : { displayName: shown }) };
          const { id } = await calls.call(
            createUser,
            { ...user, newPassword: first(), password: own() },
            context,
          );
          if (disabled) await calls.call(updateUser, { id, disabled, password: own() }, context);
        };
        const change = `Add the user again, with a new password and ${listOf("the role", roles)}`;
        const demandInput = () => void [own(), first()];
        differences.push({ name, change, problem: null, apply, demandInput });
        continue;
      }
      const { id } = present;
      const is = {
        roles: present.roles,
        disabled: present.disabled,
        displayName: present.displayName ?? null,
        oidcSubject: present.oidcSubject,
      };
      const change = changeOf(is, wanted);
      if (change === undefined) continue;
      const apply = () => calls.call(updateUser, { id, ...wanted, password: own() }, context);
      differences.push({ name, change, problem: null, apply, demandInput: own });
    }
    return { names: [...saved, ...view.roles.values()].map(({ name }) => name), differences };
  }

  async function compareRoles(
    saved: readonly {
      readonly name: string;
      readonly description: string;
      readonly rules: readonly object[];
      readonly deleted: boolean;
    }[],
    password: () => string,
    context: CallContext,
  ): Promise<Difference[]> {
    const { items } = await calls.call(listRoles, {}, context);
    return saved.flatMap(({ deleted, description, name, rules }) => {
      const present = items.find((role) => role.name === name);
      if (deleted || (present !== undefined && isDeepStrictEqual(present.rules, rules))) return [];
      const role = { name, description, rules: rules as (typeof items)[number]["rules"] };
      const apply = () => calls.call(putRole, { ...role, password: password() }, context);
      const change = present === undefined ? "Add the role again" : "Give the role the rights that it had";
      return [{ name, change, problem: null, apply, demandInput: password }];
    });
  }

  async function compareSettings({ content }: OpenedBackup, context: CallContext): Promise<Compared> {
    const { items } = await calls.call(listPinQuotas, {}, context);
    const differences = content.quotas.flatMap((quota): Difference[] => {
      const { used: _, ...present } = items.find(({ namespace }) => namespace === quota.namespace) ?? {};
      const change = changeOf(present, quota);
      const apply = () => calls.call(setPinQuota, quota, context);
      return change === undefined
        ? []
        : [{ name: quota.namespace, change: `Quota: ${change}`, problem: null, apply }];
    });
    const change = changeOf(await calls.call(getPinPolicy, {}, context), content.policy);
    const apply = () => calls.call(setPinPolicy, content.policy, context);
    if (change !== undefined) differences.push({ name: POLICY, change, problem: null, apply });
    return { names: [...content.quotas.map(({ namespace }) => namespace), POLICY], differences };
  }

  function compareNodes({ content }: OpenedBackup, context: CallContext): Compared {
    const items = nodes();
    const differences = content.nodes.flatMap(({ displayName, id, labels, name }): Difference[] => {
      const present = items.find((node) => node.id === id);
      if (present === undefined) {
        const problem =
          "This node is not in the mesh any more: add a machine, and give it this name yourself";
        return [{ name, change: "Give the node its name and labels", problem, apply: async () => {} }];
      }
      const wanted = { name, displayName: displayName ?? null, labels };
      const is = {
        name: present.name,
        displayName: present.displayName ?? null,
        labels: { ...present.labels, ...present.labelTexts },
      };
      const change = changeOf(is, wanted);
      const apply = () => calls.call(updateNode, { id, ...wanted }, context);
      return change === undefined ? [] : [{ name, change, problem: null, apply }];
    });
    return { names: content.nodes.map(({ name }) => name), differences };
  }
}

/** What the policy for pins is called among namespaces, none of which can be called so. */
const POLICY = "(policy)";

/** @returns as `roles: admin, was monitor`; undefined when all is as it was */
function changeOf(present: object, wanted: object): string | undefined {
  const before = new Map(Object.entries(present));
  const changes = Object.entries(wanted)
    .filter(([field, value]) => !isDeepStrictEqual(before.get(field) ?? null, value ?? null))
    .map(([field, value]) => `${field}: ${textOf(value)}, now ${textOf(before.get(field))}`);
  return changes.length === 0 ? undefined : changes.join("; ");
}

function textOf(value: unknown): string {
  if (value === null || value === undefined || value === "") return "none";
  if (Array.isArray(value)) return value.join(", ") || "none";
  if (typeof value !== "object") return typeof value === "string" ? value : JSON.stringify(value);
  return (
    Object.entries(value)
      .map(([key, each]) => `${key}=${String(each)}`)
      .join(" ") || "none"
  );
}

function listOf(what: string, names: readonly string[]): string {
  if (names.length === 0) return "no role";
  return `${what}${names.length === 1 ? "" : "s"} ${names.join(", ")}`;
}

function missing(field: string, message: string): never {
  throw fieldError(`Cannot restore users: ${field}`, field, message);
}
