import { isConfirmedBy, type NodeId, type TimeSource } from "@pi-controller/schema";
import { AGREEMENT_MS, agreedTime } from "../statements/majority-clock.ts";
import { askForTime, MAX_ASKED, type TimeReportComponents } from "./time-reports.ts";

const ASK_AGAIN_MS = 60_000;

export interface VotingClocksComponents extends TimeReportComponents {
  /** The machine clocks of the other members; see `OtherClocks`. */
  readonly clocks: () => ReadonlyMap<NodeId, number>;
}

interface Verdict {
  /** The clock that was judged. After a boot or a jump, a node is judged again. */
  readonly offsetMs: number;
  readonly mayVote: boolean;
  /** The time that the node has said it uses. */
  readonly reportedOffsetMs?: number | undefined;
  readonly hasTimeServer?: boolean;
  /** When to ask the node again, on the monotonic clock. */
  readonly untilMs: number;
}

/**
 * Selects the clocks that count towards the majority's time. Pis that boot together show the same stale time, and must not
 * outvote a node that knows better. So a node whose clock disagrees is asked which time it uses, and that counts only if its
 * source is as good as this node's. While all clocks agree, nobody is asked.
 */
export class VotingClocks {
  readonly #components: VotingClocksComponents;
  #verdicts = new Map<NodeId, Verdict>();

  constructor(components: VotingClocksComponents) {
    this.#components = components;
  }

  /** @param ownOffsetMs this node's own clock, in the same form as the others */
  select(ownOffsetMs: number): ReadonlyMap<NodeId, number> {
    const { clocks } = this.#components;
    const voting = new Map<NodeId, number>();
    for (const [node, offsetMs] of clocks()) {
      // Remembered, so that these clocks outvote this node's at once if that jumps.
      if (agree(offsetMs, ownOffsetMs))
        this.#verdicts.set(node, { offsetMs, mayVote: true, untilMs: Infinity });
      const verdict = this.#verdictOn(node, offsetMs);
      if (verdict?.mayVote === true) voting.set(node, verdict.reportedOffsetMs ?? offsetMs);
    }
    return voting;
  }

  /** The Unix time in ms that a node uses, if it had to be asked. */
  reportedNow(node: NodeId): number | undefined {
    const offsetMs = this.#verdicts.get(node)?.reportedOffsetMs;
    return offsetMs === undefined ? undefined : Math.floor(this.#components.clock.monotonic() + offsetMs);
  }

  /** The time of the disagreeing nodes that a time server has set, in the form of the clocks. Undefined if there is none. */
  timeServerOffsetMs(): number | undefined {
    const verdicts = [...this.#components.clocks()].map(([node, offsetMs]) =>
      this.#verdictOn(node, offsetMs),
    );
    return agreedTime(verdicts.flatMap((each) => (each?.hasTimeServer ? (each.reportedOffsetMs ?? []) : [])));
  }

  /** Call it when this node has got its time from a new source. */
  reset(): void {
    this.#verdicts = new Map();
  }

  /** Asks some of the nodes whose clocks disagree with this node's. @returns whether any was asked */
  async review(own: { readonly source: TimeSource; readonly offsetMs: number }): Promise<boolean> {
    const { clock, clocks } = this.#components;
    // Answers that arrive after a reset are dropped with this map.
    const verdicts = this.#verdicts;
    const atMs = clock.monotonic();
    const due = [...clocks()].filter(([node, offsetMs]) => {
      if (agree(offsetMs, own.offsetMs)) return false;
      const verdict = this.#verdictOn(node, offsetMs);
      return verdict === undefined || atMs >= verdict.untilMs;
    });
    const judge = async ([node, offsetMs]: readonly [NodeId, number]): Promise<void> => {
      const report = await askForTime(this.#components, node);
      const untilMs = atMs + ASK_AGAIN_MS;
      if (report === undefined) {
        verdicts.set(node, { offsetMs, mayVote: false, untilMs });
        return;
      }
      verdicts.set(node, {
        offsetMs,
        mayVote: rankOf(report.source) >= rankOf(own.source),
        reportedOffsetMs: report.offsetMs,
        hasTimeServer: report.source === "time-server",
        // A waiting node is about to change its time.
        untilMs: report.source === null ? atMs : untilMs,
      });
    };
    await Promise.all(due.slice(0, MAX_ASKED).map(judge));
    return due.length > 0;
  }

  #verdictOn(node: NodeId, offsetMs: number): Verdict | undefined {
    const verdict = this.#verdicts.get(node);
    return verdict !== undefined && agree(verdict.offsetMs, offsetMs) ? verdict : undefined;
  }
}

function agree(oneMs: number, otherMs: number): boolean {
  return Math.abs(oneMs - otherMs) <= AGREEMENT_MS;
}

function rankOf(source: TimeSource | null): number {
  if (source === null) return 0;
  return isConfirmedBy(source) ? 2 : 1;
}
