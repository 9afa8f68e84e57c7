import { Reconciler, SingleTimer } from "@pi-controller/runtime";
import type { SchedulerContext } from "../ports.ts";
import type { Runner } from "../runner/runner.ts";
import { HistoryAge, type Mark, NO_ROWS } from "./history-age.ts";
import type { JobStore } from "./job-store.ts";
import type { Sql } from "./sql.ts";

/** What each node keeps. Whichever limit is reached first applies; runs that have not ended are always kept. */
export const RETENTION = {
  /** Both by the wall clock and by how long the peer has run. */
  ageMs: 30 * 86_400_000,
  oneOffJobs: 2_000,
  /** Limit per job and node. */
  runsPerJob: 200,
  /** Beyond this the oldest output is removed, and its runs stay. The newest run keeps its output, however large. */
  outputBytes: 256 * 2 ** 20,
} as const;

/** The newest ids are kept even after they expire, so that a clock that is set back allows no replay. */
const SPENT_IDS = 20_000;
const AFTER_CHANGE_MS = 60_000;
const IDLE_MS = 6 * 3_600_000;
/** This much new output triggers pruning before the next regular pass. */
const URGENT_BYTES = 16 * 2 ** 20;
const IS_CLOSED = "NOT (is_executing OR is_in_custody)";
/** The triggered copies whose runs were listed under a schedule that has been deleted. */
const COPIES_OF_DELETED = `
  SELECT runs.job FROM jobs AS schedule JOIN jobs AS copy ON copy.name = schedule.id JOIN runs ON runs.job = copy.id
  WHERE schedule.expires_ms IS NULL AND schedule.state = 'deleted' AND runs.record ->> '$.trigger.schedule' = schedule.id`;

export interface RetentionComponents extends Pick<SchedulerContext, "clock" | "logger" | "now" | "random"> {
  readonly sql: Sql;
  readonly store: Pick<JobStore, "forgetJob">;
  readonly runner: Pick<Runner, "remove">;
}

/** Removes old and deleted jobs, with their runs and output. */
export class Retention {
  readonly #components: RetentionComponents;
  readonly #age: HistoryAge;
  readonly #passes: Reconciler;
  readonly #soon: SingleTimer;
  readonly #idle: SingleTimer;
  #newBytes = 0;

