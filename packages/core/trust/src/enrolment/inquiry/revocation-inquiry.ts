import {
  backoffMs,
  type Clock,
  jitter,
  type Logger,
  type Random,
  type Service,
  sleep,
  sleepUntilWoken,
  type Unsubscribe,
} from "@pi-controller/runtime";
import {
  MeshError,
  type MoveTicket,
  moveTicketSchema,
  parseInput,
  type RevocationQuestion,
} from "@pi-controller/schema";
import * as z from "zod";
import { type NodeKey, toBase64Url } from "../../crypto/index.ts";
import { claimedKey } from "../../statements/signed-statement.ts";
import { type Envelope, envelopeSchema } from "../../statements/statements.ts";
import type { Trust } from "../../statements/trust.ts";
import { revocationQuestionBytes } from "../protocol/transcript.ts";
import { askMember } from "./ask-member.ts";

/** A member that may know about a revocation that this node has missed. */
export interface Witness {
  /** Unique among witnesses. */
  readonly id: string;
  /** Candidate origins of its API, best first. */
  readonly origins: readonly string[];
}

export interface RevocationInquiryComponents {
  readonly trust: Pick<Trust, "view" | "merge">;
  readonly nodeKey: NodeKey;
  /** Members that this node cannot reach; usually none. */
  readonly witnesses: () => readonly Witness[];
  /** Calls back whenever the witnesses may have changed. */
  readonly observeWitnesses: (listener: () => void) => Unsubscribe;
  /** Whether some member runs another protocol, and so cannot have heard of recent admissions. Defaults to never. */
  readonly isSplit?: () => boolean;
  /** Verifies a ticket that the API at `origin` has offered, and moves this node. @throws MeshError if it is not genuine */
  readonly onTicket?: (ticket: MoveTicket, origin: string) => Promise<void>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Defaults to HTTPS. */
  readonly ask?: typeof askMember;
}

const LOOK_INTERVAL_MS = 1_000;
/** The longest wait. Only a safety net, since every change ends the wait. */
const IDLE_INTERVAL_MS = 10 * 60_000;
/** The number of addresses to try per witness in one round. */
const MAX_ORIGINS = 3;

/** A new member takes a moment to become known everywhere. */
const UNKNOWN_AFTER = 2;

const answerSchema = z.object({
  envelopes: z.array(envelopeSchema).max(2),
  isUnknown: z.boolean().optional(),
  ticket: moveTicketSchema.optional(),
});

export interface RevocationInquiry extends Service {
  /**
   * Members that do not recognize this node, because its sponsor was revoked, or was lost before it could spread the
   * admission. This is unsigned, so it is for display only.
   */
  unknownTo(): readonly string[];
}

/**
 * Asks whether this node was revoked when it cannot reach any member. A revoked node cannot connect, so it cannot
 * learn this through the mesh. The responses are verified like all statements.
 */
export function revocationInquiry(components: RevocationInquiryComponents): RevocationInquiry {
  const { ask = askMember, clock, logger, nodeKey, random, trust } = components;
  let schedule: InquirySchedule = new Map();
  let stopping = new AbortController();
  let running: Promise<void> = Promise.resolve();
  /** How many times in a row each member has reported this node as unknown. */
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
        const pauseMs =
          timeUntilDueMs(schedule, components.witnesses(), clock.monotonic()) - LOOK_INTERVAL_MS;
        if (pauseMs > 0) await sleepUntilWoken(clock, pauseMs, components.observeWitnesses, signal);
      } catch (error) {
        if (!signal.aborted) logger.error({ error }, "Failed to check whether this node was revoked");
      }
    }
  }

  /** Asks at most one witness. @throws as `Trust.merge` */
  async function look(signal: AbortSignal): Promise<void> {
    // The node already knows that it is no longer a member; that is handled elsewhere.
    if (!trust.view.members.has(nodeKey.node)) return;
    const witnesses = components.witnesses();
    const ids = witnesses.map(({ id }) => id);
    // A member that is reachable again must know this node.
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

  /** @returns whether a member responded */
  async function askAt(origin: string, id: string, signal: AbortSignal): Promise<boolean> {
    let envelopes: readonly Envelope[];
    let isUnknown: boolean | undefined;
    let ticket: MoveTicket | undefined;
    try {
      const answer = await ask(origin, signedQuestion(trust.view.meshId, nodeKey), signal);
      ({ envelopes, isUnknown, ticket } = parseInput(answerSchema, answer, "revocation check response"));
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      logger.debug({ origin, reason: error.message }, "Failed to query a disconnected member");
      return false;
    }
    note(id, isUnknown === true && !components.isSplit?.());
    if (ticket !== undefined) await followTicket(components, ticket, origin);
    // Nothing else is taken from a sender that has not proven its identity.
    const keys = ["revocation", "departure"].map((kind) => `${kind}/${nodeKey.node}`);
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
        "The mesh does not know this node. Turn on the node that admitted it. If that node was revoked or lost, make this node leave the mesh, and add it again",
      );
    }
    isReported = members.length > 0;
  }
}

/** Never rejects, because anybody can answer with a ticket. */
async function followTicket(
  { logger, onTicket }: RevocationInquiryComponents,
  ticket: MoveTicket,
  origin: string,
): Promise<void> {
  await onTicket?.(ticket, origin).catch((error: unknown) => {
    logger.warn({ origin, error }, "Did not follow an invitation to move to a mesh with new keys");
  });
}

function signedQuestion(meshId: string, nodeKey: NodeKey): RevocationQuestion {
  const bytes = revocationQuestionBytes(meshId, nodeKey.node);
  return { node: nodeKey.node, signature: toBase64Url(nodeKey.sign(bytes)) };
}

/** When to ask an unreachable member next, in monotonic time. */
export interface Inquiry {
  readonly asked: number;
  readonly dueMs: number;
}

/** By the id of the witness. */
export type InquirySchedule = ReadonlyMap<string, Inquiry>;

/** Most broken connections recover within this time. */
const FIRST_MS = 2_000;
const JITTER_FRACTION = 0.2;
/** A permanently offline member costs the others one attempt every ten minutes. */
const AGAIN = { initialMs: 5_000, maximumMs: 10 * 60_000, jitterFraction: JITTER_FRACTION };

/**
 * Updates the schedule to match the currently unreachable members. A member that is reachable again is dropped, because
 * its statements arrive over the connection.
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

/** Picks the next due member. The least-asked one comes first, because it was reachable most recently. */
export function nextToAsk(schedule: InquirySchedule, nowMs: number): string | undefined {
  const due = [...schedule].filter(([, { dueMs }]) => dueMs <= nowMs);
  due.sort(([, one], [, other]) => one.asked - other.asked || one.dueMs - other.dueMs);
  return due[0]?.[0];
}

/** How long until a witness is due; 0 if the witnesses changed while one was being asked. */
function timeUntilDueMs(schedule: InquirySchedule, witnesses: readonly Witness[], nowMs: number): number {
  if (witnesses.length !== schedule.size) return 0;
  const waitsMs = witnesses.map(({ id }) => (schedule.get(id)?.dueMs ?? nowMs) - nowMs);
  return Math.min(IDLE_INTERVAL_MS, ...waitsMs);
}

/** Reschedules a member after it was asked, with backoff. */
export function afterAsking(
  schedule: InquirySchedule,
  id: string,
  nowMs: number,
  random: Random,
): InquirySchedule {
  const asked = (schedule.get(id)?.asked ?? 0) + 1;
  return new Map(schedule).set(id, { asked, dueMs: nowMs + backoffMs(asked, AGAIN, random) });
}
