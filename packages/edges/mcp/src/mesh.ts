import {
  auditTargetOf,
  type Endpoint,
  type Gateway,
  type GatewayCaller,
  type Principal,
} from "@pi-controller/access";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import { type Clock, sleep } from "@pi-controller/runtime";
import { type ErrorCode, MeshError, rulesAllow } from "@pi-controller/schema";
import type * as z from "zod";
import type { Client } from "./client.ts";

/** A tool's only capability: calling procedures as the user. It lasts for one request. */
export interface Mesh {
  readonly userName: string;
  /** Tools add a sentence here for each thing that they leave out of the answer. */
  readonly omitted: string[];
  /** Whether the caller may use a procedure on at least one object. */
  allows(procedure: ProcedureDefinition): boolean;
  /** @throws MeshError */
  call<Input extends z.ZodObject, Output extends z.ZodType>(
    procedure: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
  ): Promise<z.output<Output>>;
  /** Repeats `read` until `isDone` or the time is up. @param intervalMs 0 if `read` waits by itself @returns the last result */
  poll<Result>(
    read: () => Promise<Result>,
    isDone: (result: Result) => boolean,
    forMs: number,
    intervalMs?: number,
  ): Promise<Result>;
}

interface Components {
  readonly gateway: Pick<Gateway, "authorize" | "dispatch" | "objection" | "record">;
  readonly clock: Clock;
}

interface Options {
  readonly caller: GatewayCaller & { readonly principal: Principal };
  readonly client: Client | undefined;
  readonly isReadOnly: boolean;
  /** Aborts when the client has cancelled the call, or has disconnected. */
  readonly ended: AbortSignal;
}

const POLL_INTERVAL_MS = 500;

/** Has the gateway authorize, dispatch and audit each call. */
export class GatewayMesh implements Mesh {
  readonly userName: string;
  readonly omitted: string[] = [];
  readonly #components: Components;
  readonly #options: Options;
  #hasChanged = false;

  constructor(components: Components, options: Options) {
    this.#components = components;
    this.#options = options;
    this.userName = options.caller.principal.userName;
  }

  allows({ effect, right }: ProcedureDefinition): boolean {
    if (this.#options.isReadOnly && effect !== "read") return false;
    if (right === "authenticated") return true;
    const rules = this.#options.caller.principal.rules.map(({ resources, verbs }) => ({ resources, verbs }));
    return rulesAllow(rules, { verb: right.verb, resource: right.resource });
  }

  async call<Input extends z.ZodObject, Output extends z.ZodType>(
    procedure: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
  ): Promise<z.output<Output>> {
    const { gateway } = this.#components;
    const { caller, ended, isReadOnly } = this.#options;
    let target = auditTargetOf(procedure, input);
    let code: ErrorCode | undefined;
    try {
      if (isReadOnly && procedure.effect !== "read") throw this.refusal();
      // The login may have ended while the tool waited.
      const objection = gateway.objection(caller.principal);
      if (objection !== undefined) throw objection;
      gateway.authorize(caller.principal, procedure, input);
      // A change of several steps is finished once it has begun.
      const isAbandoned = this.#hasChanged ? undefined : () => ended.aborted;
      if (isAbandoned?.() === true) throw new MeshError("CANCELLED", "The call was cancelled");
      this.#hasChanged ||= procedure.effect !== "read";
      return await gateway.dispatch(caller, procedure, input, {
        isAbandoned,
        tell(facts) {
          target = facts.target ?? target;
        },
      });
    } catch (error) {
      code = error instanceof MeshError ? error.code : "INTERNAL";
      throw error;
    } finally {
      this.audit(procedure, code, target);
    }
  }

  async poll<Result>(
    read: () => Promise<Result>,
    isDone: (result: Result) => boolean,
    forMs: number,
    intervalMs: number = POLL_INTERVAL_MS,
  ): Promise<Result> {
    const { clock } = this.#components;
    const untilMs = clock.monotonic() + forMs;
    for (;;) {
      const result = await read();
      if (isDone(result) || clock.monotonic() >= untilMs || this.#options.ended.aborted) return result;
      await sleep(clock, intervalMs);
    }
  }

  /** The error for something that `allows` denies. */
  refusal(): MeshError {
    const reason = this.#options.isReadOnly
      ? "this connection is read-only"
      : "the API token lacks the required right";
    return new MeshError("PERMISSION_DENIED", `Not allowed: ${reason}. Only the user can change that`);
  }

  audit(endpoint: Pick<Endpoint, "name" | "effect">, code: ErrorCode | undefined, target = ""): void {
    const { caller, client } = this.#options;
    const { origin, principal: actor } = caller;
    this.#components.gateway.record({ edge: "mcp", endpoint, target, actor, client, origin, code });
  }
}

/**
 * Reads one part of a larger answer.
 *
 * @param needs the procedure that `read` depends on
 * @returns undefined if the part is not available, and notes why in `omitted`
 */
export async function optional<Part>(
  mesh: Mesh,
  part: string,
  needs: ProcedureDefinition,
  read: () => Promise<Part>,
): Promise<Part | undefined> {
  // Skipping the call keeps denials that the user did not cause out of the audit log.
  if (!mesh.allows(needs)) {
    mesh.omitted.push(`${part}: no permission`);
    return undefined;
  }
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    mesh.omitted.push(`${part}: ${error.message}`);
    return undefined;
  }
}

/** `optional` for a single call. */
export function optionalPart<Input extends z.ZodObject, Output extends z.ZodType>(
  mesh: Mesh,
  part: string,
  procedure: ProcedureDefinition<Input, Output>,
  input: z.input<Input>,
): Promise<z.output<Output> | undefined> {
  return optional(mesh, part, procedure, () => mesh.call(procedure, input));
}
