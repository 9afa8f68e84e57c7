import { Emitter, seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { DAY_MS, MeshError, type RevocationQuestion } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { toBase64Url } from "../../crypto/index.ts";
import { departureStatement, revocationStatements } from "../../statements/building/revocation.ts";
import type { Trust } from "../../statements/trust.ts";
import { TEST_START_MS, type TestMesh, testMesh } from "../../testing/mesh.ts";
import { type TestNode, testNode } from "../../testing/nodes.ts";
import { revocationAnswers } from "../member/revocations.ts";
import { revocationQuestionBytes } from "../protocol/transcript.ts";
import {
  afterAsking,
  follow,
  type InquirySchedule,
  nextToAsk,
  type RevocationInquiry,
  revocationInquiry,
  type Witness,
} from "./revocation-inquiry.ts";

const ADDRESS = "192.0.2.1";
const [lost, other] = [testNode("lost"), testNode("other")];
let mesh: TestMesh;
/** The trust state of the unreachable node. */
let known: Trust;
let answerTo: ReturnType<typeof revocationAnswers>;
let clock: VirtualClock;

beforeEach(async () => {
  mesh = await testMesh();
  clock = new VirtualClock(TEST_START_MS);
  const user = mesh.authority.user.user.id;
  for (const { node, key } of [lost, other]) {
    const boxKey = toBase64Url(key.box.publicKey);
    const entry = { kind: "member" as const, node, boxKey, admittedBy: { kind: "authority" as const, user } };
    await mesh.trust.publish([mesh.trust.sign(entry, [mesh.authority])]);
  }
  known = mesh.another();
  answerTo = revocationAnswers({ trust: mesh.trust, clock });
});
afterEach(() => mesh.dispose());

async function revoke({ node }: TestNode): Promise<void> {
  const { authority, trust } = mesh;
  await trust.publish(revocationStatements(trust, trust.view, node, "stolen", authority));
}

function questionOf({ node, key }: TestNode, meshId = mesh.trust.view.meshId): RevocationQuestion {
  return { node, signature: toBase64Url(key.sign(revocationQuestionBytes(meshId, node))) };
}

describe("revocationAnswers", () => {
  it("return only the proof of revocation to a revoked node", async () => {
    await revoke(lost);
    const { envelopes } = answerTo(questionOf(lost), { address: ADDRESS });
    expect(envelopes).toEqual(mesh.trust.envelopes([`revocation/${lost.node}`]));
    expect(envelopes).toHaveLength(1);
  });

  it("return nothing to a member", async () => {
    await revoke(other);
    expect(answerTo(questionOf(lost), { address: ADDRESS })).toEqual({ envelopes: [] });
  });

  it("tell an unknown node that it is not a member", () => {
    expect(answerTo(questionOf(testNode("stranger")), { address: ADDRESS })).toEqual({
      envelopes: [],
      isUnknown: true,
    });
  });

  it("do not call a node unknown while members with another protocol may have admitted it", () => {
    answerTo = revocationAnswers({ trust: mesh.trust, clock, isSplit: () => true });
    expect(answerTo(questionOf(testNode("stranger")), { address: ADDRESS })).toEqual({ envelopes: [] });
  });

  it("return nothing for a forged request or one from another mesh", async () => {
    await revoke(lost);
    const questions = [
      { ...questionOf(other), node: testNode("stranger").node },
      { ...questionOf(other), node: lost.node },
      { ...questionOf(lost), signature: "A".repeat(86) },
      questionOf(lost, "0".repeat(32)),
    ];
    for (const question of questions)
      expect(answerTo(question, { address: ADDRESS })).toEqual({ envelopes: [] });
  });

  it("are rate-limited per address and in total", async () => {
    await revoke(lost);
    const given = (address: (index: number) => string) => {
      let count = 0;
      for (let index = 0; index < 1_000; index++) {
        try {
          count += answerTo(questionOf(lost), { address: address(index) }).envelopes.length;
        } catch (error) {
          expect(error).toMatchObject({
            code: "RESOURCE_EXHAUSTED",
            details: { retryAfterMs: expect.any(Number) },
          });
        }
      }
      return count;
    };
    expect(given(() => ADDRESS)).toBe(10);
    expect(given((index) => `192.0.${index >> 8}.${index & 255}`)).toBeLessThanOrEqual(50);
    await clock.advance(60_000);
    expect(given(() => ADDRESS)).toBe(10);
  });
});

describe("RevocationInquiry", () => {
  const asked: string[] = [];
  const changes = new Emitter<void>((error) => expect.unreachable(String(error)));
  let inquiry: RevocationInquiry | undefined;
  let isSplit = false;
  afterEach(async () => {
    await inquiry?.stop();
    asked.length = 0;
    isSplit = false;
  });

  /** Starts the unreachable node's inquiry. Every witness responds with the result of `answer`. */
  async function start(
    witnesses: readonly Witness[],
    answer: (question: RevocationQuestion, origin: string, signal: AbortSignal) => unknown = (question) =>
      answerTo(question, { address: ADDRESS }),
    trust: Pick<Trust, "view" | "merge"> = known,
  ): Promise<void> {
    inquiry = revocationInquiry({
      trust,
      nodeKey: lost.key,
      witnesses: () => witnesses,
      isSplit: () => isSplit,
      observeWitnesses: (listener) => changes.on(listener),
      clock,
      random: seededRandom(1),
      logger: silentLogger,
      async ask(origin, question, signal) {
        asked.push(origin);
        return answer(question, origin, signal);
      },
    });
    await inquiry.start(new AbortController().signal);
  }

  const isRevoked = () => known.view.revocations.has(lost.node) && !known.view.members.has(lost.node);
  const member: Witness = { id: other.node, origins: ["https://other"] };

  it("learns of its own revocation from a disconnected member, and then stops", async () => {
    await revoke(lost);
    await start([member]);
    await clock.advance(5_000);
    expect(isRevoked()).toBe(true);
    expect(asked).toEqual(["https://other"]);
    await clock.advance(3_600_000);
    expect(asked).toHaveLength(1);
  });

  it("tracks which disconnected members do not know its node", async () => {
    const witnesses = [member];
    let isUnknown = true;
    await start(witnesses, () => (isUnknown ? { envelopes: [], isUnknown } : { envelopes: [] }));
    await clock.advance(3_000);
    // It may just not have heard of it yet.
    expect(inquiry?.unknownTo()).toEqual([]);
    await clock.advance(30_000);
    expect(inquiry?.unknownTo()).toEqual([other.node]);
    isUnknown = false;
    await clock.advance(3_600_000);
    expect(inquiry?.unknownTo()).toEqual([]);
    isUnknown = true;
    await clock.advance(3_600_000);
    expect(inquiry?.unknownTo()).toEqual([other.node]);
    witnesses.pop();
    changes.emit();
    await clock.advance(2_000);
    expect(inquiry?.unknownTo()).toEqual([]);
  });

  it("does not report members of another protocol that do not know this node", async () => {
    isSplit = true;
    await start([member], () => ({ envelopes: [], isUnknown: true }));
    await clock.advance(3_600_000);
    expect(inquiry?.unknownTo()).toEqual([]);
  });

  it("sends no queries while all members are connected", async () => {
    await start([]);
    await clock.advance(3_600_000);
    expect(asked).toEqual([]);
  });

  it("stays idle until a member disconnects", async () => {
    const witnesses: Witness[] = [];
    await start(witnesses);
    const { timersSet } = clock;
    await clock.advance(60_000);
    expect(clock.timersSet - timersSet).toBe(1);
    witnesses.push(member);
    changes.emit();
    await clock.advance(5_000);
    expect(asked).toEqual(["https://other"]);
  });

  it("sleeps between attempts while a member stays down, and wakes for another one", async () => {
    const witnesses = [member];
    await start(witnesses);
    const { timersSet } = clock;
    await clock.advance(3_600_000);
    expect(clock.timersSet - timersSet).toBeLessThan(100);
    witnesses.push({ id: mesh.node.node, origins: ["https://first"] });
    changes.emit();
    await clock.advance(5_000);
    expect(asked).toContain("https://first");
  });

  it("notices a member that disconnected while another was being queried", async () => {
    const witnesses = [member];
    await start(witnesses, () => {
      witnesses[0] = { id: mesh.node.node, origins: ["https://first"] };
      changes.emit();
      return { envelopes: [] };
    });
    await clock.advance(7_000);
    expect(asked).toEqual(["https://other", "https://first"]);
  });

  it("retries on all of a member's addresses until one responds", async () => {
    await revoke(lost);
    let isUp = false;
    await start([{ id: other.node, origins: ["https://old", "https://new"] }], (question, origin) => {
      if (!isUp || origin === "https://old") throw new MeshError("UNAVAILABLE", "nobody there");
      return answerTo(question, { address: ADDRESS });
    });
    await clock.advance(60_000);
    expect(isRevoked()).toBe(false);
    isUp = true;
    await clock.advance(120_000);
    expect(isRevoked()).toBe(true);
    expect(new Set(asked)).toEqual(new Set(["https://old", "https://new"]));
  });

  it("ignores forged and irrelevant responses", async () => {
    await revoke(other);
    const forged = departureStatement(mesh.trust, mesh.trust.view, mesh.node.key);
    const [entry] = mesh.trust.envelopes([`member/${lost.node}`]);
    const [ofOther] = mesh.trust.envelopes([`revocation/${other.node}`]);
    const lies = [
      { envelopes: [{ ...ofOther, statement: ofOther?.statement.replaceAll(other.node, lost.node) }] },
      { envelopes: [forged, ofOther] },
      { envelopes: [entry, entry, entry] },
      { envelopes: [{ statement: "{", signatures: entry?.signatures }] },
      { envelopes: "all" },
      "no",
      undefined,
    ];
    const before = known.hash;
    await start([member], () => lies[asked.length % lies.length]);
    await clock.advance(6 * 3_600_000);
    expect(asked.length).toBeGreaterThan(lies.length);
    // Even valid statements about other nodes are ignored, because the sender has not proven its identity.
    expect(known.hash).toBe(before);
    expect(known.view.members.has(lost.node)).toBe(true);
  });

  it("keeps backing off when it cannot store the response", async () => {
    await revoke(lost);
    const full = {
      view: known.view,
      merge: () => Promise.reject(new MeshError("UNAVAILABLE", "the disk is full")),
    };
    await start([member], undefined, full);
    await clock.advance(60_000);
    expect(asked.length).toBeGreaterThan(1);
    expect(asked.length).toBeLessThan(6);
  });

  it("aborts a running query when it is stopped", async () => {
    const given = Promise.withResolvers<never>();
    await start([member], (_question, _origin, signal) => {
      signal.addEventListener("abort", () => given.reject(new MeshError("UNAVAILABLE", "given up")));
      return given.promise;
    });
    await clock.advance(5_000);
    expect(asked).toHaveLength(1);
    await inquiry?.stop();
  });
});

/** Records who is asked and when, polling once a second while the same members stay unreachable. */
function run(
  outOfReach: (nowMs: number) => readonly string[],
  untilMs: number,
): { id: string; atMs: number }[] {
  const random = seededRandom(1);
  const asked: { id: string; atMs: number }[] = [];
  let schedule: InquirySchedule = new Map();
  for (let nowMs = 0; nowMs <= untilMs; nowMs += 1_000) {
    schedule = follow(schedule, outOfReach(nowMs), nowMs, random);
    const id = nextToAsk(schedule, nowMs);
    if (id === undefined) continue;
    asked.push({ id, atMs: nowMs });
    schedule = afterAsking(schedule, id, nowMs, random);
  }
  return asked;
}

describe("the inquiry schedule", () => {
  it("queries promptly, but skips a member that was only briefly disconnected", () => {
    const asked = run((nowMs) => (nowMs < 2_000 ? ["one", "other"] : ["other"]), 4_000);
    expect(asked.map(({ id }) => id)).toEqual(["other"]);
    expect(asked[0]?.atMs).toBeLessThanOrEqual(3_000);
  });

  it("backs off to ten minutes for a member that stays down", () => {
    const asked = run(() => ["one"], DAY_MS);
    expect(asked.length).toBeGreaterThan(DAY_MS / (12 * 60_000));
    expect(asked.length).toBeLessThan(DAY_MS / (8 * 60_000) + 10);
  });

  it("queries a newly disconnected member before those that have long been down", () => {
    const lostAtMs = 3_600_000;
    const asked = run((nowMs) => (nowMs < lostAtMs ? ["gone"] : ["gone", "lost"]), lostAtMs + 20_000);
    const since = asked.filter(({ atMs }) => atMs >= lostAtMs);
    expect(since.filter(({ id }) => id === "lost").length).toBeGreaterThanOrEqual(2);
    expect(since.find(({ id }) => id === "lost")?.atMs).toBeLessThanOrEqual(lostAtMs + 4_000);
  });

  it("resets the backoff for a member that reconnected in between", () => {
    const away = (nowMs: number) => nowMs < 3_600_000 || nowMs >= 3_700_000;
    const asked = run((nowMs) => (away(nowMs) ? ["one"] : []), 3_705_000);
    expect(asked.at(-1)?.atMs).toBeGreaterThan(3_700_000);
  });
});
