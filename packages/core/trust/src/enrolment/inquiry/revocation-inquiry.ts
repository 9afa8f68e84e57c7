import {
  backoffMs,
  type Clock,
  jitter,
  type Logger,
  type Random,
  type Service,
  sleep,
} from "@pi-controller/runtime";
import { MeshError, parseInput, type RevocationQuestion } from "@pi-controller/schema";
import * as z from "zod";
import { type NodeKey, toBase64Url } from "../../crypto/index.ts";
import { claimedKey } from "../../statements/signed-statement.ts";
import { type Envelope, envelopeSchema } from "../../statements/statements.ts";
import type { Trust } from "../../statements/trust.ts";
import { revocationQuestionBytes } from "../protocol/transcript.ts";
import { askMember } from "./ask-member.ts";

/** A member that may know about a revocation that this node has missed. */
export interface Witness {
  /** Tells it from others. */
  readonly id: string;
  /** Where its API may answer, best first. */
  readonly origins: readonly string[];
}

export interface RevocationInquiryComponents {
  readonly trust: Pick<Trust, "view" | "merge">;
  readonly nodeKey: NodeKey;
  /** Members that this node has lost touch with, or never had: none, most of the time. */
  readonly witnesses: () => readonly Witness[];
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Over HTTPS, when left out. */
  readonly ask?: typeof askMember;
}

const LOOK_INTERVAL_MS = 1_000;
/** The number of addresses to try per witness in one round. */
const MAX_ORIGINS = 3;

/** A node that has just joined is not known everywhere at once. */
const UNKNOWN_AFTER = 2;

const answerSchema = z.object({
  envelopes: z.array(envelopeSchema).max(2),
  isUnknown: z.boolean().optional(),
});

export interface RevocationInquiry extends Service {
  /**
   * Members that do not know this node, though it takes itself for one: it was admitted by a node that was revoked, or lost
   * before it could tell of that. Nobody has signed this, so it is for people alone.
   */
  unknownTo(): readonly string[];
}

/**
 * Asks whether this node was revoked when it cannot reach any member. A revoked node cannot connect, so it cannot
 * learn this through the mesh. If it was not revoked, it receives the mesh secret that it lacks, for example after
 * its card was restored from an older copy. The responses are verified like all statements.
 */
