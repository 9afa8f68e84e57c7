import type { OperationPlan } from "@pi-controller/operations";
import {
  Reconciler,
  rendezvousOrder,
  type Service,
  SingleTimer,
  Subscriptions,
} from "@pi-controller/runtime";
import { HOUR_MS, MeshError, type NodeId } from "@pi-controller/schema";
import type { UpdateSelection } from "../../contract/debian.ts";
import type { DebianComponents } from "../components.ts";
import { hasLabels, nodeUpdates } from "../node-updates.ts";
import { MAX_UPDATE_TURNS, UPDATE_SUBJECT } from "../plan-updates.ts";
import { type InstallInput, UPDATE_KIND } from "../records.ts";
import { limitsOf } from "./window-check.ts";
import { nextCheckMs, nextOpeningMs, type Opening, openingAt } from "./window-times.ts";
import { type SignedWindow, windowInEffect } from "./windows.ts";

export interface Wanted extends UpdateSelection, Pick<InstallInput, "restart"> {
  readonly batchSize?: number | undefined;
  readonly maxFailures?: number | undefined;
  /** The nodes that have had their turn while the window is open. */
  readonly except?: ReadonlySet<NodeId>;
}

/** The next operation of an opening. */
interface Due extends Required<Pick<Wanted, "except">> {
  /** From when the first node in line may start it; infinite while the one before it runs. */
  readonly fromMs: number;
  /** What the earlier operations have left of the window's. */
  readonly maxFailures: number;
}

export interface WindowWork {
  /** Begins a check on this node. */
  readonly check: () => Promise<unknown>;
  /** @throws MeshError FAILED_PRECONDITION if there is nothing to do */
  readonly plan: (wanted: Wanted, window: InstallInput["window"], opensMs: number) => Promise<OperationPlan>;
}

/** Shown where an operation names its user. */
const STARTED_BY = "the weekly window";
/** How long each node in line has to start the operation before the next one steps in. */
const TURN_MS = 2 * 60_000;
/** A node that has just started does not know yet which others are alive. */
const SETTLE_MS = 60_000;
/** The clock may be set at any time. */
const LOOK_WITHIN_MS = HOUR_MS / 2;

/** Looks for updates daily, and starts to install them each time the window opens. Without a window it has no timer. */
export class WindowKeeper implements Service {
  readonly name = "window for Debian's updates";
  readonly #components: DebianComponents;
  readonly #work: WindowWork;
  readonly #subscriptions = new Subscriptions();
  readonly #reconciler: Reconciler;
  readonly #timer: SingleTimer;
  /** Monotonic time from which this node may start an operation. */
  #settledMs = Number.POSITIVE_INFINITY;
  /** The daily check is due once its time lies between this and now. */
  #lookedMs: number | undefined;

  constructor(components: DebianComponents, work: WindowWork) {
    this.#components = components;
    this.#work = work;
    this.#timer = new SingleTimer(components.clock, () => this.#reconciler.trigger());
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#look(),
      failureMessage: "Could not act on the window for Debian's updates",
      retry: { initialMs: TURN_MS, maximumMs: LOOK_WITHIN_MS, jitterFraction: 0.2 },
    });
  }

  async start(): Promise<void> {
    const { caughtUp, clock, trust, windows } = this.#components;
    for (const source of [windows, trust, trust.clock])
      this.#subscriptions.add(source.observe(() => this.#reconciler.trigger()));
    // The window may have been removed while this node was off.
    void caughtUp.then(() => {
      this.#settledMs = clock.monotonic() + SETTLE_MS;
      this.#reconciler.trigger();
    });
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reconciler.stop();
    await this.#reconciler.settled();
    this.#timer.cancel();
  }

  async #look(): Promise<void> {
    const { clock, hasRoot, nodes, now, trust, windows } = this.#components;
    const window = trust.clock.isKnown() ? await windowInEffect(windows) : undefined;
    const [lookedMs, nowMs] = [this.#lookedMs, now()];
    this.#lookedMs = window && nowMs;
    if (window === undefined) return this.#timer.cancel();
    const opening = openingAt(window, nowMs);
    const due = opening && this.#due(window, opening);
    const nextMs = Math.min(nextCheckMs(window, nowMs), nextOpeningMs(window, nowMs));
    this.#timer.set(Math.min(nextMs - nowMs, due !== undefined ? TURN_MS : LOOK_WITHIN_MS));
    const isCheckDue = lookedMs !== undefined && nextCheckMs(window, lookedMs) <= nowMs;
    if (isCheckDue && hasRoot() && hasLabels(this.#components, nodes.self, window.labels))
      await this.#work.check();
    if (
      opening !== undefined &&
      due !== undefined &&
      clock.monotonic() >= this.#settledMs &&
      nowMs >= due.fromMs + this.#placeInLine() * TURN_MS
    )
      await this.#startOperation(window, opening, due);
  }

  /** One operation for each opening, and another only after a full one has reached its end. One that has stopped must not begin again. */
  #due({ maxFailures: tolerated = 0 }: SignedWindow, { opensMs }: Opening): Due | undefined {
    const { items } = this.#components.operations.list({ subject: UPDATE_SUBJECT.id, limit: 50 });
    const started = items.filter(
      ({ createdAt, kind }) => kind === UPDATE_KIND && Date.parse(createdAt) >= opensMs,
    );
    const steps = started.flatMap((operation) => operation.steps);
    const except = new Set(steps.map(({ node }) => node));
    const failed = new Set(steps.filter(({ state }) => state === "failed").map(({ node }) => node));
    const maxFailures = tolerated - failed.size;
    const [latest] = started;
    if (latest === undefined) return { fromMs: opensMs, except, maxFailures };
    const isFull = new Set(latest.steps.map(({ node }) => node)).size >= MAX_UPDATE_TURNS;
    const isTolerated =
      latest.state === "failed" &&
      maxFailures >= 0 &&
      steps.every(({ node, state }) => state === "done" || failed.has(node));
    if (!isFull || !(latest.state === "running" || latest.state === "done" || isTolerated)) return undefined;
    return {
      fromMs: latest.endedAt === null ? Number.POSITIVE_INFINITY : Date.parse(latest.endedAt),
      except,
      maxFailures,
    };
  }

  /** Infinite if this node cannot be updated itself. */
  #placeInLine(): number {
    const able = nodeUpdates(this.#components).filter(
      ({ isAlive, obstacle }) => isAlive && obstacle === null,
    );
    const place = rendezvousOrder(
      `${UPDATE_KIND}\0`,
      able.map(({ id }) => id),
    ).indexOf(this.#components.nodes.self);
    return place < 0 ? Number.POSITIVE_INFINITY : place;
  }

  async #startOperation(window: SignedWindow, opening: Opening, { except, maxFailures }: Due): Promise<void> {
    const { operations } = this.#components;
    try {
      const plan = await this.#work.plan(
        { labels: window.labels, restart: window.restart, batchSize: window.batchSize, except, maxFailures },
        limitsOf(window, opening),
        opening.opensMs,
      );
      await operations.startScheduled(plan, { by: STARTED_BY, schedule: JSON.stringify(window.record) });
    } catch (error) {
      // There is nothing to do, or another upgrade is running. Either may change while the window is open.
      if (!(error instanceof MeshError && ["FAILED_PRECONDITION", "ABORTED"].includes(error.code)))
        throw error;
    }
  }
}
