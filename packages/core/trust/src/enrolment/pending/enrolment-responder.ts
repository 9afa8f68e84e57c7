import { randomBytes } from "node:crypto";
import type { IncomingRequest, Network } from "@pi-controller/mesh";
import { type Clock, type Logger, limitedLogger, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId, PROTOCOL } from "@pi-controller/schema";
import {
  equalBytes,
  inDomain,
  type JoinTokenSecret,
  joinTokenSigningKey,
  toBase64Url,
} from "../../crypto/index.ts";
import { signStatement } from "../../statements/signed-statement.ts";
import type { Envelope, SigningKey, StatementOf } from "../../statements/statements.ts";
import {
  ADMIT_METHOD,
  type Application,
  admitSchema,
  anyHelloSchema,
  applicationBytes,
  decodeMessage,
  encodeMessage,
  HELLO_METHOD,
  type Hello,
  type HelloAnswer,
  helloSchema,
  MAX_ADMIT_BYTES,
  PROVE_METHOD,
  proveSchema,
  TOKEN_PROOF_DOMAIN,
} from "../protocol/messages.ts";
import { type OpenAttempt, OpenAttempts } from "../protocol/open-attempts.ts";
import { type Conversation, codeKey, NONCE_BYTES, proofOf, transcriptOf } from "../protocol/transcript.ts";
import type { AttemptLimits } from "./attempt-limits.ts";
import type { MeshBinding } from "./mesh-binding.ts";

export interface Admitted {
  readonly meshId: string;
  readonly by: "setup-code" | "join-token";
  /** The peer id with which the admitting member dialled. */
  readonly member: NodeId;
}

export interface EnrolmentResponderComponents {
  readonly network: Pick<Network, "self" | "handle" | "status">;
  readonly clock: Pick<Clock, "monotonic">;
  readonly logger: Logger;
  readonly limits: AttemptLimits;
  readonly binding: MeshBinding;
  readonly nodeKey: SigningKey;
  /** Undefined when this node has no join token. */
  readonly joinToken: JoinTokenSecret | undefined;
  /** Creates this node's application to a mesh. */
  readonly application: (meshId: string) => Promise<Application>;
  /**
   * Verifies the whole chain from the mesh id to this node's entry, and stores it.
   *
   * @param by how the node was admitted
   * @throws MeshError if verification or storing fails, in which case nothing has changed
   */
  readonly accept: (meshId: string, envelopes: readonly Envelope[], by: Admitted["by"]) => Promise<void>;
  /** Called once this node is a member, just before the response to the admitting member. */
  readonly onAdmitted: (joined: Admitted) => void;
}

export interface EnrolmentResponderOptions {
  /** In its canonical form. */
  readonly setupCode: string;
  readonly name: string;
  readonly board: string;
  readonly acceptsLogin?: boolean;
}

const NEW_CONNECTION_MS = 100;
const LOG_PERIOD_MS = 60_000;

/** The message that an attempt waits for. */
type Step =
  | { readonly awaits: "proof" }
  /** Keeps the proof and the answer, so that a repeated message gets the same answer. */
  | { readonly awaits: "admission"; readonly proof: Uint8Array; readonly answer: Promise<Uint8Array> }
  | { readonly awaits: "token-admission" }
  | { readonly awaits: "nothing"; readonly answer: Promise<Uint8Array> };

/**
 * The unclaimed node's side of the enrolment protocol, which is the only protocol open to strangers. An attempt is bound to
 * the connection's authenticated peer id and to one pair of nonces, so it cannot be replayed by another peer, in another
 * mesh, or later.
 */
export class EnrolmentResponder {
  readonly #components: EnrolmentResponderComponents;
  readonly #options: EnrolmentResponderOptions;
  readonly #token: (JoinTokenSecret & { readonly key: ReturnType<typeof joinTokenSigningKey> }) | undefined;
  readonly #codeKey: ReturnType<typeof codeKey>;
  readonly #attempts = new OpenAttempts<Step>();
  readonly #limitedLogger: ReturnType<typeof limitedLogger>;

