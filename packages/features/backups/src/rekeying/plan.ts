// What a replacement of the keys would carry over, end and interrupt.
import type { FeatureContext } from "@pi-controller/feature";
import { type BackupPart, type PartRestoreRequest, restorableParts } from "@pi-controller/feature/backup";
import type { NodeId } from "@pi-controller/schema";
import { fingerprintOf, type TrustView } from "@pi-controller/trust";
import type { RekeyItem, RekeyPlan } from "../contract/index.ts";
import { type MeshContent, partsOf } from "../format/mesh-content.ts";

/** The mesh as the admin has reviewed it. Whatever a thief changes later does not carry over. */
export interface Snapshot {
  readonly view: TrustView;
  readonly content: MeshContent;
  readonly plan: RekeyPlan;
}

/** Users and nodes have lists of their own, and past readings give no power. */
const UNLISTED_PARTS = ["users", "nodes", "history"];

/** The parts whose objects mean nothing without their node. They are named `NODE` or `NODE:PLACE`. */
const NODE_SETTINGS = ["backup-targets", "firewall", "power"];

/** Whether an item is a setting of a node that does not move, and so could never be restored. @param moving the nodes' names */
export function staysBehind({ kind, name }: RekeyItem, moving: readonly string[]): boolean {
  return NODE_SETTINGS.includes(kind) && !moving.some((node) => name === node || name.startsWith(`${node}:`));
}

export function itemId(kind: string, name: string): string {
  return `${kind}/${name}`;
}

function item(kind: string, name: string, detail = ""): RekeyItem {
  return { id: itemId(kind, name), kind, name, detail };
}

export function plannedNodes(
  { apiUrlsOf, nodes }: Pick<FeatureContext, "apiUrlsOf" | "nodes">,
  { content, view }: Omit<Snapshot, "plan">,
): RekeyPlan["nodes"] {
  return content.nodes.flatMap(({ id, name }) => {
    const member = view.members.get(id);
    if (member === undefined) return [];
    const isSelf = id === nodes.self;
    const identity = { id, name, fingerprint: fingerprintOf(id), admittedAt: member.issuedAt };
    return [{ ...identity, url: apiUrlsOf(id)[0] ?? null, isAlive: isSelf || nodes.isAlive(id), isSelf }];
  });
}

/** The users and custom roles. */
export function accountItems({ roles, users }: TrustView): RekeyItem[] {
  return [
    ...[...users.values()].map(({ createdAt, disabled, name, oidcSubject, roles: held }) => {
      const facts = [held.join(", ") || "no role", `created ${createdAt.slice(0, 10)}`];
      if (disabled) facts.push("disabled");
      if (oidcSubject !== null) facts.push(`OpenID subject ${oidcSubject}`);
      return item("users", name, facts.join("; "));
    }),
    ...[...roles.values()].map(({ name, rules }) =>
      item(
        "roles",
        name,
        rules.map((rule) => `${rule.verbs.join(",")} ${rule.resources.join(",")}`).join("; "),
      ),
    ),
  ];
}

export function reservationName(
  { nodes }: Pick<MeshContent, "nodes">,
  { node, resource }: { readonly node: NodeId; readonly resource: string },
): string {
  return `${nodes.find(({ id }) => id === node)?.name ?? node}:${resource}`;
}

/** The reservations, and the objects of all parts that can be restored one by one. */
export async function contentItems(
  parts: readonly BackupPart[],
  content: MeshContent,
  request: PartRestoreRequest,
): Promise<RekeyItem[]> {
  const items = content.reservations.map((each) =>
    item("reservations", reservationName(content, each), each.name ?? ""),
  );
  const saved = partsOf(content);
  for (const part of restorableParts(parts)) {
    if (saved[part.name] === undefined || UNLISTED_PARTS.includes(part.name)) continue;
    const data = part.schema.parse(saved[part.name]);
    const { names } = await part.compare(data, request);
    for (const name of new Set(names))
      items.push({
        ...item(part.name, name, part.summarize?.(data, name)),
        name: part.shownNameOf?.(name) ?? name,
      });
  }
  return items;
}

/** What the parts ask the admin to do, such as pairing tablets again. */
export function partRemarks(
  parts: readonly BackupPart[],
  content: MeshContent,
  request: PartRestoreRequest,
): string[] {
  const saved = partsOf(content);
  return parts
    .filter(({ name }) => saved[name] !== undefined)
    .flatMap((part) => part.remarks?.(part.schema.parse(saved[part.name]), request) ?? []);
}

/** The credentials that are valid now, none of which carries over. */
export function endingCredentials(view: TrustView, nowMs: number): RekeyPlan["ending"] {
  const valid = <T extends { revoked: boolean; expiresAt: string }>(all: ReadonlyMap<string, T>) =>
    [...all.values()].filter(({ expiresAt, revoked }) => !revoked && Date.parse(expiresAt) > nowMs);
  const made = (user: string, createdAt: string) =>
    `${view.users.get(user)?.name ?? user}; created ${createdAt.slice(0, 10)}`;
  return [
    ...valid(view.apiTokens).map(({ createdAt, name, user }) => ({
      kind: "API token",
      name,
      detail: made(user, createdAt),
    })),
    ...valid(view.joinTokens)
      .filter(({ id, uses }) => view.usesOf(id) < uses)
      .map(({ createdAt, createdBy, id, label }) => ({
        kind: "join token",
        name: label || id,
        detail: made(createdBy, createdAt),
      })),
    ...valid(view.clientCertificates).map(({ createdAt, name, user }) => ({
      kind: "client certificate",
      name,
      detail: made(user, createdAt),
    })),
    ...[...view.oidcProviders.values()]
      .filter(({ revoked }) => !revoked)
      .map(({ clientId, issuer }) => ({ kind: "OpenID provider", name: issuer, detail: clientId })),
  ];
}
