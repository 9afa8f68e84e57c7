import { readClaims } from "@pi-controller/access";
import type { Removal } from "@pi-controller/access/contract";
import type { FeatureContext, OwnedObject, SignedRecord, SignedRecordSource } from "@pi-controller/feature";
import { refusalOf } from "@pi-controller/feature/signing";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";

export interface RemovalsComponents extends Pick<FeatureContext, "logger" | "now" | "trust"> {
  readonly sources: () => readonly SignedRecordSource[];
  readonly ownedBy: (userId: string) => Promise<readonly OwnedObject[]>;
}

interface Dependent extends OwnedObject {
  /** Why it is never taken over; null if it can be. */
  readonly obstacle: string | null;
}

/** The digest of no record, for a signature that is only inspected. */
const NO_DIGEST = "0".repeat(64);
const MAX_NAMED_FAILURES = 5;

const OTHER_LOGIN: Readonly<Record<Removal["kind"], string>> = {
  user: "You cannot take over from yourself: ask another admin",
  "api-token": "A token cannot take over from itself: use another login, or pictl logout",
  node: "A node cannot take over from itself: log in on another node to retire this one",
};

/** Finds what depends on a user, API token or node, and takes that over before the removal. */
export class Removals {
  readonly #components: RemovalsComponents;

  constructor(components: RemovalsComponents) {
    this.#components = components;
  }

  /**
   * Makes the caller the author of every dependent that is valid now. One that fails does not stop the others.
   *
   * @throws MeshError PERMISSION_DENIED if the caller's login cannot sign; FAILED_PRECONDITION if that login ends with the removal,
   *   or if a dependent of a user or token is left
   */
  async takeOver(removal: Removal, call: CallContext): Promise<void> {
    const dependents = await this.#dependents(removal, call, (signature) => isSignedBy(removal, signature));
    const wanted = dependents.filter(({ obstacle }) => obstacle === null);
    if (wanted.length === 0) return;
    if (isSignedBy(removal, await call.signIntent(NO_DIGEST, 1_000)))
      throw new MeshError("FAILED_PRECONDITION", OTHER_LOGIN[removal.kind]);
    call.beginChange?.();
    // The request's revision and idempotency key belong to the removal.
    const failures = await takeOverEach(wanted, { ...call, idempotencyKey: undefined, ifMatch: undefined });
    if (failures.length === 0) return;
    if (removal.kind !== "node") throw notTakenOver(failures);
    // Rules outlive the node that they were signed on, and a dead card must be replaceable while another node is off.
    this.#components.logger.warn({ node: removal.id, failures }, "Some records of a retired node will lapse");
  }

  async #dependents(
    { id, kind }: Removal,
    { requester }: CallContext,
    isAffected: (signature: string) => boolean,
  ): Promise<Dependent[]> {
    const { ownedBy, sources, trust } = this.#components;
    const found: Dependent[] = [];
    for (const source of sources()) {
      for (const record of await source.list()) {
        const { description, holders, isObsolete, rights, signature } = record;
        if (isObsolete || holders?.every((node) => node === id) || !isAffected(signature)) continue;
        const takeOver = (call: CallContext) => record.renew(call);
        found.push({ kind: source.kind, description, rights, takeOver, obstacle: obstacleOf(record) });
      }
    }
    if (kind === "user") {
      const obstacle = trust.view.users.get(id)?.disabled === false ? null : "already lapsed";
      found.push(...(await ownedBy(id)).map((owned) => ({ ...owned, obstacle })));
    }
    return found.filter(({ rights }) => refusalOf(requester, rights) === undefined);
  }
}

function isSignedBy({ id, kind }: Removal, signature: string): boolean {
  const claims = readClaims(signature);
  return { user: claims?.sub, "api-token": claims?.cred, node: claims?.node }[kind] === id;
}

/** A record that has lapsed may be a thief's, and one that is unverified a forgery, so both need a review. */
function obstacleOf({ problem, wasVerified }: SignedRecord): string | null {
  if (problem !== undefined) return "already lapsed";
  return wasVerified === false ? "unverified" : null;
}

/** @returns a message for each failure */
async function takeOverEach(dependents: readonly Dependent[], call: CallContext): Promise<string[]> {
  const failures: string[] = [];
  for (const dependent of dependents) {
    try {
      await dependent.takeOver(call);
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      failures.push(`${dependent.description} (${error.message})`);
    }
  }
  return failures;
}

function notTakenOver(failures: readonly string[]): MeshError {
  const more = failures.length - MAX_NAMED_FAILURES;
  const named = [...failures.slice(0, MAX_NAMED_FAILURES), ...(more > 0 ? [`and ${more} more`] : [])];
  return new MeshError(
    "FAILED_PRECONDITION",
    `Access has not been withdrawn, because these could not be taken over: ${named.join("; ")}. Everything else is yours now. Try again later, or go ahead without taking over`,
    { manual: "concepts/signatures" },
  );
}
