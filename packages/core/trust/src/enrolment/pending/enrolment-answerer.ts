import { randomBytes } from "node:crypto";
import type { IncomingRequest, Network } from "@pi-controller/mesh";
import type { Clock, Logger, Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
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
import {
  type Conversation,
  codeKey,
  ENROLMENT_VERSION,
  NONCE_BYTES,
  proofOf,
  transcriptOf,
} from "../protocol/transcript.ts";
import type { AttemptLimits } from "./attempt-limits.ts";
import type { MeshBinding } from "./mesh-binding.ts";

export interface Admitted {
  readonly meshId: string;
  readonly by: "setup-code" | "join-token";
  /** Under the id that it dialled with. */
  readonly member: NodeId;
}

export interface AnswererComponents {
  readonly network: Pick<Network, "self" | "handle" | "status">;
  readonly clock: Pick<Clock, "monotonic">;
  readonly logger: Logger;
  readonly limits: AttemptLimits;
  readonly binding: MeshBinding;
  readonly nodeKey: SigningKey;
  /** Undefined when this node carries none. */
  readonly joinToken: JoinTokenSecret | undefined;
  /** What this node asks to be admitted with. */
  readonly application: (meshId: string) => Promise<Application>;
  /**
   * Verifies the whole chain from the id of the mesh down to this node's entry and mesh secret, and stores it.
   *
   * @param by how it was admitted
   * @throws MeshError when it does not verify or cannot be stored: nothing has changed then
   */
  readonly accept: (meshId: string, envelopes: readonly Envelope[], by: Admitted["by"]) => Promise<void>;
  /** Called when this node has become a member; the member that admitted it is about to be answered. */
  readonly onAdmitted: (joined: Admitted) => void;
}

export interface AnswererOptions {
  /** In its canonical form. */
  readonly setupCode: string;
  readonly name: string;
  readonly board: string;
}

const NEW_CONNECTION_MS = 100;

/** What comes next in an attempt. */
type Step =
  | { readonly awaits: "proof" }
  /** With what was proven, and what was answered: the same message gets the same answer again. */
  | { readonly awaits: "admission"; readonly proof: Uint8Array; readonly answer: Promise<Uint8Array> }
  | { readonly awaits: "token-admission" }
  | { readonly awaits: "nothing"; readonly answer: Promise<Uint8Array> };

export interface EnrolmentAnswerer {
  /** Answers from now on, until the result is called. */
  listen(): Unsubscribe;
  /** Attempts that are under way. */
  openAttempts(): number;
}

/**
 * The pending node's side of the enrolment protocol, the only one that strangers can speak to. An attempt belongs
 * to the connection's proven peer id and one pair of nonces; nothing of it is worth anything to somebody else, in
 * another mesh or later.
 */
export function enrolmentAnswerer(
  components: AnswererComponents,
  { board, name, setupCode }: AnswererOptions,
): EnrolmentAnswerer {
  const { accept, application, binding, clock, joinToken, limits, logger, network, nodeKey, onAdmitted } =
    components;
  const token = joinToken && { ...joinToken, key: joinTokenSigningKey(joinToken) };
  const key = codeKey(setupCode);
  const attempts = new OpenAttempts<Step>();

  return {
    listen() {
      const handlers = [
        network.handle(HELLO_METHOD, (request) => answerHello(request)),
        network.handle(PROVE_METHOD, (request) => prove(request)),
        network.handle(ADMIT_METHOD, (request) => admit(request)),
      ];
      return () => {
        for (const stop of handlers) stop();
        attempts.clear();
      };
    },
    openAttempts: () => attempts.size,
  };

  async function answerHello({ from, payload }: IncomingRequest): Promise<Uint8Array> {
    const source = sourceOf(from);
    limits.greet(source);
    const hello = decodeMessage(helloSchema, payload, "greeting");
    binding.check(hello.meshId);
    const conversation: Conversation = {
      meshId: hello.meshId,
      member: from,
      pending: network.self,
      memberNonce: Buffer.from(hello.nonce, "base64url"),
      pendingNonce: randomBytes(NONCE_BYTES),
    };
    const presented = hello.joinToken && (await present(hello.joinToken, conversation));
    const answer: HelloAnswer = {
      version: ENROLMENT_VERSION,
      nonce: toBase64Url(conversation.pendingNonce),
      name,
      board,
      joinToken: token?.id ?? null,
      token: presented ?? null,
    };
    const awaits = presented === undefined ? "proof" : "token-admission";
    attempts.open(conversation, source, { awaits }, clock.monotonic());
    return encodeMessage(answer);
  }

  /**
   * Proves that this node carries the token, and signs the member entry with it, and as itself: for the token's own mesh
   * alone, and for this node alone.
   *
   * @param wanted what the sponsor, who signs after it, wants the entry to say
   */
  async function present(wanted: NonNullable<Hello["joinToken"]>, conversation: Conversation) {
    if (token === undefined || token.id !== wanted.id || token.meshId !== conversation.meshId) {
      throw new MeshError("NOT_FOUND", "This node carries no such join token of that mesh");
    }
    const applied = await application(conversation.meshId);
    const said = transcriptOf(conversation, "pending", applicationBytes(applied));
    const member: StatementOf<"member"> = {
      kind: "member",
      version: wanted.memberVersion,
      issuedAt: wanted.issuedAt,
      node: conversation.pending,
      boxKey: applied.boxKey,
      admittedBy: { kind: "join-token", token: token.id, sponsor: wanted.sponsor },
    };
    const proof = toBase64Url(token.key.sign(inDomain(TOKEN_PROOF_DOMAIN, said)));
    return { ...applied, proof, member: signStatement(member, [token.key, nodeKey]) };
  }

  async function prove({ from, payload }: IncomingRequest): Promise<Uint8Array> {
    const message = decodeMessage(proveSchema, payload, "proof");
    const attempt = find(from, message.attempt);
    const { conversation, source, state } = attempt;
    const proof = Buffer.from(message.proof, "base64url");
    if (state.awaits === "admission" && equalBytes(proof, state.proof)) return state.answer;
    if (state.awaits !== "proof") throw attemptOver();
    limits.tryCode(source);
    if (!equalBytes(proof, proofOf(key, transcriptOf(conversation, "member")))) {
      // One attempt, one proof.
      attempts.close(conversation);
      limits.failed(source);
      throw new MeshError("UNAUTHENTICATED", "Wrong set-up code");
    }
    const answer = proveBack(conversation);
    attempts.advance(attempt, { awaits: "admission", proof, answer }, clock.monotonic());
    return answer;
  }

  async function proveBack(conversation: Conversation): Promise<Uint8Array> {
    const said = await application(conversation.meshId);
    const proof = proofOf(key, transcriptOf(conversation, "pending", applicationBytes(said)));
    return encodeMessage({ proof: toBase64Url(proof), ...said });
  }

  async function admit({ from, payload }: IncomingRequest): Promise<Uint8Array> {
    // A bundle is large: it is read only from somebody who has come so far.
    if (!attempts.some(from, ({ awaits }) => awaits !== "proof", clock.monotonic())) throw attemptOver();
    const message = decodeMessage(admitSchema, payload, "admission", MAX_ADMIT_BYTES);
    const attempt = find(from, message.attempt);
    const { source, state } = attempt;
    if (state.awaits === "proof") throw attemptOver();
    if (state.awaits === "nothing") return state.answer;
    // Anyone who knows the id of a token, which is no secret, gets this far: what they send counts as a try.
    if (state.awaits === "token-admission") limits.tryCode(source);
    const answer = join(attempt, message.envelopes);
    attempts.advance(attempt, { awaits: "nothing", answer }, clock.monotonic());
    return answer;
  }

  async function join(attempt: OpenAttempt<Step>, envelopes: readonly Envelope[]): Promise<Uint8Array> {
    const { conversation, source } = attempt;
    const { meshId, member } = conversation;
    const by = attempt.state.awaits === "token-admission" ? "join-token" : "setup-code";
    try {
      const isNew = await binding.join(meshId, () => accept(meshId, envelopes, by));
      if (isNew) onAdmitted({ meshId, by, member });
    } catch (error) {
      attempts.close(conversation);
      if (by === "join-token") limits.failed(source);
      const reason = error instanceof MeshError ? error.message : "it could not be stored";
      logger.warn({ peer: member, reason }, "An admission was refused");
      throw error;
    }
    return encodeMessage({ meshId });
  }

  function find(from: NodeId, nonce: string): OpenAttempt<Step> {
    const now = clock.monotonic();
    const attempt = attempts.find(from, Buffer.from(nonce, "base64url"), now);
    if (attempt === undefined) throw attemptOver();
    return attempt;
  }

  /**
   * The address that a peer's connection comes from: its id costs it nothing.
   *
   * @throws MeshError RESOURCE_EXHAUSTED for the moment in which a connection is so new that the network does not
   *   show it: a repeated request is answered
   */
  function sourceOf(peer: NodeId): string {
    const { connections } = network.status();
    const multiaddr = connections.find((candidate) => candidate.peer === peer)?.address ?? "";
    // One that is link-local begins with its zone: /ip6zone/eth0/ip6/fe80::1/tcp/4101.
    const address = /\/ip[46]\/([^/]+)/.exec(multiaddr)?.[1];
    if (address !== undefined) return address;
    const details = { retryAfterMs: NEW_CONNECTION_MS };
    throw new MeshError("RESOURCE_EXHAUSTED", "This connection is not ready yet", details);
  }
}

function attemptOver(): MeshError {
  return new MeshError("FAILED_PRECONDITION", "This attempt has expired: start again");
}