export function revocationInquiry(components: RevocationInquiryComponents): RevocationInquiry {
  const { ask = askMember, clock, logger, nodeKey, random, trust } = components;
  let schedule: InquirySchedule = new Map();
  let stopping = new AbortController();
  let running: Promise<void> = Promise.resolve();
  /** Members that said that they know no such node, and how often in a row. */
  const timesUnknown = new Map<string, number>();
  let isReported = false;

  return {
    name: "revocation inquiry",
    async start() {
      stopping = new AbortController();
      running = run(stopping.signal);
    },
    async stop() {
      stopping.abort();
      await running;
    },
    unknownTo,
  };

  function unknownTo(): readonly string[] {
    return [...timesUnknown].flatMap(([id, times]) => (times >= UNKNOWN_AFTER ? [id] : []));
  }

  /** Never rejects. */
  async function run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await sleep(clock, LOOK_INTERVAL_MS, signal);
        await look(signal);
      } catch (error) {
        if (!signal.aborted) logger.error({ error }, "Whether this node was revoked could not be found out");
      }
    }
  }

  /** Asks one witness at most. @throws MeshError when what it was told cannot be stored */
  async function look(signal: AbortSignal): Promise<void> {
    // It knows; what comes of that is not decided here.
    if (!trust.view.members.has(nodeKey.node)) return;
    const witnesses = components.witnesses();
    const ids = witnesses.map(({ id }) => id);
    // A member that is in reach again knows this node.
    for (const known of timesUnknown.keys()) if (!ids.includes(known)) timesUnknown.delete(known);
    schedule = follow(schedule, ids, clock.monotonic(), random);
    const id = nextToAsk(schedule, clock.monotonic());
    if (id === undefined) return;
    const origins = witnesses.find((witness) => witness.id === id)?.origins ?? [];
    try {
      for (const origin of origins.slice(0, MAX_ORIGINS)) {
        if (signal.aborted || (await askAt(origin, id, signal))) break;
      }
    } finally {
      schedule = afterAsking(schedule, id, clock.monotonic(), random);
    }
  }

  /** @returns whether a member answered there */
  async function askAt(origin: string, id: string, signal: AbortSignal): Promise<boolean> {
    let envelopes: readonly Envelope[];
    let isUnknown: boolean | undefined;
    try {
      const answer = await ask(origin, question(), signal);
      ({ envelopes, isUnknown } = parseInput(answerSchema, answer, "answer about a revocation"));
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      logger.debug({ origin, reason: error.message }, "A member out of reach could not be asked");
      return false;
    }
    note(id, isUnknown === true);
    // Nothing else is taken from a sender that has not proven its identity.
    const keys = ["revocation", "departure", "mesh-secret"].map((kind) => `${kind}/${nodeKey.node}`);
    const own = envelopes.filter((envelope) => keys.includes(claimedKey(envelope) ?? ""));
    if (own.length > 0) await trust.merge(own);
    return true;
  }

  function note(id: string, isUnknown: boolean): void {
    if (isUnknown) timesUnknown.set(id, (timesUnknown.get(id) ?? 0) + 1);
    else timesUnknown.clear();
    const members = unknownTo();
    if (members.length > 0 && !isReported) {
      logger.warn(
        { members },
        "The mesh does not know this node: the one that admitted it was revoked, or lost. Have it leave the mesh, and add it again",
      );
    }
    isReported = members.length > 0;
  }

  function question(): RevocationQuestion {
    const bytes = revocationQuestionBytes(trust.view.meshId, nodeKey.node);
    return { node: nodeKey.node, signature: toBase64Url(nodeKey.sign(bytes)) };
  }
}

/** When somebody out of reach is to be asked. Monotonic ms. */
export interface Inquiry {
  readonly asked: number;
  readonly dueMs: number;
}

/** By the id of the witness. */
export type InquirySchedule = ReadonlyMap<string, Inquiry>;

/** Most connections that break come back before this. */
const FIRST_MS = 2_000;
const JITTER_FRACTION = 0.2;
/** A member that is switched off for good costs the others one attempt in ten minutes. */
const AGAIN = { initialMs: 5_000, maximumMs: 10 * 60_000, jitterFraction: JITTER_FRACTION };

/**
 * Pure: the schedule as of now, for those who are out of reach now. A member that is back in reach is forgotten: it tells what it
 * knows over its connection.
 */
export function follow(
  schedule: InquirySchedule,
  outOfReach: readonly string[],
  nowMs: number,
  random: Random,
): InquirySchedule {
  const fresh = () => ({ asked: 0, dueMs: nowMs + jitter(random, FIRST_MS, JITTER_FRACTION) });
  return new Map(outOfReach.map((id) => [id, schedule.get(id) ?? fresh()]));
}

/** Pure: who is to be asked now. The one that was asked least often comes first: it was in reach last. */
export function nextToAsk(schedule: InquirySchedule, nowMs: number): string | undefined {
  const due = [...schedule].filter(([, { dueMs }]) => dueMs <= nowMs);
  due.sort(([, one], [, other]) => one.asked - other.asked || one.dueMs - other.dueMs);
  return due[0]?.[0];
}

/** Pure: the schedule after somebody was asked, to be asked again after a growing pause. */
export function afterAsking(
  schedule: InquirySchedule,
  id: string,
  nowMs: number,
  random: Random,
): InquirySchedule {
  const asked = (schedule.get(id)?.asked ?? 0) + 1;
  return new Map(schedule).set(id, { asked, dueMs: nowMs + backoffMs(asked, AGAIN, random) });
}
