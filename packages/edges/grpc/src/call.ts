import type { Socket } from "node:net";
import type { Metadata, ServerInterceptingCallInterface, StatusObject } from "@grpc/grpc-js";
import {
  auditTargetOf,
  type Endpoint,
  type GatewayCaller,
  type GatewayCallOptions,
} from "@pi-controller/access";
import type { InspectedRequest } from "@pi-controller/http";
import {
  accessOf,
  type Batch,
  type CallContext,
  type CallFacts,
  LARGE_BODY_BYTES,
  type ProcedureDefinition,
  type StreamMessage,
  subjectOf,
  takesKey,
} from "@pi-controller/procedures";
import { Emitter, sleep, type Timer } from "@pi-controller/runtime";
import { type Access, idempotencyKeySchema, MeshError, type NodeId, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import type { GrpcComponents } from "./components.ts";
import { type FieldNames, type Input, renameFields } from "./convert.ts";
import { Mailbox } from "./mailbox.ts";
import type { OpenStream, OpenStreams } from "./open-streams.ts";
import { statusOf } from "./status.ts";

interface Request {
  /** Such as `/pi_controller.v1.NodeAgent/ControlGPIO`. */
  readonly path: string;
  readonly socket: Socket;
  readonly metadata: Metadata;
  readonly transport: Pick<ServerInterceptingCallInterface, "getDeadline" | "getHost" | "sendStatus">;
}

export interface RunOptions {
  readonly ifRevision?: string | undefined;
  readonly onFacts?: (facts: CallFacts) => void;
  /** Run it even though the call has ended, and without the call's deadline and idempotency key. */
  readonly isCleanUp?: true;
  /** See `GatewayCallOptions.isLookUp`. */
  readonly isLookUp?: true;
}

/** The endpoint of reflection and other descriptions of the API, which any user may read. */
export const LOGGED_IN: Endpoint = { name: "describe the gRPC API", right: "authenticated", effect: "read" };

/** Its procedure may be exempt from the user's rate limit, as an emergency stop is, but is only named in the message. */
const GENERIC_CALL = "/pi_controller.v1.ProcedureService/Call";

/** The methods whose message may switch an output off, so that no limit refuses them before it is read. */
const MAY_TURN_OFF: readonly string[] = [GENERIC_CALL, "/pi_controller.v1.NodeAgent/ControlGPIO"];

/** Like `/readyz`, it needs no login, because load balancers have none. */
const HEALTH_CHECK = "/grpc.health.v1.Health/Check";

const keySchema = z.object({ "idempotency-key": idempotencyKeySchema.optional() });
/** Shared, because creating an error for each call would cost a stack trace. */
const CLOSED = new MeshError("CANCELLED", "The call has ended");

/** One gRPC call, from its metadata to its status. Whatever a method does for the caller goes through here to the gateway. */
export class Call {
  readonly #components: GrpcComponents;
  readonly #streams: OpenStreams;
  readonly #request: Request;
  readonly #inspected: InspectedRequest;
  readonly #ended = new AbortController();
  /** Resolved when the call no longer counts as a request in flight. */
  readonly #landed = Promise.withResolvers<void>();
  /** The rights that the call has used, by endpoint. A stream needs them for as long as it is open. */
  readonly #rights = new Map<string, Access>();
  #caller: GatewayCaller;
  #stream: OpenStream | undefined;
  #hasSecret = false;
  /** See `GatewayCaller.overLimit`. */
  #overLimit: MeshError | undefined;
  readonly #defer: ((refusal: MeshError) => void) | undefined;
  /** Set from admission until the request's message has arrived. */
  #messageTimer: Timer | undefined;
  /** Aborts with a MeshError when the call ends: it is complete, cancelled, late, or no longer allowed. */
  readonly signal: AbortSignal = this.#ended.signal;
  readonly idempotencyKey: string | undefined;
  /** Set by a method whose request names fields differently than its procedures do. Errors use the request's names. */
  fieldNames: FieldNames = {};

  constructor(components: GrpcComponents, streams: OpenStreams, request: Request) {
    const { metadata, socket, transport } = request;
    const headers = { ...headersOf(metadata), host: transport.getHost() };
    this.#components = components;
    this.#streams = streams;
    this.#request = request;
    this.#inspected = components.port.inspect({ socket, headers });
    this.#caller = { credentials: {}, origin: this.#inspected.origin, principal: undefined };
    const defer = (refusal: MeshError) => {
      this.#overLimit ??= refusal;
    };
    this.#defer = MAY_TURN_OFF.includes(request.path) ? defer : undefined;
    this.idempotencyKey = metadata.get("idempotency-key")[0]?.toString();
  }

  get correlationId(): string {
    return this.#caller.origin.correlationId;
  }

  /** The node that the client is connected to. */
  get self(): NodeId {
    return this.#components.self;
  }

  /** Whether the call has used a procedure whose input or output is a secret. */
  get hasSecret(): boolean {
    return this.#hasSecret;
  }

  /** The caller's context, for a stream that checks rights by itself. */
  context(): CallContext {
    return this.#components.gateway.contextOf(this.#caller);
  }

  /** Applies the port's limits and authenticates. Calls `proceed` to have the message read, or else sends the refusal. */
  admit(proceed: (maxMessageBytes: number) => void): void {
    const { path, transport } = this.#request;
    this.#admit(proceed).catch((failure: unknown) => {
      const error = this.#overLimit ?? failure;
      this.#record({ name: path, effect: "read" }, "", error);
      transport.sendStatus(this.statusOf(error));
    });
  }

  /** Signals that the request has arrived. @throws MeshError UNAUTHENTICATED if the login has ended in the meantime */
  onStarted(): void {
    this.#messageTimer?.cancel();
    this.#messageTimer = undefined;
    const objection = this.#objection();
    if (objection === undefined) return;
    this.#record({ name: this.#request.path, effect: "read" }, "", objection);
    throw objection;
  }

  /** Signals that the method's handler has returned. */
  onHandled(): void {
    this.#landed.resolve();
  }

  /** Signals that the HTTP/2 stream has closed. A handler that has started still counts as in flight until it returns. */
  onClosed(): void {
    this.#end(CLOSED);
  }

  /** Translates what a method has thrown. An unexpected error is logged and hidden. */
  statusOf(error: unknown): StatusObject {
    const { correlationId } = this;
    if (error instanceof MeshError) return statusOf(renameFields(error, this.fieldNames), correlationId);
    this.#components.logger.error({ error, correlationId, method: this.#request.path }, "A gRPC call failed");
    return statusOf(new MeshError("INTERNAL", "Internal error: see the log of this node"), correlationId);
  }

  /**
   * Counts the call as a stream instead of a request in flight, and ends it when its login or one of its rights ends.
   *
   * @throws MeshError RESOURCE_EXHAUSTED, UNAVAILABLE
   */
  keepOpen(): void {
    this.signal.throwIfAborted();
    this.#stream = {
      address: this.#caller.origin.address,
      objection: () => this.#objection(),
      end: (reason) => this.#end(reason),
    };
    this.#streams.add(this.#stream);
    this.#landed.resolve();
  }

  /** @throws MeshError when the call ends */
  sleep(delayMs: number): Promise<void> {
    return sleep(this.#components.clock, delayMs, this.signal);
  }

  /** Authorizes and audits a read that is not a procedure. @throws MeshError PERMISSION_DENIED */
  authorize(endpoint: Endpoint, input: Input = {}): void {
    try {
      this.#authorize(endpoint, input);
    } catch (error) {
      this.#record(endpoint, "", error);
      throw error;
    }
  }

  /** Authorizes, runs and audits a procedure. @throws MeshError as `Gateway.dispatch`, or because the call has ended */
  async run<Output extends z.ZodType>(
    definition: ProcedureDefinition<z.ZodObject, Output>,
    input: Input,
    { ifRevision, isCleanUp, isLookUp, onFacts }: RunOptions = {},
  ): Promise<z.output<Output>> {
    const { gateway } = this.#components;
    if (isCleanUp !== true) this.signal.throwIfAborted();
    this.#hasSecret ||= involvesSecret(definition);
    let facts: CallFacts = {};
    let failure: unknown;
    try {
      if (this.#request.path === GENERIC_CALL) await this.#authenticate(definition);
      this.#authorize(definition, input);
      const caller = { ...this.#caller, overLimit: this.#overLimit };
      return await gateway.dispatch(caller, definition, input, {
        arrival: this.#inspected.arrival,
        isLookUp,
        ...(isCleanUp === true ? {} : this.#clientOptions(definition)),
        ifMatch: ifRevision === undefined ? undefined : [ifRevision],
        tell(told) {
          facts = { ...facts, ...told };
          onFacts?.(facts);
        },
      });
    } catch (error) {
      failure = error;
      throw error;
    } finally {
      this.#record(definition, facts.target ?? auditTargetOf(definition, input), failure ?? facts.refusal);
    }
  }

  /** Yields the messages of a streaming procedure, at the pace at which they are taken. @throws MeshError as `run` */
  async *follow<Change>(
    definition: ProcedureDefinition<z.ZodObject, z.ZodType<Batch<Change>>>,
    input: Input,
  ): AsyncGenerator<StreamMessage<Change>> {
    const { logger, procedures } = this.#components;
    this.authorize(definition, input);
    this.#hasSecret ||= involvesSecret(definition);
    parseInput(subjectOf(definition), input, `request ${definition.name}`);
    const mailbox = new Mailbox<StreamMessage<Change>>();
    const emptied = new Emitter<void>((error) => logger.error({ error }, "Could not resume a stream"));
    const following = procedures.follow(definition, input, this.context(), {
      tell(message) {
        mailbox.put(message);
        return false;
      },
      ready: (again) => emptied.on(again),
    });
    try {
      yield* mailbox.read(this.signal, () => emptied.emit());
    } finally {
      following.close();
    }
  }

  /** The procedure is only named in the message, so this is the largest body that the caller could send over HTTP. */
  #maxMessageBytes(): number {
    const { port, procedures } = this.#components;
    if (this.#caller.principal === undefined) return port.limits.maxBodyBytes;
    if (this.#overLimit !== undefined) return port.limits.maxBodyBytes;
    if (this.#request.path !== GENERIC_CALL) return LARGE_BODY_BYTES;
    return procedures.definitions.reduce((largest, { http, right }) => {
      const bytes = http?.maxBodyBytes ?? 0;
      if (bytes <= largest || typeof right !== "object") return largest;
      const refusal = this.context().requester.refusal({ verb: right.verb, resource: right.resource });
      return refusal === undefined ? bytes : largest;
    }, LARGE_BODY_BYTES);
  }

  async #admit(proceed: (maxMessageBytes: number) => void): Promise<void> {
    const { clock, port } = this.#components;
    const { path, transport } = this.#request;
    this.#caller = { ...this.#caller, credentials: this.#inspected.admit(this.#defer) };
    await port.run(async () => {
      const right = path === HEALTH_CHECK ? "public" : "authenticated";
      await this.#authenticate({ right, isUrgent: path === GENERIC_CALL || undefined });
      // Strangers must not keep a connection, or use up the requests in flight by holding back their messages.
      if (this.#caller.principal === undefined) this.#landed.resolve();
      else this.#inspected.onAuthenticated();
      if (this.signal.aborted) return;
      this.#messageTimer = clock.setTimer(() => {
        const late = new MeshError("DEADLINE_EXCEEDED", "The request took too long to arrive");
        transport.sendStatus(this.statusOf(late));
      }, port.limits.requestTimeoutMs);
      proceed(this.#maxMessageBytes());
      await this.#landed.promise;
    }, this.#defer);
  }

  async #authenticate(endpoint: Pick<Endpoint, "isUrgent" | "right">): Promise<void> {
    const { credentials, origin } = this.#caller;
    const principal = await this.#components.gateway.authenticate(credentials, origin, endpoint, this.#defer);
    this.#caller = { credentials, origin, principal };
  }

  #authorize(endpoint: Endpoint, input: Input): void {
    const { name, right } = endpoint;
    this.#components.gateway.authorize(this.#caller.principal, endpoint, input);
    if (typeof right !== "string") this.#rights.set(name, accessOf(right, input));
  }

  /** @throws MeshError INVALID_ARGUMENT for a malformed idempotency key */
  #clientOptions(definition: ProcedureDefinition): GatewayCallOptions {
    // grpc-js uses the system clock, and returns Infinity if there is no deadline.
    const leftMs = Number(this.#request.transport.getDeadline()) - Date.now();
    const key = takesKey(definition) ? this.idempotencyKey : undefined;
    if (key !== undefined) parseInput(keySchema, { "idempotency-key": key }, "metadata");
    return {
      isAbandoned: () => this.signal.aborted,
      ...(key === undefined ? {} : { idempotencyKey: key }),
      ...(Number.isFinite(leftMs) ? { timeoutMs: Math.max(leftMs, 1) } : {}),
    };
  }

  #objection(): MeshError | undefined {
    const { gateway } = this.#components;
    const { principal } = this.#caller;
    const objections = [...this.#rights.values(), undefined].map(
      (access) => principal && gateway.objection(principal, access),
    );
    return objections.find((objection) => objection !== undefined);
  }

  #end(reason: MeshError): void {
    if (this.#stream !== undefined) this.#streams.delete(this.#stream);
    if (this.#messageTimer !== undefined) {
      this.#messageTimer.cancel();
      this.#landed.resolve();
    }
    this.#ended.abort(reason);
  }

  #record(endpoint: Pick<Endpoint, "name" | "effect">, target: string, error: unknown): void {
    const { origin, principal: actor } = this.#caller;
    const code = error instanceof MeshError ? error.code : error === undefined ? undefined : "INTERNAL";
    this.#components.gateway.record({ edge: "grpc", endpoint, target, actor, origin, code });
  }
}

function involvesSecret({ idempotency, isSecret }: ProcedureDefinition): boolean {
  return isSecret === true || idempotency === "none";
}

/** Joins repeated keys as HTTP does, so that a proxy's X-Forwarded-For follows any that its client sent. */
function headersOf(metadata: Metadata): Record<string, string> {
  return Object.fromEntries(
    Object.entries(metadata.toJSON()).map(([key, values]) => [key, values.join(", ")]),
  );
}
