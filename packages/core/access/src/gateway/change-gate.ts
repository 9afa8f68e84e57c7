import type { ChangeKind } from "@pi-controller/procedures";
import { type Clock, RecentMap } from "@pi-controller/runtime";
import { type ErrorDetails, MeshError, RECENT_CODE_FIELD, type Rule } from "@pi-controller/schema";
import type { TrustView } from "@pi-controller/trust";
import type { Principal } from "../caller.ts";
import { factorOf, isRequiredOf } from "../second-factor/state.ts";
import type { Endpoint } from "./endpoint.ts";

/** How long a code allows sensitive changes. */
export const RECENT_CODE_MS = 10 * 60_000;
const MAX_RECENT_CODES = 1_024;

/** The facts about a credential and its user on which the gate decides. */
export interface GateFacts {
  /** An API token or client certificate, or a JWT that was made from one. Nobody may be there to enter a code. */
  readonly isProgram: boolean;
  readonly hasScope: boolean;
  readonly hasFactor: boolean;
  readonly isFactorRequired: boolean;
}

export interface ChangeGateComponents {
  readonly clock: Pick<Clock, "monotonic" | "now">;
  readonly factsOf: (principal: Principal) => GateFacts;
}

type GatedEndpoint = Pick<
  Endpoint,
  "changes" | "changesWithPassword" | "isOpenBeforeSecondFactor" | "right" | "takesCode"
>;

/**
 * The one policy for sensitive changes. It applies in addition to the caller's rights; the table is in `docs/concepts/rights.md`.
 * Recent codes are kept in memory, so a restart or another node asks again.
 */
export class ChangeGate {
  readonly #components: ChangeGateComponents;
  readonly #codes = new RecentMap<string, { readonly monotonicMs: number; readonly wallMs: number }>(
    MAX_RECENT_CODES,
  );

  constructor(components: ChangeGateComponents) {
    this.#components = components;
  }

  /** Notes that the holder of this session or token has just passed a second factor. */
  noteCode(principal: Principal): void {
    const { clock } = this.#components;
    this.#codes.set(keyOf(principal), { monotonicMs: clock.monotonic(), wallMs: clock.now() });
  }

  /**
   * @param input unchecked, and possibly still without the request's body
   * @throws MeshError PERMISSION_DENIED, naming `RECENT_CODE_FIELD` if a code would let the request pass
   */
  check(principal: Principal, endpoint: GatedEndpoint, input: unknown): void {
    const { right, takesCode } = endpoint;
    const changes = changeKindOf(endpoint, input);
    if (changes === "state") return;
    if (principal.via === "job")
      throw refusal(
        `A job cannot change ${changes}, whatever its role: it can only read, operate and report`,
      );
    const facts = this.#components.factsOf(principal);
    // A scope cannot have granted a procedure that needs no right.
    if (facts.hasScope && (changes === "credentials" || right === "authenticated"))
      throw refusal("A token with a scope cannot make this change: log in, or use a token without a scope");
    const needsCode =
      changes === "credentials" || hasPassword(input)
        ? facts.hasFactor || facts.isFactorRequired
        : facts.isFactorRequired && !facts.isProgram;
    if (!needsCode || takesCode === true || this.#hasRecentCode(principal)) return;
    if (facts.hasFactor) throw codeNeeded();
    if (endpoint.isOpenBeforeSecondFactor === true) return;
    throw refusal(
      principal.via === "oidc"
        ? "This change needs a recent second factor: log in at your provider again, or set one up in this mesh"
        : "You must set up a second factor first: log in on a node's web page, or run pictl account second-factor enable",
      { reason: "SECOND_FACTOR_NOT_SET_UP" },
    );
  }

  /** Uses both clocks: the wall clock can be set back, and the monotonic one stops while a machine sleeps. */
  #hasRecentCode(principal: Principal): boolean {
    const { clock } = this.#components;
    const at = this.#codes.get(keyOf(principal));
    return (
      at !== undefined &&
      Math.max(clock.monotonic() - at.monotonicMs, clock.now() - at.wallMs) < RECENT_CODE_MS
    );
  }
}

/** Looks up a principal's facts. A JWT has the id of the credential that it was made from, and so the same facts. */
export function gateFactsOf({ credentialId, userId }: Principal, view: TrustView): GateFacts {
  const user = userId === null ? undefined : view.users.get(userId);
  const token = view.apiTokens.get(credentialId);
  return {
    isProgram: token !== undefined || view.clientCertificates.has(credentialId),
    hasScope: token?.scope?.some(allowsEverything) === false,
    hasFactor: user !== undefined && factorOf(user.id, view) !== undefined,
    isFactorRequired: user !== undefined && isRequiredOf(user, view),
  };
}

function allowsEverything({ names, namespaces, resources, verbs }: Rule): boolean {
  return verbs.includes("*") && resources.includes("*") && names === undefined && namespaces === undefined;
}

/** The kind of change that a call with this unchecked input makes. Reads count as `state`. */
export function changeKindOf(
  { changes = "state", changesWithPassword = changes }: GatedEndpoint,
  input: unknown,
): ChangeKind {
  return hasPassword(input) ? changesWithPassword : changes;
}

function hasPassword(input: unknown): boolean {
  return typeof input === "object" && input !== null && "password" in input && input.password !== undefined;
}

function keyOf({ credentialId, userId }: Principal): string {
  return `${userId} ${credentialId}`;
}

function refusal(message: string, details: ErrorDetails = {}): MeshError {
  return new MeshError("PERMISSION_DENIED", message, {
    ...details,
    manual: "concepts/rights#sensitive-changes",
  });
}

/** Only programs that cannot ask for a code show this message. */
function codeNeeded(): MeshError {
  return new MeshError(
    "PERMISSION_DENIED",
    "This change needs a recent code of your second factor. Send one first: pictl account second-factor verify CODE",
    {
      fields: [{ field: RECENT_CODE_FIELD, message: "verify a code, and repeat the request" }],
      manual: "concepts/rights#sensitive-changes",
      reason: "SECOND_FACTOR_NEEDED",
    },
  );
}
