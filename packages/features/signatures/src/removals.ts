import { hash } from "node:crypto";
import type { Removal, Takeover } from "@pi-controller/access/contract";
import type { FeatureContext } from "@pi-controller/feature";
import { refusalOf } from "@pi-controller/feature/signing";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { RemovalPlan } from "./contract/index.ts";
import { type DependentsComponents, endingTokens, type Holding, holdingsOf } from "./dependents.ts";
import { AccessLoss } from "./loss.ts";

export type RemovalsComponents = DependentsComponents & Pick<FeatureContext, "logger">;

type Sign = CallContext["signIntent"];

/** The digest of no record, for a signature that is only inspected. */
const NO_DIGEST = "0".repeat(64);
const MAX_SHOWN_PLANS = 16;

/** Shows what depends on access that is about to end, and takes that over first. */
export class Removals {
  readonly #components: RemovalsComponents;
  /** The ids of the records that each recent plan has offered for a takeover. */
  readonly #shown = new Map<string, readonly string[]>();

  constructor(components: RemovalsComponents) {
    this.#components = components;
  }

  /** @throws MeshError NOT_FOUND, because an empty plan would read as an all-clear */
  async plan(removal: Removal, call: CallContext): Promise<RemovalPlan> {
    this.#requireKnown(removal);
    const { holdings: all, unlisted } = await holdingsOf(this.#components, removal, call);
    const holdings = all.filter((holding) => mayTakeOver(call, holding));
    const items = holdings.map(({ description, kind, obstacle, stops, isUnsigned }) => ({
      kind,
      description,
      stops,
      ...(isUnsigned && { isUnsigned }),
      obstacle,
    }));
    const offered = offeredIn(holdings);
    const id = planIdOf(offered);
    this.#shown.set(id, offered);
    for (const old of [...this.#shown.keys()].slice(0, -MAX_SHOWN_PLANS)) this.#shown.delete(old);
    return {
      id,
      items: [...items, ...endingTokens(this.#components, removal, call)],
      unlisted,
    };
  }

  /**
   * Makes the caller the author of every dependent that has no obstacle. One that fails holds up neither the others nor the
   * removal: it lapses, which is announced.
   *
   * @param signWithPassword used if the caller's login cannot sign, or ends with the removal
   * @throws MeshError FAILED_PRECONDITION if the removal must not follow
   */
  async takeOver(removal: Removal & Takeover, call: CallContext, signWithPassword: Sign): Promise<void> {
    const { holdings, unlisted } = await holdingsOf(this.#components, removal, call);
    const allowed = holdings.filter((holding) => mayTakeOver(call, holding));
    const wanted = this.#seenAmong(allowed, removal.planId).filter(({ obstacle }) => obstacle === null);
    const signIntent = await this.#signer(removal, wanted, call, signWithPassword);
    // A user who gives up their own rights locks nobody out, so that can wait until it stops nothing.
    if (signIntent === undefined && wanted.some(({ stops }) => stops))
      throw stillHasAccess("you cannot take over from yourself", "Ask another admin");
    call.beginChange?.();
    // The request's revision, idempotency key and audit record belong to the removal.
    const inner = { ...call, idempotencyKey: undefined, ifMatch: undefined, tell: () => {} };
    const failed = signIntent === undefined ? [] : await takeOverEach(wanted, { ...inner, signIntent });
    const failures = [...unlisted, ...failed];
    if (failures.length > 0)
      this.#components.logger.warn(
        { id: removal.id, failures },
        "Some records were not taken over, and will lapse",
      );
  }

  /**
   * Leaves out the records that are newer than the plan. Whoever is being removed could otherwise slip in a job, and have it signed unseen.
   *
   * @throws MeshError FAILED_PRECONDITION if one of them would stop, because it may be a frost guard that was just edited
   */
  #seenAmong(holdings: readonly Holding[], planId: string | undefined): readonly Holding[] {
    const offered = offeredIn(holdings);
    if (planId === undefined || planId === planIdOf(offered)) return holdings;
    const seen = new Set(this.#shown.get(planId));
    const unseen = new Set(offered.filter((id) => !seen.has(id)));
    if (holdings.some(({ id, stops }) => stops && unseen.has(id))) throw planHasChanged();
    return holdings.filter(({ id }) => !unseen.has(id));
  }

  #requireKnown({ id, kind }: Removal): void {
    const { view } = this.#components.trust;
    // A role may be new.
    if (kind === "role") return;
    const [noun, ...known] = (
      {
        user: ["user", view.users],
        "user-change": ["user", view.users],
        "api-token": ["API token", view.apiTokens],
        "client-certificate": ["client certificate", view.clientCertificates],
        "oidc-provider": ["OpenID provider", view.oidcProviders],
        node: ["node", view.members, view.revocations],
      } as const
    )[kind];
    if (!known.some((each) => each.has(id))) throw new MeshError("NOT_FOUND", `No ${noun} has this id`);
  }

  /** @returns a way to sign that outlasts the removal; undefined if there is nothing to sign, or the caller loses the rights too */
  async #signer(
    removal: Removal,
    wanted: readonly Holding[],
    call: CallContext,
    signWithPassword: Sign,
  ): Promise<Sign | undefined> {
    if (wanted.length === 0) return undefined;
    const loss = new AccessLoss(removal, this.#components.trust.view);
    for (const sign of [call.signIntent.bind(call), signWithPassword]) {
      const signature = await sign(NO_DIGEST, 1_000).catch((error: unknown) => {
        if (!(error instanceof MeshError)) throw error;
      });
      if (signature === undefined) continue;
      if (wanted.every(({ rights, role }) => loss.authorsOf({ rights, role, signature }).length === 0))
        return sign;
    }
    return undefined;
  }
}

function mayTakeOver({ requester }: CallContext, { rights }: Holding): boolean {
  return refusalOf(requester, rights) === undefined;
}

/** Objects without a signature run nobody's commands, so they need no review. */
function offeredIn(holdings: readonly Holding[]): string[] {
  return holdings.filter(({ obstacle, isUnsigned }) => obstacle === null && !isUnsigned).map(({ id }) => id);
}

function planIdOf(offered: readonly string[]): string {
  return hash("sha256", JSON.stringify(offered.toSorted())).slice(0, 24);
}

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

function planHasChanged(): MeshError {
  return stillHasAccess("what depends on it has changed since you saw the plan", "Review the new plan");
}

function stillHasAccess(reason: string, remedy: string): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    `Access has not been withdrawn, because ${reason}. ${remedy}, or say that it was stolen (--stolen), which takes nothing over`,
    { manual: "concepts/signatures" },
  );
}
