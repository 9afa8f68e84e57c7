import { hash } from "node:crypto";
import type { Removal, Takeover } from "@pi-controller/access/contract";
import type { FeatureContext } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { RemovalPlan } from "./contract/index.ts";
import {
  type DependentsComponents,
  endingTokens,
  type Holding,
  holdingsOf,
  lostAuthors,
} from "./dependents.ts";

export interface RemovalsComponents extends DependentsComponents, Pick<FeatureContext, "logger"> {}

/** The digest of no record, for a signature that is only inspected. */
const NO_DIGEST = "0".repeat(64);
const MAX_NAMED_FAILURES = 5;

/** Shows what depends on a user, API token or node, and takes that over before the removal. */
export class Removals {
  readonly #components: RemovalsComponents;

  constructor(components: RemovalsComponents) {
    this.#components = components;
  }

  /** @throws MeshError NOT_FOUND, because an empty plan would read as an all-clear */
  async plan(removal: Removal, call: CallContext): Promise<RemovalPlan> {
    this.#requireKnown(removal);
    const { holdings, unlisted } = await holdingsOf(this.#components, removal, call);
    const items = holdings.map(({ description, kind, obstacle, stops }) => ({
      kind,
      description,
      stops,
      obstacle,
    }));
    return {
      id: planIdOf(holdings),
      items: [...items, ...endingTokens(this.#components, removal, call)],
      unlisted,
    };
  }

  /**
   * Makes the caller the author of every dependent that has no obstacle. One that fails does not stop the others. For a node,
   * failures are only logged: a dead card must be replaceable while another node is off, and the records are then listed as lapsed.
   *
   * @throws MeshError FAILED_PRECONDITION if the removal must not follow
   */
  async takeOver(removal: Removal & Takeover, call: CallContext): Promise<void> {
    const { holdings, unlisted } = await holdingsOf(this.#components, removal, call);
    // The user or node that is being removed could otherwise slip in a job, and have it signed unseen.
    if (removal.planId !== undefined && removal.planId !== planIdOf(holdings)) throw planHasChanged(removal);
    const wanted = holdings.filter(({ obstacle }) => obstacle === null);
    if (wanted.length > 0 && removal.kind !== "node") await this.#requireOtherLogin(removal, call);
    call.beginChange?.();
    // The request's revision, idempotency key and audit record belong to the removal.
    const inner = { ...call, idempotencyKey: undefined, ifMatch: undefined, tell: () => {} };
    const failures = [...unlisted, ...(await takeOverEach(wanted, inner))];
    if (failures.length === 0) return;
    if (removal.kind !== "node") throw notTakenOver(failures);
    this.#components.logger.warn({ node: removal.id, failures }, "Some records of a retired node will lapse");
  }

  #requireKnown({ id, kind }: Removal): void {
    const { apiTokens, members, revocations, users } = this.#components.trust.view;
    const known = { user: [users], "api-token": [apiTokens], node: [members, revocations] }[kind];
    if (!known.some((each) => each.has(id)))
      throw new MeshError("NOT_FOUND", `No ${kind === "api-token" ? "API token" : kind} has this id`);
  }

  async #requireOtherLogin(removal: Removal, call: CallContext): Promise<void> {
    const signature = await call.signIntent(NO_DIGEST, 1_000).catch((error: unknown) => {
      if (!(error instanceof MeshError)) throw error;
      throw stillHasAccess(`your login cannot sign (${error.message})`, "Use another login");
    });
    if (lostAuthors(removal, { signature }, this.#components.trust.view).length === 0) return;
    throw removal.kind === "user"
      ? stillHasAccess("you cannot take over from yourself", "Ask another admin")
      : stillHasAccess("a token cannot take over from itself", "Use another login, or pictl logout");
  }
}

function planIdOf(holdings: readonly Holding[]): string {
  const ids = holdings.filter(({ obstacle }) => obstacle === null).map(({ id }) => id);
  return hash("sha256", JSON.stringify(ids.sort())).slice(0, 24);
}

/** @returns a message for each failure */
async function takeOverEach(holdings: readonly Holding[], call: CallContext): Promise<string[]> {
  const failures: string[] = [];
  for (const holding of holdings) {
    try {
      await holding.takeOver(call);
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      failures.push(`${holding.description} (${error.message})`);
    }
  }
  return failures;
}

function planHasChanged({ kind }: Removal): MeshError {
  const reason = "what depends on it has changed since you saw the plan";
  if (kind !== "node") return stillHasAccess(reason, "Review the new plan");
  // A node that is removed without a takeover counts as stolen, so that is no remedy.
  const message = `The node has not been retired, because ${reason}. Review the new plan`;
  return new MeshError("FAILED_PRECONDITION", message, { manual: "concepts/signatures" });
}

function notTakenOver(failures: readonly string[]): MeshError {
  const more = failures.length - MAX_NAMED_FAILURES;
  const named = [...failures.slice(0, MAX_NAMED_FAILURES), ...(more > 0 ? [`and ${more} more`] : [])];
  return stillHasAccess(
    `these could not be taken over: ${named.join("; ")}`,
    "Everything else is yours now. Try again later",
  );
}

function stillHasAccess(reason: string, remedy: string): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    `Access has not been withdrawn, because ${reason}. ${remedy}, or go ahead without taking over`,
    { manual: "concepts/signatures" },
  );
}
