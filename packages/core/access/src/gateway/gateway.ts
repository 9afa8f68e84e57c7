import {
  type CallContext,
  demandRight,
  isUntimedCall,
  type ProcedureDefinition,
  type Procedures,
  pathFields,
  type Requester,
} from "@pi-controller/procedures";
import { type Clock, Pacer, RateLimiter, type Service } from "@pi-controller/runtime";
import {
  type Access,
  type ErrorCode,
  MeshError,
  type Resource,
  rateRefusal,
  requireNoWait,
} from "@pi-controller/schema";
import type { RequestOrigin } from "@pi-controller/trust";
import type * as z from "zod";
import { needsLogin } from "../authentication/principal.ts";
import type { PresentedCredentials, Principal } from "../caller.ts";
import { LocalRequester } from "../procedures.ts";
import { sessionExpired } from "../sessions/session.ts";
import type { SecurityUseCases } from "../use-cases.ts";
import { type AuditedRequest, AuditTrail } from "./audit-trail.ts";
import { describeCredentialChange } from "./credential-changes.ts";
import type { Endpoint } from "./endpoint.ts";
import { notLoggedIn } from "./errors.ts";

/** Port: objects that users call by a name, while rights and handlers know them by an id. */
export interface ObjectNames {
  /** These two return the text unchanged for the resources of other objects. */
  idOf(resource: Resource, name: string): string;
  nameOf(resource: Resource, id: string): string;
  /** Gives the procedures ids in place of names, and the caller names in place of ids. */
  translateCalls(procedures: Pick<Procedures, "call">): Pick<Procedures, "call">;
}

export interface GatewayComponents {
  readonly security: Pick<
    SecurityUseCases,
    "authenticator" | "authorize" | "gate" | "onCredentialsChanged"
  > & {
    readonly audit: Pick<SecurityUseCases["audit"], "record">;
    readonly evidence: Pick<SecurityUseCases["evidence"], "of">;
    readonly intents: Pick<SecurityUseCases["intents"], "sign">;
  };
  readonly procedures: Pick<Procedures, "call" | "turnsOff">;
  readonly clock: Clock;
  readonly names?: () => ObjectNames;
}

/** Limits per user, over all their addresses, credentials and edges. */
export interface GatewayLimits {
  readonly requestsPerSecondOfUser: number;
  readonly requestBurstOfUser: number;
  /** For endpoints with `isHighRate`. The burst is twice this. */
  readonly highRatePerSecondOfUser: number;
  readonly maxRateLimitedUsers: number;
}

/** Who makes a request, as far as the gateway knows. */
export interface GatewayCaller {
  readonly credentials: PresentedCredentials;
  readonly origin: RequestOrigin;
  /** Undefined for an unauthenticated caller. */
  readonly principal: Principal | undefined;
  /** The refusal of a limit, put off until the input is known. `dispatch` throws it, unless the call switches an output off. */
  readonly overLimit?: MeshError | undefined;
}

/** A caller that needs no credentials, because the peer itself set up its access. */
export interface KnownCaller extends Pick<AuditedRequest, "edge" | "origin"> {
  readonly requester: Requester;
  /** How the caller is identified, for the audit log. */
  readonly via: string;
}

export interface GatewayCallOptions
  extends Partial<
    Pick<
      CallContext,
      | "arrival"
      | "asSent"
      | "clientEpoch"
      | "idempotencyKey"
      | "ifMatch"
      | "isAbandoned"
      | "isDryRun"
      | "precondition"
      | "tell"
    >
  > {
  /** It finds the output that the next call may switch off, so it too waits its turn beyond a limit. */
  readonly isLookUp?: true | undefined;
  /** Time that the request has already taken. It counts against the deadline. */
  readonly elapsedMs?: number;
  /** What is left of the client's own deadline. It can only shorten the gateway's. */
  readonly timeoutMs?: number | undefined;
}

export const DEFAULT_LIMITS: GatewayLimits = {
  requestsPerSecondOfUser: 100,
  requestBurstOfUser: 400,
  highRatePerSecondOfUser: 2_000,
  maxRateLimitedUsers: 1_024,
};

/** Deadline of a request, however many peers take part. People wait no longer, and programs retry. */
const BUDGET_MS = 8_000;
/** The pace of calls that switch outputs off beyond a limit, per user and procedure. */
const OFF_PACE = { perSecond: 200 };

