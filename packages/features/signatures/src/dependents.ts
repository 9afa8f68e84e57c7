import { readClaims } from "@pi-controller/access";
import type { Removal } from "@pi-controller/access/contract";
import type {
  Author,
  FeatureContext,
  OwnedObject,
  SignedRecord,
  SignedRecordSource,
} from "@pi-controller/feature";
import { refusalOf } from "@pi-controller/feature/signing";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { Dependent } from "./contract/index.ts";
import { signedRecordId } from "./signature-list.ts";

export interface DependentsComponents extends Pick<FeatureContext, "now" | "trust"> {
  readonly nodes: Pick<FeatureContext["nodes"], "self">;
  readonly sources: () => readonly SignedRecordSource[];
  readonly ownedBy: (userId: string) => Promise<readonly OwnedObject[]>;
}

/** A signed record or an owned object. */
export interface Holding extends Readonly<Dependent>, OwnedObject {
  /** Changes with its content. */
  readonly id: string;
}

type View = FeatureContext["trust"]["view"];

/**
 * Finds the records and objects that depend on a user, API token or node, and that the caller has the rights to take over.
 * A feature that fails does not hide those of the others.
 *
 * @returns in `unlisted` a message for each such failure
 */
export async function holdingsOf(
  components: DependentsComponents,
  removal: Removal,
  { requester }: Pick<CallContext, "requester">,
): Promise<{ readonly holdings: Holding[]; readonly unlisted: string[] }> {
  const found: Holding[] = [];
  const unlisted: string[] = [];
  const note = (error: unknown): never[] => {
    if (!(error instanceof MeshError)) throw error;
    unlisted.push(error.message);
    return [];
  };
  for (const source of components.sources()) {
    for (const record of await source.list().catch(note))
      found.push(...(holdingOf(components, removal, source, record) ?? []));
  }
  for (const owned of removal.kind === "user" ? await components.ownedBy(removal.id).catch(note) : [])
    found.push({ ...owned, id: `${owned.kind} ${owned.description}`, stops: true, obstacle: null });
  return { holdings: found.filter(({ rights }) => refusalOf(requester, rights) === undefined), unlisted };
}

function holdingOf(
  { nodes, trust }: DependentsComponents,
  removal: Removal,
  source: SignedRecordSource,
  record: SignedRecord,
): [Holding] | undefined {
  const { description, holders, isInEffect, isObsolete, rights, stopsWith = [] } = record;
  if (isObsolete || holders?.every((node) => node === removal.id)) return undefined;
  const lost = lostAuthors(removal, record, trust.view);
  if (lost.length === 0) return undefined;
  return [
    {
      id: signedRecordId(source, record),
      kind: source.kind,
      description,
      rights,
      stops: !isInEffect || lost.some((author) => stopsWith.includes(author)),
      obstacle: removal.id === nodes.self ? "you are logged in on that node" : obstacleOf(record),
      takeOver: (call) => record.renew(call),
    },
  ];
}

/** The authors that a signature loses with the removal. */
export function lostAuthors(
  { id, kind, retired }: Removal,
  { isBoundToNode, signature }: Pick<SignedRecord, "isBoundToNode" | "signature">,
  view: View,
): Author[] {
  const claims = readClaims(signature);
  if (claims === undefined) return [];
  if (kind !== "node") return (kind === "user" ? claims.sub : claims.cred) === id ? [kind] : [];
  const token = view.apiTokens.get(claims.cred);
  const lost: Author[] = [];
  if (claims.node === id && (token === undefined || isBoundToNode)) lost.push("node");
  if (token?.node === id && !retired) lost.push("api-token");
  return lost;
}

/** A record that has lapsed may be a thief's, and one that is unverified a forgery, so both need a review. */
function obstacleOf({ problem, wasVerified }: SignedRecord): string | null {
  if (problem !== undefined) return "its signature has already lapsed";
  return wasVerified === false ? "this node has never verified it" : null;
}

/** The valid API tokens that end with a user or a stolen node, as far as the caller may see them. */
export function endingTokens(
  { now, trust }: DependentsComponents,
  { id, kind, retired }: Removal,
  { requester }: Pick<CallContext, "requester">,
): Dependent[] {
  const { apiTokens, users } = trust.view;
  const seesAll = requester.refusal({ verb: "list", resource: "api-tokens" }) === undefined;
  return [...apiTokens.values()]
    .filter(({ node, user }) => (kind === "user" ? user === id : node === id && !retired))
    .filter(({ expiresAt, revoked }) => !revoked && now() < Date.parse(expiresAt))
    .filter(({ user }) => seesAll || user === requester.userId)
    .map(({ name, user }) => ({
      kind: "api-token",
      description: `API token ${name} of ${users.get(user)?.name ?? user}`,
      stops: true,
      obstacle: "its program needs a new token",
    }));
}