  constructor(components: EnrolmentResponderComponents, options: EnrolmentResponderOptions) {
    const { joinToken } = components;
    this.#components = components;
    this.#options = options;
    this.#token = joinToken && { ...joinToken, key: joinTokenSigningKey(joinToken) };
    this.#codeKey = codeKey(options.setupCode);
    this.#limitedLogger = limitedLogger(components, LOG_PERIOD_MS);
  }

  /** Handles requests until the returned function is called. */
  listen(): Unsubscribe {
    const { network } = this.#components;
    const handlers = [
      network.handle(HELLO_METHOD, (request) => this.#answerHello(request)),
      network.handle(PROVE_METHOD, (request) => this.#answerProof(request)),
      network.handle(ADMIT_METHOD, (request) => this.#answerAdmission(request)),
    ];
    return () => {
      for (const stop of handlers) stop();
      this.#attempts.clear();
    };
  }

  /** The number of attempts in progress. */
  openAttempts(): number {
    return this.#attempts.size;
  }

  async #answerHello({ from, payload }: IncomingRequest): Promise<Uint8Array> {
    const { binding, clock, limits, network } = this.#components;
    const source = sourceOf(network, from);
    limits.greet(source);
    const { version } = decodeMessage(anyHelloSchema, payload, "greeting");
    if (version !== PROTOCOL) {
      const message = "Cannot join a mesh that runs another protocol: install the same version on all nodes";
      this.#limitedLogger.warn({ source, protocol: version, ownProtocol: PROTOCOL }, message);
      throw new MeshError("INVALID_ARGUMENT", message);
    }
    const hello = decodeMessage(helloSchema, payload, "greeting");
    binding.check(hello.meshId);
    const conversation: Conversation = {
      meshId: hello.meshId,
      member: from,
      pending: network.self,
      memberNonce: Buffer.from(hello.nonce, "base64url"),
      pendingNonce: randomBytes(NONCE_BYTES),
    };
    const presented = hello.joinToken && (await this.#presentToken(hello.joinToken, conversation));
    const answer: HelloAnswer = {
      version: PROTOCOL,
      nonce: toBase64Url(conversation.pendingNonce),
      name: this.#options.name,
      board: this.#options.board,
      joinToken: this.#token?.id ?? null,
      token: presented ?? null,
      ...(this.#options.acceptsLogin === true && { acceptsLogin: true }),
    };
    const awaits = presented === undefined ? "proof" : "token-admission";
    this.#attempts.open(conversation, source, { awaits }, clock.monotonic());
    return encodeMessage(answer);
  }

  /**
   * Proves that this node has the join token, and signs its member entry with both the token's key and its own. The entry
   * is valid only for the token's mesh and for this node.
   *
   * @param wanted the entry's contents as the sponsor, who signs last, proposes them
   */
  async #presentToken(wanted: NonNullable<Hello["joinToken"]>, conversation: Conversation) {
    const { application, nodeKey } = this.#components;
    const token = this.#token;
    if (token === undefined || token.id !== wanted.id || token.meshId !== conversation.meshId) {
      throw new MeshError("NOT_FOUND", "This node does not have that join token for that mesh");
    }
    const applied = await application(conversation.meshId);
    const transcript = transcriptOf(conversation, "pending", applicationBytes(applied));
    const member: StatementOf<"member"> = {
      kind: "member",
      version: wanted.memberVersion,
      issuedAt: wanted.issuedAt,
      node: conversation.pending,
      boxKey: applied.boxKey,
      admittedBy: { kind: "join-token", token: token.id, sponsor: wanted.sponsor },
    };
    const proof = toBase64Url(token.key.sign(inDomain(TOKEN_PROOF_DOMAIN, transcript)));
    return { ...applied, proof, member: signStatement(member, [token.key, nodeKey]) };
  }

  async #answerProof({ from, payload }: IncomingRequest): Promise<Uint8Array> {
    const { clock, limits } = this.#components;
    const message = decodeMessage(proveSchema, payload, "proof");
    const attempt = this.#findAttempt(from, message.attempt);
    const { conversation, source, state } = attempt;
    const proof = Buffer.from(message.proof, "base64url");
    if (state.awaits === "admission" && equalBytes(proof, state.proof)) return state.answer;
    if (state.awaits !== "proof") throw attemptOver();
    limits.tryCode(source);
    if (!equalBytes(proof, proofOf(this.#codeKey, transcriptOf(conversation, "member")))) {
      // Each attempt gets only one try.
      this.#attempts.close(conversation);
      limits.failed(source);
      throw new MeshError("UNAUTHENTICATED", "Wrong set-up code");
    }
    const answer = this.#proveBack(conversation);
    this.#attempts.advance(attempt, { awaits: "admission", proof, answer }, clock.monotonic());
    return answer;
  }

  async #proveBack(conversation: Conversation): Promise<Uint8Array> {
    const { application } = this.#components;
    const applied = await application(conversation.meshId);
    const proof = proofOf(this.#codeKey, transcriptOf(conversation, "pending", applicationBytes(applied)));
    return encodeMessage({ proof: toBase64Url(proof), ...applied });
  }

  async #answerAdmission({ from, payload }: IncomingRequest): Promise<Uint8Array> {
    const { clock, limits } = this.#components;
    // The statements are large, so they are decoded only for a peer that has passed the proof.
    if (!this.#attempts.some(from, ({ awaits }) => awaits !== "proof", clock.monotonic()))
      throw attemptOver();
    const message = decodeMessage(admitSchema, payload, "admission", MAX_ADMIT_BYTES);
    const attempt = this.#findAttempt(from, message.attempt);
    const { source, state } = attempt;
    if (state.awaits === "proof") throw attemptOver();
    if (state.awaits === "nothing") return state.answer;
    // A token's id is not secret, so anyone can get this far. Count it against the attempt limit.
    if (state.awaits === "token-admission") limits.tryCode(source);
    const answer = this.#join(attempt, message.envelopes);
    this.#attempts.advance(attempt, { awaits: "nothing", answer }, clock.monotonic());
    return answer;
  }

  async #join(attempt: OpenAttempt<Step>, envelopes: readonly Envelope[]): Promise<Uint8Array> {
    const { accept, binding, limits, logger, onAdmitted } = this.#components;
    const { conversation, source } = attempt;
    const { meshId, member } = conversation;
    const by = attempt.state.awaits === "token-admission" ? "join-token" : "setup-code";
    try {
      const isNew = await binding.join(meshId, () => accept(meshId, envelopes, by));
      if (isNew) onAdmitted({ meshId, by, member });
    } catch (error) {
      this.#attempts.close(conversation);
      if (by === "join-token") limits.failed(source);
      const reason = error instanceof MeshError ? error.message : "it could not be stored";
      logger.warn({ peer: member, reason }, "Rejected an admission");
      throw error;
    }
    return encodeMessage({ meshId });
  }

  #findAttempt(from: NodeId, nonce: string): OpenAttempt<Step> {
    const { clock } = this.#components;
    const now = clock.monotonic();
    const attempt = this.#attempts.find(from, Buffer.from(nonce, "base64url"), now);
    if (attempt === undefined) throw attemptOver();
    return attempt;
  }
}

/**
 * The IP address of a peer's connection. Limits go by address, because a new peer id costs nothing.
 *
 * @throws MeshError RESOURCE_EXHAUSTED while the connection is too new for the network to list it; a retry succeeds
 */
export function sourceOf(network: Pick<Network, "status">, peer: NodeId): string {
  const { connections } = network.status();
  const multiaddr = connections.find((candidate) => candidate.peer === peer)?.address ?? "";
  // A link-local address begins with its zone: /ip6zone/eth0/ip6/fe80::1/tcp/4101.
  const address = /\/ip[46]\/([^/]+)/.exec(multiaddr)?.[1];
  if (address !== undefined) return address;
  const details = { retryAfterMs: NEW_CONNECTION_MS };
  throw new MeshError("RESOURCE_EXHAUSTED", "This connection is not ready yet", details);
}

function attemptOver(): MeshError {
  return new MeshError("FAILED_PRECONDITION", "This attempt has expired: start again");
}
