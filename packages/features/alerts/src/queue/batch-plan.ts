import type { Alert } from "../contract/index.ts";
import { idsOf } from "./journal.ts";
import type { Form } from "./message.ts";
import { criticalFirst, isCritical } from "./threads.ts";
import type { FailureKind } from "./transport.ts";

export interface Batch {
  readonly alerts: readonly Alert[];
  readonly form: Form;
}

/** After this many unclear failures, a message is treated as refused. With backoff, that takes minutes. */
const UNCLEAR_BEFORE_REFUSED = 6;

/**
 * Decides what one channel sends next. A batch that failed is repeated unchanged, because the receiver may have it after all.
 * After a refusal, its alerts go singly. One that is refused again is shortened to its title, and then replaced by a notice.
 * If the receiver refuses even that, the alert is not at fault, and nothing is dropped.
 */
export class BatchPlan {
  #batch: Batch | undefined;
  /** The ids of the last refused batch. */
  #suspects = new Set<string>();
  #unclearFailures = 0;

  /** Whether alerts of a refused batch remain to be sent. */
  get hasSuspects(): boolean {
    return this.#suspects.size > 0;
  }

  /**
   * @param usual the batch to send if nothing has failed. If it is a summary, the budget is low, and only threads with a
   * critical alert are sent singly
   */
  next(ready: readonly Alert[], usual: Batch): Batch | undefined {
    const readyIds = new Set(idsOf(ready));
    const alerts = this.#batch?.alerts.filter(({ id }) => readyIds.has(id)) ?? [];
    const mayGoSingly = [...criticalFirst(ready), ...(usual.form === "full" ? ready : [])];
    const suspect = mayGoSingly.find(({ id }) => this.#suspects.has(id));
    if (this.#batch !== undefined && alerts.length > 0) this.#batch = { ...this.#batch, alerts };
    else if (suspect !== undefined) this.#batch = { alerts: [suspect], form: "full" };
    else {
      this.reset();
      if (ready.length > 0) this.#batch = usual;
    }
    return this.#batch;
  }

  delivered(): void {
    for (const { id } of this.#batch?.alerts ?? []) this.#suspects.delete(id);
    this.#batch = undefined;
  }

  /** @returns whether there is a smaller message to try at once */
  failed(kind: FailureKind): boolean {
    const isRefused =
      kind === "refused" || (kind === "unclear" && ++this.#unclearFailures >= UNCLEAR_BEFORE_REFUSED);
    if (this.#batch === undefined || !isRefused) return false;
    const { alerts, form } = this.#batch;
    if (form === "notice") this.reset();
    else if (alerts.length > 1 && (form === "full" || (form === "summary" && alerts.some(isCritical))))
      [this.#batch, this.#suspects] = [undefined, new Set(idsOf(alerts))];
    else this.#batch = { alerts, form: form === "title" ? "notice" : "title" };
    return form !== "notice";
  }

  reset(): void {
    this.#batch = undefined;
    this.#suspects.clear();
    this.#unclearFailures = 0;
  }
}
