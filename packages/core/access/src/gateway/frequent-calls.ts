import { type Clock, SingleTimer } from "@pi-controller/runtime";
import type { AuditEntry } from "../audit/audit-record.ts";

interface Repeated {
  /** The latest call. */
  entry: AuditEntry;
  /** Calls since the last record. */
  count: number;
}

const WINDOW_MS = 15 * 60_000;
/** Combinations of user, client, action and target. Beyond this, the oldest one's count is written early. */
const MAX_KEPT = 1_024;

/**
 * Audits what programs do many times a second, such as driving a pin or renewing a lease: the first call at once, and later
 * ones as a periodic count. With a record each, ten busy pins would fill the log in minutes and wear out the card. Only a
 * reservation's holder can make these calls, and grants and refusals still get a record each. A peer that is killed loses the
 * counts of its last minutes.
 */
export class FrequentCalls {
  readonly #record: (entry: AuditEntry) => void;
  /** By user, client, action and target, oldest first. */
  readonly #calls = new Map<string, Repeated>();
  readonly #window: SingleTimer;

  constructor({ record, clock }: { readonly record: (entry: AuditEntry) => void; readonly clock: Clock }) {
    this.#record = record;
    this.#window = new SingleTimer(clock, () => this.#endWindow());
  }

  add(entry: AuditEntry): void {
    const key = JSON.stringify([entry.userId ?? entry.actor, entry.detail, entry.action, entry.target]);
    const known = this.#calls.get(key);
    if (known !== undefined) {
      known.entry = entry;
      known.count += 1;
      return;
    }
    this.#record(entry);
    this.#calls.set(key, { entry, count: 0 });
    if (this.#calls.size > MAX_KEPT) this.#forgetOldest();
    this.#window.ensure(WINDOW_MS);
  }

  /** Writes the pending counts now. */
  flush(): void {
    this.#window.cancel();
    for (const call of this.#calls.values()) this.#recordCount(call);
    this.#calls.clear();
  }

  #endWindow(): void {
    for (const [key, call] of this.#calls) {
      if (call.count === 0) this.#calls.delete(key);
      else this.#recordCount(call);
    }
    if (this.#calls.size > 0) this.#window.set(WINDOW_MS);
  }

  #recordCount(call: Repeated): void {
    const { entry, count } = call;
    if (count === 0) return;
    call.count = 0;
    const times = count === 1 ? "once more" : `${count} more times`;
    this.#record({ ...entry, detail: `${entry.detail}, ${times} since the last record` });
  }

  #forgetOldest(): void {
    for (const [key, call] of this.#calls) {
      this.#calls.delete(key);
      this.#recordCount(call);
      return;
    }
  }
}
