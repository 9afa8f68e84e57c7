import type { Lease } from "../locks.ts";

interface Tenure {
  readonly token: number;
  untilMs: number;
  isReleased: boolean;
}

/** Checks the guarantees of one lock as its holders experience them. Times are true time. */
export class History {
  readonly violations: string[] = [];
  grants = 0;
  #latest: Tenure | undefined;
  /** Notes are rising numbers. */
  #acknowledgedNote = 0;

  /** A peer has received a lease, by a grant or a renewal, that it takes to be valid until `untilMs`. */
  held({ note, token }: Lease, nowMs: number, untilMs: number): void {
    const latest = this.#latest;
    const fail = (problem: string) => this.violations.push(`at ${nowMs} ms, token ${token}: ${problem}`);
    if (latest?.token === token) {
      latest.untilMs = Math.max(latest.untilMs, untilMs);
      return;
    }
    if (latest !== undefined && token < latest.token) fail(`it follows the higher token ${latest.token}`);
    if (latest?.isReleased === false && nowMs < latest.untilMs) fail(`${latest.token} still holds the lock`);
    if (Number(note ?? 0) < this.#acknowledgedNote) fail(`note ${this.#acknowledgedNote} is lost`);
    this.grants++;
    this.#latest = { token, untilMs, isReleased: false };
  }

  noted(note: number): void {
    this.#acknowledgedNote = Math.max(this.#acknowledgedNote, note);
  }

  releasing({ token }: Lease): void {
    if (this.#latest?.token === token) this.#latest.isReleased = true;
  }
}