  constructor(components: RetentionComponents) {
    const { clock } = components;
    this.#components = components;
    this.#age = new HistoryAge(components);
    this.#passes = new Reconciler(components, {
      pass: () => this.#prune(),
      failureMessage: "Could not remove old jobs",
      retry: false,
    });
    this.#soon = new SingleTimer(clock, () => this.pruneNow());
    this.#idle = new SingleTimer(clock, () => this.pruneNow());
  }

  /** Call it when the history has grown. */
  pruneSoon(outputBytes = 0): void {
    this.#newBytes += outputBytes;
    if (this.#newBytes >= URGENT_BYTES) this.pruneNow();
    else if (!this.#passes.isStopped) this.#soon.ensure(AFTER_CHANGE_MS);
  }

  pruneNow(): void {
    this.#newBytes = 0;
    this.#passes.trigger();
  }

  async stop(): Promise<void> {
    this.#passes.stop();
    await this.#passes.settled();
    this.#soon.cancel();
    this.#idle.cancel();
  }

  async #prune(): Promise<void> {
    const { now, sql } = this.#components;
    const oldestMs = now() - RETENTION.ageMs;
    this.#idle.set(IDLE_MS);
    const old = this.#canAge() ? this.#age.advance(RETENTION.ageMs) : NO_ROWS;
    // A one-off job is removed together with its runs, because without them it would look as if it had never run.
    await this.#removeRuns(
      "ended_ms < ? AND sequence <= ? AND job IN (SELECT id FROM jobs WHERE expires_ms IS NULL)",
      ...[oldestMs, old.runSequence],
    );
    await this.#removeRuns(`job IN (SELECT id FROM jobs WHERE state = 'deleted' AND NOT is_executing)`);
    const isObsolete = "job IN (SELECT id FROM jobs WHERE state = 'deleted')";
    if (sql.all(`SELECT 1 FROM witnessed_runs WHERE ${isObsolete}`).length > 0)
      sql.run(`DELETE FROM witnessed_runs WHERE ${isObsolete}`);
    const crowded = sql.all<{ job: string; node: string }>(
      "SELECT job, node FROM runs GROUP BY job, node HAVING count(*) > ?",
      RETENTION.runsPerJob,
    );
    for (const { job, node } of crowded) {
      const excess =
        "SELECT id FROM runs WHERE job = ? AND node = ? ORDER BY sequence DESC LIMIT -1 OFFSET ?";
      await this.#removeRuns(`ended_ms IS NOT NULL AND id IN (${excess})`, job, node, RETENTION.runsPerJob);
    }
    await this.#removeJobs(oldestMs, old);
    await this.#removeExcessOutput();
    if (!this.#canAge()) this.#idle.cancel();
  }

  #canAge(): boolean {
    const any = "SELECT 1 FROM runs UNION ALL SELECT 1 FROM jobs WHERE expires_ms IS NOT NULL LIMIT 1";
    return this.#components.sql.all(any).length > 0;
  }

  async #removeJobs(oldestMs: number, old: Mark): Promise<void> {
    const { now, sql, store } = this.#components;
    const jobs = sql.all<{ id: string; expiresAtMs: number }>(
      `SELECT id, expires_ms AS expiresAtMs FROM jobs WHERE ${IS_CLOSED} AND (
         (expires_ms < ?1 AND rowid <= ?3
           AND NOT EXISTS (SELECT 1 FROM runs WHERE job = jobs.id AND (ended_ms >= ?1 OR sequence > ?4)))
         OR id IN (${COPIES_OF_DELETED})
         OR id IN (SELECT id FROM jobs WHERE expires_ms IS NOT NULL ORDER BY rowid DESC LIMIT -1 OFFSET ?2))`,
      ...[oldestMs, RETENTION.oneOffJobs, old.jobRow, old.runSequence],
    );
    for (const job of jobs) {
      if (!(await this.#removeRuns("job = ?", job.id))) continue;
      const isStillClosed = sql.all(`SELECT 1 FROM jobs WHERE id = ? AND ${IS_CLOSED}`, job.id).length > 0;
      if (!isStillClosed) continue;
      store.forgetJob(job);
      this.#age.noteJobRemoved();
    }
    if (jobs.length === 0) return;
    sql.run(
      "DELETE FROM spent_jobs WHERE expires_ms < ? AND id <= (SELECT id FROM spent_jobs ORDER BY id DESC LIMIT 1 OFFSET ?)",
      ...[now(), SPENT_IDS],
    );
  }

  async #removeExcessOutput(): Promise<void> {
    const { sql } = this.#components;
    const excess = sql.all<{ id: string }>(
      `SELECT id FROM (
         SELECT id, sum(output_bytes) OVER newest AS total, row_number() OVER newest AS place
         FROM runs WHERE output_bytes > 0 WINDOW newest AS (ORDER BY sequence DESC))
       WHERE total > ? AND place > 1`,
      RETENTION.outputBytes,
    );
    for (const { id } of excess) {
      if (await this.#removeOutput(id)) sql.run("UPDATE runs SET output_bytes = 0 WHERE id = ?", id);
    }
  }

  /** @returns false if some runs remain, because their output could not be removed */
  async #removeRuns(condition: string, ...values: (number | string)[]): Promise<boolean> {
    const { sql } = this.#components;
    const runs = sql.all<{ id: string; bytes: number }>(
      `SELECT id, output_bytes AS bytes FROM runs WHERE ${condition}`,
      ...values,
    );
    let isComplete = true;
    for (const { bytes, id } of runs) {
      if (this.#passes.isStopped) throw new Error("The peer is shutting down");
      if (bytes === 0 || (await this.#removeOutput(id))) sql.run("DELETE FROM runs WHERE id = ?", id);
      else isComplete = false;
    }
    return isComplete;
  }

  /** Never rejects, so that one run cannot keep all others from being pruned. @returns whether it succeeded */
  async #removeOutput(run: string): Promise<boolean> {
    const { logger, runner } = this.#components;
    try {
      await runner.remove(run);
      return true;
    } catch (error) {
      logger.warn({ error, run }, "Could not remove the output of an old run");
      return false;
    }
  }
}
