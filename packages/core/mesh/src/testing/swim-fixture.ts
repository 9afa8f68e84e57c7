import { seededRandom } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { type SelfReport, signSelfReport } from "../membership/local-member.ts";
import type { MemberUpdate, Version } from "../membership/member.ts";
import { Swim } from "../membership/swim.ts";
import type { SwimEffect, SwimInput } from "../membership/swim-types.ts";
import { VIEW_BUCKETS } from "../membership/view-digest.ts";
import { simulatedSigner } from "./simulated-signer.ts";

const VERSION = { bootEpoch: 1, incarnation: 0 };

/** The whole view. */
export const ALL_BUCKETS = [...Array(VIEW_BUCKETS).keys()];

/** A member's report about itself. */
export const reportOf = (
  id: NodeId,
  state: SelfReport["state"] = "alive",
  version: Version = VERSION,
): SelfReport => signSelfReport(simulatedSigner(id), id, version, state);

/** The self-report of the state machine under test. */
export const selfReport = (state: SelfReport["state"], incarnation: number) =>
  reportOf("self-0000", state, { bootEpoch: 1, incarnation });

/** A `Swim` state machine and its clock, driven by the test. */
export class SwimDriver {
  nowMs = 0;
  /** The number of signatures verified. */
  verifiedCount = 0;
  readonly disallowed = new Set<NodeId>();
  readonly withoutAddress = new Set<NodeId>();
  /** The members to which this peer should not be connected. */
  readonly unneeded = new Set<NodeId>();
  readonly effects: SwimEffect[] = [];
  readonly swim: Swim;
  readonly #unanswered: (SwimEffect & { kind: "probe" })[] = [];

  constructor(seed = 1, toleratedStallMs?: number) {
    const options = { self: "self-0000", bootEpoch: 1, syncIntervalMs: 1e9, toleratedStallMs };
    const signer = simulatedSigner("self-0000");
    const components = {
      random: seededRandom(seed),
      signer: {
        ...signer,
        verify: (...parameters: Parameters<typeof signer.verify>) => {
          this.verifiedCount++;
          return signer.verify(...parameters);
        },
      },
      hasAddress: (id: NodeId) => !this.withoutAddress.has(id),
      isNeeded: (id: NodeId) => !this.unneeded.has(id),
      isAllowed: (id: NodeId) => !this.disallowed.has(id),
    };
    this.swim = new Swim(components, options, 0);
    this.do({ kind: "tick" });
  }

  do(input: SwimInput): readonly SwimEffect[] {
    const effects = this.swim.handle(input, this.nowMs);
    this.effects.push(...effects);
    this.#unanswered.push(...effects.filter((effect) => effect.kind === "probe"));
    return effects;
  }

  /** Connects members that have introduced themselves. */
  with(...ids: NodeId[]): this {
    for (const peer of ids) {
      this.do({ kind: "connected", peer });
      this.do({ kind: "heard", peer, report: reportOf(peer), updates: [] });
    }
    return this;
  }

  /** Delivers each update in a separate message. */
  news(...updates: MemberUpdate[]): readonly SwimEffect[] {
    return updates.flatMap((update) => this.message(update));
  }

  /** Delivers all updates in one message. */
  message(...updates: MemberUpdate[]): readonly SwimEffect[] {
    return this.do({ kind: "news", peer: "teller-0000", updates });
  }

  /** Advances time, ticking whenever the state machine is due. `answers` decides which members answer probes. */
  pass(durationMs: number, answers: (id: NodeId) => boolean = () => true): void {
    const endMs = this.nowMs + durationMs;
    this.#answer(answers);
    while (this.swim.nextWakeAtMs <= endMs) {
      this.nowMs = this.swim.nextWakeAtMs;
      this.do({ kind: "tick" });
      this.#answer(answers);
    }
    this.nowMs = endMs;
  }

  #answer(answers: (id: NodeId) => boolean): void {
    // An answer may cause further probes, which the loop then sees too.
    for (const { target: peer, probe } of this.#unanswered) {
      if (!answers(peer)) continue;
      const report = reportOf(peer, "alive", this.swim.members.get(peer));
      this.do({ kind: "heard", peer, report, updates: [], probe });
    }
    this.#unanswered.length = 0;
  }

  state(id: NodeId): string | undefined {
    return this.swim.members.get(id)?.state;
  }

  broadcasts(): MemberUpdate[] {
    return this.effects.flatMap((effect) => (effect.kind === "broadcast" ? effect.updates : []));
  }

  probes(): NodeId[] {
    return this.effects.flatMap((effect) => (effect.kind === "probe" ? [effect.target] : []));
  }
}

/** An update about a member, in a version that the member has signed. */
export const about = (
  id: NodeId,
  state: MemberUpdate["state"],
  more: Partial<MemberUpdate> = {},
): MemberUpdate => {
  const version = { ...VERSION, ...more };
  return { ...reportOf(id, state === "left" ? "left" : "alive", version), id, state, ...more };
};
