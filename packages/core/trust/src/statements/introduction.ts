import { decodeJson, encodeJson, type Introduction } from "@pi-controller/mesh";
import { MeshError, type NodeId, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { readEnvelope, type SignedStatement } from "./signed-statement.ts";
import { isKind } from "./signer-rules.ts";
import { type Envelope, meshIdSchema } from "./statements.ts";
import type { Trust } from "./trust.ts";

/** Maximum keys per request; longer lists are paged. */
const MAX_KEYS = 2_000;
/** Maximum number of statements accepted in a peer's index. */
const MAX_ENTRIES = 25_000;
/** A page ends with the statement that exceeds this size. Requests can carry 16 MiB. */
const PAGE_CHARACTERS = 4 * 1024 * 1024;
/** The size limit of one introduction. */
const MAX_CHARACTERS = 32 * 1024 * 1024;
/** The longest chain of unknown sponsors that is followed. */
const MAX_SPONSORS = 32;

type Ask = (payload: Uint8Array) => Promise<Uint8Array>;

const keySchema = z.string().min(1).max(256);
const hashSchema = z.string().max(64);

const requestSchema = z.discriminatedUnion("kind", [
  /** Carries a hash of all statements that the requester has. */
  z.object({ kind: z.literal("hello"), meshId: meshIdSchema, hash: hashSchema }),
  z.object({ kind: z.literal("fetch"), keys: z.array(keySchema).min(1).max(MAX_KEYS) }),
]);
type Request = z.infer<typeof requestSchema>;

const answerSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("same") }),
  /** The key and digest of every statement that the responder has. */
  z.object({ kind: z.literal("index"), entries: z.array(z.tuple([keySchema, hashSchema])).max(MAX_ENTRIES) }),
  z.object({
    kind: z.literal("envelopes"),
    /** How many of the requested keys were processed; request the rest again. */
    answered: z.int().min(1),
    /** Validated individually, so that a bad one does not spoil the others. */
    envelopes: z.array(z.unknown()).max(MAX_KEYS),
  }),
]);
type Answer = z.infer<typeof answerSchema>;

export interface TrustIntroductionComponents {
  readonly trust: Pick<
    Trust,
    "meshId" | "hash" | "statement" | "statements" | "envelopes" | "merge" | "view"
  >;
}

/** Synchronizes the statements of two members before any other traffic. Each side requests the ones that it lacks. */
export function trustIntroduction({ trust }: TrustIntroductionComponents): Introduction {
  return {
    /** @throws MeshError PERMISSION_DENIED if the peer is no member of this mesh; DATA_LOSS for an invalid response */
    async introduce(peer, ask) {
      if (!trust.view.members.has(peer)) await verifyAdmission(peer, ask);
      const { meshId, hash } = trust;
      const index = await exchange(ask, { kind: "hello", meshId, hash });
      if (index.kind === "same") return;
      if (index.kind !== "index") throw nonsense();
      const unknown = index.entries.filter(([key, digest]) => trust.statement(key)?.digest !== digest);
      let wanted = [...new Set(unknown.map(([key]) => key))];
      const envelopes: unknown[] = [];
      let characters = 0;
      while (wanted.length > 0 && characters < MAX_CHARACTERS) {
        const keys = wanted.slice(0, MAX_KEYS);
        const page = await exchange(ask, { kind: "fetch", keys });
        if (page.kind !== "envelopes" || page.answered > keys.length) throw nonsense();
        // At most one per key, so that the index bounds the total.
        if (page.envelopes.length > page.answered) throw nonsense();
        wanted = wanted.slice(page.answered);
        envelopes.push(...page.envelopes);
        characters += lengthOf(page.envelopes);
      }
      // Merge them together, because some depend on others for verification.
      if (envelopes.length > 0) await trust.merge(envelopes as Envelope[]);
    },
    /** @throws MeshError PERMISSION_DENIED if the peer is in another mesh; INVALID_ARGUMENT for an invalid request */
    async answer(_peer, payload) {
      const request = parseInput(requestSchema, readJson(payload, "INVALID_ARGUMENT"), "introduction");
      return encodeJson(request.kind === "hello" ? greet(request) : pageOf(request.keys));
    },
  };

  /**
   * Fetches an unknown peer's member entry, and the join tokens and sponsors that lead from it to the authority or to a known
   * member. Nothing else is taken from a peer that may be a stranger.
   */
  async function verifyAdmission(peer: NodeId, ask: Ask): Promise<void> {
    const proof: Envelope[] = [];
    let node = peer;
    for (let depth = 0; !trust.view.members.has(node); depth++) {
      // The card of a node that left could otherwise sponsor its way back in.
      if (depth > MAX_SPONSORS || trust.view.revocations.has(node)) throw noMember();
      const entry = await fetchStatement(ask, `member/${node}`);
      if (!isKind(entry, "member")) throw nonsense();
      proof.push(entry.envelope);
      const { admittedBy } = entry.statement;
      if (admittedBy.kind === "authority") break;
      proof.push((await fetchStatement(ask, `join-token/${admittedBy.token}`)).envelope);
      node = admittedBy.sponsor;
    }
    await trust.merge(proof);
    if (!trust.view.members.has(peer)) throw noMember();
  }

  function greet({ meshId, hash }: Extract<Request, { kind: "hello" }>): Answer {
    if (meshId !== trust.meshId) {
      throw new MeshError("PERMISSION_DENIED", "This peer belongs to another mesh");
    }
    if (hash === trust.hash) return { kind: "same" };
    const entries = [...trust.statements()].map(({ key, digest }): [string, string] => [key, digest]);
    return { kind: "index", entries };
  }

  function pageOf(keys: readonly string[]): Answer {
    const envelopes: Envelope[] = [];
    let characters = 0;
    let answered = 0;
    for (const key of keys) {
      if (characters > PAGE_CHARACTERS) break;
      answered++;
      const found = trust.envelopes([key]);
      envelopes.push(...found);
      characters += lengthOf(found);
    }
    return { kind: "envelopes", answered, envelopes };
  }
}

/** @returns the statement, unverified @throws MeshError if the peer lacks it or sends another one */
async function fetchStatement(ask: Ask, key: string): Promise<SignedStatement> {
  const page = await exchange(ask, { kind: "fetch", keys: [key] });
  if (page.kind !== "envelopes") throw nonsense();
  if (page.envelopes.length === 0) throw noMember();
  const signed = readEnvelope(page.envelopes[0]);
  if (signed.key !== key) throw nonsense();
  return signed;
}

async function exchange(ask: Ask, request: Request): Promise<Answer> {
  const result = answerSchema.safeParse(readJson(await ask(encodeJson(request)), "DATA_LOSS"));
  if (!result.success) throw nonsense(result.error);
  return result.data;
}

function readJson(payload: Uint8Array, code: "INVALID_ARGUMENT" | "DATA_LOSS"): unknown {
  const json = decodeJson(payload);
  if (json === undefined) throw new MeshError(code, "The introduction is not valid JSON");
  return json;
}

function lengthOf(envelopes: readonly unknown[]): number {
  return JSON.stringify(envelopes).length;
}

function noMember(): MeshError {
  return new MeshError("PERMISSION_DENIED", "The peer cannot prove that it is a member of this mesh");
}

function nonsense(cause?: unknown): MeshError {
  return new MeshError("DATA_LOSS", "The peer sent an invalid response to the introduction", { cause });
}
