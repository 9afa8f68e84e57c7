import type { Alert } from "../contract/index.ts";
import { idsOf } from "./journal.ts";
import type { Form } from "./message.ts";
import type { FailureKind } from "./transport.ts";

export interface Batch {
  readonly alerts: readonly Alert[];
  readonly form: Form;
}

/** After this many unclear failures, a message is treated as refused. With backoff, that takes minutes. */
const UNCLEAR_BEFORE_SPLIT = 6;

/**
 * Decides what one channel sends next. A batch that failed is repeated unchanged, because the receiver may have it after all.
 * One that is refused is halved until the bad alert is alone, then shortened to its title, and finally replaced by a notice.
 * If the receiver refuses even that, the alert is not at fault, and nothing is dropped.
 */
export class BatchPlan {
  /** The first is the one being sent. */
  #batches: Batch[] = [];
  #isSplit = false;
  #unclearFailures = 0;

  /** Whether parts of a refused batch remain to be sent. */
  get isSplit(): boolean {
    return this.#isSplit && this.#batches.length > 0;
  }

  /** @param choose picks a new batch from `ready` */
  next(ready: readonly Alert[], choose: () => readonly Alert[]): Batch | undefined {
    const readyIds = new Set(idsOf(ready));
    this.#batches = this.#batches
      .map(({ alerts, form }) => ({ alerts: alerts.filter(({ id }) => readyIds.has(id)), form }))
      .filter(({ alerts }) => alerts.length > 0);
    if (this.#batches.length === 0) {
      this.reset();
      if (ready.length > 0) this.#batches = [{ alerts: choose(), form: "full" }];
    }
    return this.#batches[0];
  }

  delivered(): void {
    this.#batches.shift();
  }

  /** @returns whether there is a smaller message to try at once */
  failed(kind: FailureKind): boolean {
    const [batch, ...rest] = this.#batches;
    const isRefused =
      kind === "refused" || (kind === "unclear" && ++this.#unclearFailures >= UNCLEAR_BEFORE_SPLIT);
    if (batch === undefined || !isRefused) return false;
    const smaller = smallerThan(batch);
    if (smaller.length === 0) {
      this.reset();
      return false;
    }
    this.#batches = [...smaller, ...rest];
    this.#isSplit = true;
    return true;
  }

  reset(): void {
    this.#batches = [];
    this.#isSplit = false;
    this.#unclearFailures = 0;
  }
}

function smallerThan({ alerts, form }: Batch): Batch[] {
  if (alerts.length > 1) {
    const half = Math.ceil(alerts.length / 2);
    return [alerts.slice(0, half), alerts.slice(half)].map((part) => ({ alerts: part, form }));
  }
  if (form === "notice") return [];
  return [{ alerts, form: form === "full" ? "title" : "notice" }];
}