/**
 * The one entry for requests from outside the mesh. It authenticates, limits, authorizes, dispatches and audits, so that an
 * edge only translates its protocol. An edge calls `authenticate`, `authorize`, `dispatch` and `record`, in that order. They are
 * separate steps so that it can refuse a request before it reads the input, and audit one that never gets as far as a procedure.
 */
export class Gateway implements Service {
  readonly name = "gateway";
  readonly #components: GatewayComponents;
  readonly #rate: RateLimiter;
  readonly #highRate: RateLimiter;
  readonly #offPacer: Pacer;
  readonly #trail: AuditTrail;

  constructor(components: GatewayComponents, limits: Partial<GatewayLimits> = {}) {
    const { highRatePerSecondOfUser, maxRateLimitedUsers, requestBurstOfUser, requestsPerSecondOfUser } = {
      ...DEFAULT_LIMITS,
      ...limits,
    };
    this.#components = components;
    this.#rate = new RateLimiter({
      perSecond: requestsPerSecondOfUser,
      burst: requestBurstOfUser,
      maxSenders: maxRateLimitedUsers,
    });
    this.#highRate = new RateLimiter({
      perSecond: highRatePerSecondOfUser,
      burst: 2 * highRatePerSecondOfUser,
      maxSenders: maxRateLimitedUsers,
    });
    this.#offPacer = new Pacer(components.clock, OFF_PACE);
    this.#trail = new AuditTrail({ audit: components.security.audit, clock: components.clock });
  }

  async start(): Promise<void> {}

  /** Stop it after the edges and before the audit log: it still has counts to write. */
  async stop(): Promise<void> {
    this.#trail.flush();
  }

  /**
   * Finds out who makes a request, and charges it to that user's rate limit. Urgent requests are free, so that a user's own
   * programs cannot lock them out of an emergency stop.
   *
   * @param defer for a request that may switch an output off: takes the limit's refusal, for `GatewayCaller.overLimit`
   * @returns undefined when there are no credentials and the endpoint is public
   * @throws MeshError UNAUTHENTICATED, RESOURCE_EXHAUSTED
   */
  async authenticate(
    credentials: PresentedCredentials,
    origin: RequestOrigin,
    { isHighRate, isUrgent, right }: Pick<Endpoint, "isHighRate" | "isUrgent" | "right">,
    defer?: (refusal: MeshError) => void,
  ): Promise<Principal | undefined> {
    const { clock, security } = this.#components;
    const principal = await security.authenticator.authenticate(credentials, origin);
    if (principal === undefined && right !== "public") throw notLoggedIn();
    if (principal !== undefined && isUrgent !== true) {
      const rate = isHighRate === true ? this.#highRate : this.#rate;
      const refusal = rateRefusal(
        rate.take(userOf(principal), clock.monotonic()),
        "Too many requests from this user",
      );
      if (refusal !== undefined) {
        if (defer === undefined) throw refusal;
        defer(refusal);
      }
    }
    return principal;
  }

  /**
   * Checks the endpoint's right, by the same rule as the dispatcher, and then the policy for sensitive changes.
   *
   * @param input unchecked. The fields that the right depends on are enough: the object's id, `force` and `all`
   * @throws MeshError UNAUTHENTICATED; PERMISSION_DENIED naming the missing right, or as `ChangeGate.check`
   */
  authorize(
    principal: Principal | undefined,
    endpoint: Omit<Endpoint, "effect" | "name">,
    input: unknown,
  ): void {
    const { allUsersRight, right, withForce } = endpoint;
    if (right === "public") return;
    if (principal === undefined) throw notLoggedIn();
    // The emergency stop is the only urgent request, and must not wait for a phone.
    const isOpen = endpoint.isOpenBeforeSecondFactor === true || endpoint.isUrgent === true;
    if (principal.mustSetUpSecondFactor === true && !isOpen) {
      throw new MeshError(
        "PERMISSION_DENIED",
        "You must set up a second factor first: log in on a node's web page, or with an up-to-date pictl",
        { manual: "guides/users#add-a-second-factor", reason: "SECOND_FACTOR_NOT_SET_UP" },
      );
    }
    if (principal.rulesOnly === true && right === "authenticated" && endpoint.isFilteredByRights !== true) {
      if (principal.via === "unix-group") throw needsLogin();
      if (principal.via === "job")
        throw new MeshError("PERMISSION_DENIED", "Only users can do this, not jobs", {
          manual: "guides/jobs",
        });
      if (principal.via === "tablet")
        throw new MeshError("PERMISSION_DENIED", "A wall tablet can only use its view");
      const mayDoMore = principal.rules.some(({ resources }) => !resources.includes("gpio-stops"));
      const uses = mayDoMore ? "the overview, devices and emergency stops" : "emergency stops";
      throw new MeshError("PERMISSION_DENIED", `This token can only be used for ${uses}`);
    }
    const refusal = (access: Access) => this.#components.security.authorize(principal, this.#withId(access));
    demandRight({ right, withForce, allUsersRight }, input, { requester: { refusal } });
    this.#components.security.gate.check(principal, endpoint, input);
  }

  /**
   * Limits and authorizes a caller that is not a user, such as a pod whose token a feature has verified.
   *
   * @param input as for `authorize`
   * @throws MeshError RESOURCE_EXHAUSTED, PERMISSION_DENIED
   */
  admitService(requester: Requester, { right }: Pick<Endpoint, "right">, input: unknown): void {
    const waitMs = this.#highRate.take(`service ${requester.userName}`, this.#components.clock.monotonic());
    requireNoWait(waitMs, "Too many requests from this service");
    if (right !== "public") demandRight({ right }, input, { requester });
  }

  /**
   * Checks again during a slow upload or a stream, because a login can end and rights can change.
   *
   * @param access left out: only the login is checked
   * @returns why the request must end, or undefined while it may go on
   */
  objection(principal: Principal, access?: Access): MeshError | undefined {
    const { authenticator, authorize } = this.#components.security;
    const current = authenticator.stillValid(principal) ? principal : authenticator.renewed(principal);
    if (current === undefined) return sessionExpired();
    const reason = access && authorize(current, this.#withId(access));
    if (reason !== undefined)
      return new MeshError("PERMISSION_DENIED", reason, { manual: "concepts/rights" });
    // The request still filters by the earlier rights. After this code, clients reconnect by themselves.
    return current === principal
      ? undefined
      : new MeshError("UNAVAILABLE", "Your rights have changed: try again");
  }

  /**
   * Runs a procedure for an authorized caller.
   *
   * @param input unchecked
   * @throws MeshError as `contextOf`, `ChangeGate.check` and `Procedures.call`; NOT_FOUND for a procedure that only peers may call;
   *   the caller's `overLimit`
   */
  dispatch<Input extends z.ZodObject, Output extends z.ZodType>(
    caller: GatewayCaller,
    definition: ProcedureDefinition<Input, Output>,
    input: unknown,
    { isLookUp, ...options }: GatewayCallOptions,
  ): Promise<z.output<Output>> {
    if (definition.http === undefined)
      throw new MeshError("NOT_FOUND", `Procedure ${definition.name} not found`);
    const context = this.contextOf(
      caller,
      isUntimedCall(definition, input) ? { ...options, elapsedMs: 0 } : options,
    );
    const { overLimit, principal } = caller;
    const { names, procedures } = this.#components;
    const calls = names?.().translateCalls(procedures) ?? procedures;
    if (overLimit === undefined) return this.#callGated(calls, definition, input, context);
    const isSpared = isLookUp ?? procedures.turnsOff(definition, input);
    if (principal === undefined || !isSpared) throw overLimit;
    // It takes effect even if its caller gives up during the wait.
    return this.#offPacer
      .turn(`${userOf(principal)} ${definition.name}`)
      .then(() =>
        this.#callGated(calls, definition, input, { ...context, isAbandoned: undefined, overLimit }),
      );
  }

  /** For a right to an object that the user has named. */
  #withId(access: Access): Access {
    const { name, resource } = access;
    return name === undefined
      ? access
      : { ...access, name: this.#components.names?.().idOf(resource, name) ?? name };
  }

  /** Passes a call through the gate with its whole input, which may have a password, and announces a change of credentials. */
  async #callGated<Input extends z.ZodObject, Output extends z.ZodType>(
    procedures: Pick<Procedures, "call">,
    definition: ProcedureDefinition<Input, Output>,
    input: unknown,
    context: CallContext,
  ): Promise<z.output<Output>> {
    const { security } = this.#components;
    const { correlationId, requester } = context;
    const acting = requester instanceof LocalRequester ? requester.acting : undefined;
    if (acting !== undefined) security.gate.check(acting.principal, definition, input);
    const output = await procedures.call(definition, input as z.input<Input>, context);
    const change = describeCredentialChange(definition, input);
    if (change !== undefined) {
      const subject = { procedure: definition.name, change, target: auditTargetOf(definition, input) };
      security.onCredentialsChanged(
        { ...subject, by: requester.userName, address: acting?.address ?? "" },
        correlationId,
      );
    }
    return output;
  }

  /**
   * Builds the context of a call, also for streams and files. Evidence for other nodes is signed only on demand, because
   * most requests are for the node that receives them.
   *
   * @throws MeshError UNAUTHENTICATED for a stranger; DEADLINE_EXCEEDED when the request took too long to arrive
   */
  contextOf(
    { credentials, origin, principal }: GatewayCaller,
    { elapsedMs = 0, idempotencyKey, timeoutMs = BUDGET_MS, ...options }: GatewayCallOptions = {},
  ): CallContext {
    if (principal === undefined) throw notLoggedIn();
    if (elapsedMs >= BUDGET_MS) {
      throw new MeshError("DEADLINE_EXCEEDED", `The request was not received in full within ${BUDGET_MS} ms`);
    }
    const { authorize, evidence, intents } = this.#components.security;
    const acting = { ...origin, principal };
    return {
      ...options,
      requester: new LocalRequester(acting, credentials, authorize),
      correlationId: origin.correlationId,
      idempotencyKey,
      timeoutMs: Math.min(BUDGET_MS - elapsedMs, timeoutMs),
      evidence: (node) => evidence.of(acting, credentials, node),
      signIntent: (digest, validForMs) => intents.sign(acting, credentials, digest, validForMs),
    };
  }

  /** Audits a finished request by its endpoint's effect. Call it once for every request. */
  record(request: AuditedRequest): void {
    this.#trail.record(request);
  }

  /**
   * Authorizes and audits work for a known caller, such as a pod on its device's socket. It is not charged to a user's rate
   * limit: the edge has its own.
   *
   * @param action with ids, not names. Its `input` has the fields that the right depends on
   * @throws MeshError PERMISSION_DENIED, and whatever `work` throws
   */
  async run<Result>(
    { edge, origin, requester, via }: KnownCaller,
    action: { readonly definition: ProcedureDefinition; readonly target: string; readonly input?: unknown },
    work: () => Promise<Result>,
  ): Promise<Result> {
    const { definition: endpoint, input } = action;
    const resource = endpoint.right === "authenticated" ? "" : endpoint.right.resource;
    const target = this.#components.names?.().nameOf(resource, action.target) ?? action.target;
    const actor = { userName: requester.userName, userId: requester.userId, via };
    let code: ErrorCode | undefined;
    try {
      demandRight(endpoint, input, { requester });
      return await work();
    } catch (error) {
      code = codeOf(error);
      throw error;
    } finally {
      this.record({ edge, endpoint, target, actor, origin, code });
    }
  }

  /**
   * For a procedure that makes many changes on its caller's behalf: each call passes the gate and gets an audit record of its own, with the
   * correlation id of the whole. The calls have ids, not names.
   *
   * @param edge names the source of the changes in the audit log, such as `restore`
   */
  callsFor(edge: string): Pick<Procedures, "call"> {
    return {
      call: (definition, input, context) =>
        this.run(
          knownCallerOf(edge, context),
          { definition, input, target: auditTargetOf(definition, input) },
          () => this.#callGated(this.#components.procedures, definition, input, context),
        ),
    };
  }
}

function userOf({ userId, userName }: Principal): string {
  return userId ?? `oidc ${userName}`;
}

function knownCallerOf(edge: string, { correlationId, requester }: CallContext): KnownCaller {
  const acting = requester instanceof LocalRequester ? requester.acting : undefined;
  // A call that another node forwarded was proven by a JWT.
  const via = acting?.principal.via ?? "jwt";
  return { edge, requester, via, origin: { address: acting?.address ?? "", correlationId } };
}

/** The ids that identify a call's object, or else the name of a new one. Empty unless they are valid. */
export function auditTargetOf({ http, input: schema }: ProcedureDefinition, input: unknown): string {
  const ids = pathFields(http?.path ?? "");
  const fields = new Map(typeof input === "object" && input !== null ? Object.entries(input) : []);
  const values = (ids.length > 0 ? ids : ["name"]).map((field) => {
    const value: unknown = fields.get(field);
    const fieldSchema = schema.shape[field] as z.ZodType | undefined;
    return typeof value === "string" && fieldSchema?.safeParse(value).success === true ? value : undefined;
  });
  return values.includes(undefined) ? "" : values.join("/");
}

function codeOf(error: unknown): ErrorCode {
  return error instanceof MeshError ? error.code : "INTERNAL";
}
