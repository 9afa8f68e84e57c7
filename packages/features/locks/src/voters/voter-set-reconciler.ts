import type { MeshContext } from "@pi-controller/feature";
import { jitter, Reconciler, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { KnownSet } from "../protocol/known-set.ts";
import type { LockTiming } from "../protocol/timing.ts";
import type { Transport } from "../protocol/transport.ts";
import { majorityOf, nodesOf } from "../protocol/voter-set.ts";
import type { VoterHealth } from "./plan.ts";
import type { SetChanger } from "./set-changer.ts";
import { isSeated, surveyVoters, type VoterStatus } from "./survey.ts";

interface VoterSetReconcilerComponents
  extends Pick<MeshContext, "clock" | "logger" | "membership" | "random"> {
  readonly self: NodeId;
  readonly known: KnownSet;
  readonly transport: Transport;
  readonly changer: SetChanger;
}

/** While this node is a voter: finishes handovers, grows the set, and replaces lost voters. On other nodes it is idle. */
export class VoterSetReconciler {
  readonly #components: VoterSetReconcilerComponents;
  readonly #timing: LockTiming;
  readonly #reconciler: Reconciler;
  readonly #timer: SingleTimer;
  readonly #subscriptions = new Subscriptions();
  #missingSinceMs = new Map<NodeId, number>();

  constructor(components: VoterSetReconcilerComponents, timing: LockTiming) {
    this.#components = components;
    this.#timing = timing;
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#check().finally(() => this.#schedule()),
      failureMessage: "Could not check the lock voters",
      retry: false,
    });
    this.#timer = new SingleTimer(components.clock, () => this.#reconciler.trigger());
  }

  start(): void {
    this.#subscriptions.add(
      this.#components.known.observe(() => this.#schedule()),
      this.#timer,
    );
    this.#schedule();
  }

  stop(): void {
    this.#reconciler.stop();
    this.#subscriptions.end();
  }

  #schedule(): void {
    const { known, random, self } = this.#components;
    if (this.#reconciler.isStopped || !nodesOf(known.current?.voters ?? []).includes(self)) return;
    // The jitter keeps the voters from proposing at the same moment.
    this.#timer.ensure(jitter(random, this.#timing.checkIntervalMs, 0.5));
  }

  async #check(): Promise<void> {
    const { changer, clock, known, transport } = this.#components;
    const set = known.current;
    if (set === undefined) return;
    const statuses = await surveyVoters(transport, set);
    if (known.current !== set || this.#reconciler.isStopped) return;
    void known.publish();
    this.#missingSinceMs = new Map(
      statuses
        .filter((status) => !isSeated(status))
        .map(({ node }) => [node, this.#missingSinceMs.get(node) ?? clock.monotonic()]),
    );
    if (statuses.some(({ state }) => state === "joining")) await changer.complete(set);
    if (statuses.filter(isSeated).length < majorityOf(statuses.length)) return;
    await changer.improve(
      set,
      statuses.map((status) => ({ node: status.node, health: this.#healthOf(status) })),
    );
  }

  #healthOf({ node, state }: VoterStatus): VoterHealth {
    const { clock, membership } = this.#components;
    if (!membership.all().includes(node)) return "removed";
    if (state === "data lost") return "lost";
    const sinceMs = this.#missingSinceMs.get(node);
    if (sinceMs === undefined) return "up";
    return clock.monotonic() - sinceMs < this.#timing.replaceAfterMs ? "away" : "lost";
  }
}
