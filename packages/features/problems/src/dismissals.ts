import { Reconciler, type Service, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import { MINUTE_MS } from "@pi-controller/schema";
import type { OwnProblems } from "./own-problems.ts";
import type { ProblemsComponents } from "./ports.ts";
import { type Dismissal, dismissalsCollection, problemId } from "./records.ts";

const REVIEW_EVERY_MS = MINUTE_MS;
/** How often the costly checks run while nobody reads the list. */
const CHECK_EVERY_MS = 5 * MINUTE_MS;
/** After a start, features need time to find their problems again. */
const SETTLE_MS = 5 * MINUTE_MS;

type Components = Pick<ProblemsComponents, "clock" | "documents" | "logger" | "nodes" | "random">;

/** Ends each dismissal together with its problem, so that the problem's return is listed. It has no timer while there is none. */
export class DismissalReview implements Service {
  readonly name = "dismissed problems";
  readonly #components: Components;
  readonly #own: OwnProblems;
  readonly #subscriptions = new Subscriptions();
  readonly #reviews: Reconciler;
  readonly #timer: SingleTimer;
  /** The ids of the problems that the previous review found. */
  #seen: ReadonlySet<string> = new Set();
  #settledMs = Number.POSITIVE_INFINITY;

  constructor(components: Components, own: OwnProblems) {
    this.#components = components;
    this.#own = own;
    this.#reviews = new Reconciler(components, {
      pass: () => this.#review(),
      failureMessage: "Could not end the dismissal of a problem",
    });
    this.#timer = new SingleTimer(components.clock, () => this.trigger());
  }

  async start(): Promise<void> {
    const { clock, documents } = this.#components;
    this.#settledMs = clock.monotonic() + SETTLE_MS;
    const dismissals = documents.mesh.collection(dismissalsCollection);
    this.#subscriptions.add(
      this.#timer,
      dismissals.observe(() => this.trigger()),
    );
    this.trigger();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reviews.stop();
    await this.#reviews.settled();
  }

  trigger(): void {
    this.#reviews.trigger();
  }

  async #review(): Promise<void> {
    const { documents, nodes } = this.#components;
    const collection = documents.mesh.collection(dismissalsCollection);
    const isOtherMember = (node: string): boolean => node !== nodes.self && nodes.all().includes(node);
    const dismissals = collection.all().filter(({ node = nodes.self }) => !isOtherMember(node));
    if (dismissals.length === 0) return;
    this.#timer.ensure(REVIEW_EVERY_MS);
    // A problem may be missing only because the costly checks have not run on this node yet.
    const cached = this.#listedIds();
    await this.#own.refresh(dismissals.every(({ id }) => cached.has(id)) ? CHECK_EVERY_MS : 0);
    const listed = this.#listedIds();
    for (const dismissal of dismissals) {
      if (!listed.has(dismissal.id) && this.#canJudge(dismissal)) await collection.delete(dismissal.id);
    }
    this.#seen = listed;
  }

  #canJudge({ id, key }: Dismissal): boolean {
    const isSettled = this.#components.clock.monotonic() >= this.#settledMs;
    return (isSettled || this.#seen.has(id)) && this.#own.canJudge(key);
  }

  #listedIds(): Set<string> {
    return new Set(this.#own.list().map(problemId));
  }
}
