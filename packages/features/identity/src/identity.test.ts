import { randomBytes } from "node:crypto";
import type { Introduction } from "@pi-controller/mesh";
import { simulatedSigner } from "@pi-controller/mesh/simulated";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError, type NodeMachine, type SignOfLife } from "@pi-controller/schema";
import { beforeEach, describe, expect, it } from "vitest";
import { type DuplicateWatch, duplicateWatch } from "./duplicate-watch.ts";
import { ownRun } from "./own-run.ts";
import { makeSign, overlapOf, readSign } from "./sign-of-life.ts";

const NODE = "12D3KooWNode";
const MEMBER = "12D3KooWMember";
const agreeable: Introduction = { introduce: async () => {}, answer: async () => new Uint8Array() };
/** The duplicates that the watching member has detected. */
const found: (readonly NodeMachine[] | undefined)[] = [];
let clock: VirtualClock;
/** The machines' wall clock. */
let wallMs = 0;
let member: DuplicateWatch;

beforeEach(() => {
  found.length = 0;
  clock = new VirtualClock();
  member = watchOf(MEMBER);
});

/** One run of a node's peer; copies of a card have the same id and key. */
function watchOf(node: string): DuplicateWatch {
  const signer = simulatedSigner(node);
  const describe = () => ({ hostName: "pi", urls: [], startedAt: new Date(wallMs).toISOString() });
  return duplicateWatch({
    introduction: agreeable,
    run: ownRun(node, signer, describe, randomBytes(16).toString("hex")),
    signer,
    duplicates: {
      of: () => undefined,
      report: (about, signs) => void found.push(overlapOf(signer, about, signs)),
    },
    clock,
    logger: silentLogger,
  });
}

/** A new connection between the member and a machine, as the member sees it. */
function connect(machine: Introduction): Promise<void> {
  return member.introduce(NODE, (payload) => machine.answer(MEMBER, payload));
}

describe("a member that watches a node", () => {
  it("detects two machines as soon as the first one responds again", async () => {
    const [original, copy] = [watchOf(NODE), watchOf(NODE)];
    await connect(original);
    await connect(copy);
    expect(found).toEqual([]);
    await connect(original);
    expect(found).toHaveLength(1);
    expect(new Set(found[0]?.map(({ run }) => run)).size).toBe(2);
  });

  it("does not mistake restarts, reconnections or clock jumps for a duplicate", async () => {
    for (let start = 0; start < 5; start++) {
      const run = watchOf(NODE);
      for (let connection = 0; connection < 3; connection++) {
        await connect(run);
        wallMs += (connection - 1) * 365 * 86_400_000;
      }
    }
    expect(found).toEqual([]);
  });

  it("does not mistake a late response from an old process for a duplicate", async () => {
    const before = watchOf(NODE);
    await connect(before);
    const answered = Promise.withResolvers<void>();
    const late = member.introduce(NODE, async (payload) => {
      const answer = await before.answer(MEMBER, payload);
      await answered.promise;
      return answer;
    });
    await connect(watchOf(NODE));
    answered.resolve();
    await late;
    expect(found).toEqual([]);
  });

  it("suspects no duplicate if the connection ends before the sign of life", async () => {
    await expect(
      connect({
        ...agreeable,
        answer: async () => {
          throw new MeshError("UNAVAILABLE", "The connection is gone");
        },
      }),
    ).rejects.toThrow("gone");
    expect(found).toEqual([]);
  });
});

describe("a proof that a node runs on two machines", () => {
  const signer = simulatedSigner(NODE);
  const challenge = "0".repeat(64);

  function answerOf(run: string, to: SignOfLife | undefined, by = signer, node = NODE): SignOfLife {
    const machine = { run: run.repeat(32), hostName: "pi", urls: [], startedAt: "2026-01-01T00:00:00.000Z" };
    const digest = to === undefined ? challenge : (readSign(signer, NODE, to)?.digest ?? challenge);
    return makeSign(by, { node, challenge: digest, machine });
  }

  it("is valid only as a chain of three signs of life from alternating runs", () => {
    const first = answerOf("a", undefined);
    const second = answerOf("b", first);
    const third = answerOf("a", second);
    expect(overlapOf(signer, NODE, [first, second, third])).toHaveLength(2);
    const none: readonly (readonly SignOfLife[])[] = [
      [first, second],
      [first, second, third, third],
      [third, second, first],
      [first, second, first],
      // Two restarts in a row.
      [first, second, answerOf("c", second)],
      [first, answerOf("a", first), third],
      // Signed by another node, or describing another node.
      [first, second, answerOf("a", second, simulatedSigner(MEMBER))],
      [first, second, answerOf("a", second, signer, MEMBER)],
      [first, second, { ...third, text: third.text.replace("2026", "2027") }],
      [first, second, { ...third, text: "{" }],
    ];
    for (const signs of none) expect(overlapOf(signer, NODE, signs)).toBeUndefined();
  });
});
