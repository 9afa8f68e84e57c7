import type { Removal } from "@pi-controller/access/contract";
import type { FeatureContext, OwnedObject, SignedRecord, SignedRecordSource } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { Dependent } from "./contract/index.ts";
import { AccessLoss } from "./loss.ts";
import { signedRecordId } from "./signature-list.ts";

export interface DependentsComponents extends Pick<FeatureContext, "now" | "trust"> {
  readonly nodes: Pick<FeatureContext["nodes"], "self">;
  readonly sources: () => readonly SignedRecordSource[];
  readonly ownedBy: (userId: string, call: CallContext) => Promise<readonly OwnedObject[]>;
}

/** A signed record or an owned object. */
export interface Holding
  extends Readonly<Dependent>,
    Pick<OwnedObject, "rights" | "takeOver">,
    Pick<SignedRecord, "role"> {
  /** Changes with its content. */
  readonly id: string;
}

/**
 * Finds the records and objects that depend on the access that ends. A feature that fails does not hide those of the others.
 *
 * @returns in `unlisted` a message for each such failure
 */
export async function holdingsOf(
  components: DependentsComponents,
  removal: Removal,
  call: CallContext,
): Promise<{ readonly holdings: Holding[]; readonly unlisted: string[] }> {
  const loss = new AccessLoss(removal, components.trust.view);
  const holdings: Holding[] = [];
  const unlisted: string[] = [];
  const note = (error: unknown): never[] => {
    if (!(error instanceof MeshError)) throw error;
    unlisted.push(error.message);
    return [];
  };
  for (const source of loss.isEmpty ? [] : components.sources()) {
    for (const record of await source.list().catch(note))
      holdings.push(...(holdingOf(components, loss, source, record) ?? []));
  }
  for (const owner of loss.owners) {
    for (const owned of await components.ownedBy(owner.id, call).catch(note))
      holdings.push(...(ownedHoldingOf(components, loss, owner, owned) ?? []));
  }
  return { holdings, unlisted };
}

function ownedHoldingOf(
  { trust }: DependentsComponents,
  loss: AccessLoss,
  owner: AccessLoss["owners"][number],
  owned: OwnedObject,
): [Holding] | undefined {
  const { kind, stolen = false } = loss.removal;
  const holding = { ...owned, id: `${owned.kind} ${owned.description}`, isUnsigned: true } as const;
  if (loss.revokes(owned.credentialId))
    return [{ ...holding, stops: stolen, obstacle: "it stays with its user" }];
  if (!loss.takesRights(owner.id, owned)) return undefined;
  // The user may have been disabled after a theft.
  const hasLapsed = owner.disabled && trust.view.formerUsers?.get(owner.id) !== "retired";
  const stops =
    kind === "user" ? stolen || (hasLapsed && owned.needsUser !== undefined) : owned.needsUser === "rights";
  return [
    { ...holding, stops, obstacle: hasLapsed ? "its user is already disabled" : (owned.obstacle ?? null) },
  ];
}

function holdingOf(
  { nodes }: DependentsComponents,
  loss: AccessLoss,
  source: SignedRecordSource,
  record: SignedRecord,
): [Holding] | undefined {
  const { description, holders, isInEffect, isObsolete, rights, role, stopsWith = [] } = record;
  const { id, kind, stolen } = loss.removal;
  // What was signed on a retired node stays valid, even if it is not taken over.
  const isRetired = kind === "node" && stolen !== true;
  if (isRetired && id === nodes.self) return undefined;
  if (isObsolete || holders?.every((node) => node === id)) return undefined;
  const lost = loss.authorsOf(record);
  if (lost.length === 0) return undefined;
  const isStopped = kind === "user" && stolen === true && record.stopsWithTheft === true;
  return [
    {
      id: signedRecordId(source, record),
      kind: source.kind,
      description,
      rights,
      role,
      stops: !isInEffect || isStopped || (!isRetired && lost.some((author) => stopsWith.includes(author))),
      obstacle: obstacleOf(record, loss),
      takeOver: (call) => record.renew(call),
    },
  ];
}

function obstacleOf(record: SignedRecord, loss: AccessLoss): string | null {
  // A record that has lapsed may be a thief's, and one that is unverified a forgery, so both need a review.
  if (record.problem !== undefined) return "its signature has already lapsed";
  if (record.wasVerified === false) return "this node has never verified it";
  // Otherwise anybody could leave behind a job that runs their commands as an admin.
  return loss.exceedsSigner(record)
    ? "in your name, its role would give it more rights than it has now"
    : null;
}

/** The valid API tokens that end along with the access, as far as the caller may see them. */
export function endingTokens(
  { now, trust }: DependentsComponents,
  { ends = [], id, keeps, kind, stolen }: Removal,
  { requester }: Pick<CallContext, "requester">,
): Dependent[] {
  const { apiTokens, users } = trust.view;
  const endsUsers = kind === "user" || (kind === "user-change" && ends.includes("api-token"));
  const seesAll = requester.refusal({ verb: "list", resource: "api-tokens" }) === undefined;
  return [...apiTokens.values()]
    .filter(({ node, user }) => (endsUsers ? user === id : node === id && stolen === true))
    .filter((token) => keeps === undefined || token.id !== keeps)
    .filter(({ expiresAt, revoked }) => !revoked && now() < Date.parse(expiresAt))
    .filter(({ user }) => seesAll || user === requester.userId)
    .map(({ name, user }) => ({
      kind: "api-token",
      description: `API token ${name} of ${users.get(user)?.name ?? user}`,
      stops: true,
      obstacle: "its program needs a new token",
    }));
}
