import { hash } from "node:crypto";
import { type IntentClaims, readClaims } from "@pi-controller/access";
import type { FeatureContext, SignedRecord, SignedRecordSource } from "@pi-controller/feature";
import { refusalOf } from "@pi-controller/feature/signing";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { Removal, RemovalPlan, Renewal, SignatureView } from "./contract/index.ts";
import { reviewReasons } from "./contract/texts.ts";

const NOT_FOUND = "No signed record has this id. It may have changed since it was listed";
const LAST_TIMESTAMP_MS = Date.UTC(9999, 11, 31);

export interface SignatureListComponents extends Pick<FeatureContext, "nodes" | "signatures" | "trust"> {
  readonly sources: () => readonly SignedRecordSource[];
}

interface Listed {
  readonly kind: string;
  readonly record: SignedRecord;
}

/** The signed records of all features. A caller sees only those that they have the rights to sign. */
export class SignatureList {
  readonly #components: SignatureListComponents;

  constructor(components: SignatureListComponents) {
    this.#components = components;
  }

  /** @throws MeshError NOT_FOUND if no user ever had that name, because an empty list would read as an all-clear */
  async views(
    { lapsed, user }: { readonly lapsed: boolean; readonly user?: string | undefined },
    call: CallContext,
  ): Promise<SignatureView[]> {
    if (user !== undefined && !this.#isKnownName(user))
      throw new MeshError("NOT_FOUND", `No current or removed user is named ${user}`);
    const wanted = [...(await this.#visibleTo(call))].filter(
      ([, { record }]) => !lapsed || record.problem !== undefined,
    );
    const views = await Promise.all(wanted.map(([id, listed]) => this.#viewOf(id, listed)));
    return views.filter(({ signedBy }) => user === undefined || signedBy === user);
  }

  /** @throws MeshError NOT_FOUND, because an empty plan would read as an all-clear */
  async plan(removal: Removal, call: CallContext): Promise<RemovalPlan> {
    const isAffected = affectedBy(removal, this.#components.trust.view);
    const affected = [...(await this.#visibleTo(call))].filter(([, { record }]) => {
      const claims = readClaims(record.signature);
      return record.isObsolete !== true && claims !== undefined && isAffected(claims);
    });
    const stops = removal.stolen === true;
    return {
      id: hash("sha256", affected.map(([id]) => id).join()).slice(0, 24),
      items: affected.map(([, { kind, record }]) => ({
        kind,
        description: record.description,
        stops,
        obstacle: null,
      })),
      unlisted: [],
    };
  }

  /** A record that cannot be kept does not stop the others. */
  async renew(ids: readonly string[], call: CallContext): Promise<Renewal> {
    const visible = await this.#visibleTo(call);
    const renewed: string[] = [];
    const failed: Renewal["failed"] = [];
    for (const id of new Set(ids)) {
      try {
        await find(visible, id).keep(call);
        renewed.push(id);
      } catch (error) {
        if (!(error instanceof MeshError)) throw error;
        failed.push({ id, reason: error.message });
      }
    }
    return { renewed, failed };
  }

  /** @throws MeshError NOT_FOUND; FAILED_PRECONDITION for a record that cannot be deleted; the errors of its feature */
  async remove(id: string, call: CallContext): Promise<void> {
    const { description, remove } = find(await this.#visibleTo(call), id);
    if (remove === undefined)
      throw new MeshError("FAILED_PRECONDITION", `This record cannot be deleted: ${description}`);
    await remove(call);
  }

  #isKnownName(name: string): boolean {
    const { deletedUserNames, users } = this.#components.trust.view;
    const current = [...users.values()].map((user) => user.name);
    return [...current, ...(deletedUserNames?.values() ?? [])].includes(name);
  }

  async #visibleTo({ requester }: CallContext): Promise<ReadonlyMap<string, Listed>> {
    const visible = new Map<string, Listed>();
    for (const source of this.#components.sources()) {
      for (const record of await source.list()) {
        if (record.isObsolete === true && record.problem !== undefined) continue;
        if (refusalOf(requester, record.rights) === undefined)
          visible.set(signedRecordId(source, record), { kind: source.kind, record });
      }
    }
    return visible;
  }

  async #viewOf(id: string, { kind, record }: Listed): Promise<SignatureView> {
    const { nodes, signatures, trust } = this.#components;
    const { description, digest, isInEffect, problem, remove, signature } = record;
    const { deletedUserNames, users } = trust.view;
    const claims = readClaims(signature);
    return {
      id,
      kind,
      description,
      signedBy: (claims && (users.get(claims.sub)?.name ?? deletedUserNames?.get(claims.sub))) ?? null,
      signedAt: claims
        ? new Date(Math.min(Math.max(claims.iat * 1_000, 0), LAST_TIMESTAMP_MS)).toISOString()
        : null,
      signedOn: claims ? nodes.nameOf(claims.node) : null,
      problem: problem === undefined ? null : { code: problem, reason: reviewReasons[problem] },
      inEffect: isInEffect,
      verified: record.wasVerified ?? (problem === undefined || (await signatures.wasAccepted(digest))),
      removable: remove !== undefined,
    };
  }
}

/** It covers the content, so that a member cannot swap a record between the user's review and their signature. */
export function signedRecordId(
  { kind }: SignedRecordSource,
  { digest, key, signature }: SignedRecord,
): string {
  return hash("sha256", JSON.stringify([kind, key, digest, signature])).slice(0, 24);
}

function affectedBy(
  { id, kind }: Removal,
  view: FeatureContext["trust"]["view"],
): (claims: IntentClaims) => boolean {
  const { apiTokens, clientCertificates, members, oidcProviders, revocations, users } = view;
  // A role may be new.
  if (kind === "role") return ({ sub }) => users.get(sub)?.roles.includes(id) === true;
  const [noun, ...known] = (
    {
      user: ["user", users],
      "user-change": ["user", users],
      "api-token": ["API token", apiTokens],
      "client-certificate": ["client certificate", clientCertificates],
      "oidc-provider": ["OpenID provider", oidcProviders],
      node: ["node", members, revocations],
    } as const
  )[kind];
  if (!known.some((each) => each.has(id))) throw new MeshError("NOT_FOUND", `No ${noun} has this id`);
  return ({ cred, node, provider, sub }) =>
    [sub, cred, provider, node, apiTokens.get(cred)?.node].includes(id);
}

function find(visible: ReadonlyMap<string, Listed>, id: string): SignedRecord {
  const listed = visible.get(id);
  if (listed === undefined) throw new MeshError("NOT_FOUND", NOT_FOUND);
  return listed.record;
}
