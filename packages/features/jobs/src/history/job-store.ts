import { BoundedCache, type Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { type AcceptedJob, isStanding, parseJob, type SignedJob } from "../model/definition.ts";
import { type Progress, parseNote, type RunKey } from "../model/progress.ts";
import type { RunRecord } from "../model/runs.ts";
import type { Lease } from "../ports.ts";
import type { Sql } from "./sql.ts";

/** A node's duty for a job: to run it, or to ensure that others do. */
export type Duty = "execution" | "custody";

const DUTY_COLUMN: Readonly<Record<Duty, string>> = { execution: "is_executing", custody: "is_in_custody" };

/** Selects the triggered runs of the schedule `?1`. The index on names finds its copies. */
const IS_TRIGGERED =
  "job IN (SELECT id FROM jobs WHERE name = ?1 AND id != ?1) AND record ->> '$.trigger.schedule' = ?1";

/** Writes that belong together. */
export interface JobUpdate {
  readonly runs?: readonly RunRecord[];
  readonly progress?: Progress | undefined;
  /** The disk space that the output of the first run takes. */
  readonly outputBytes?: number | undefined;
  /** Whether it has to survive a power cut. Await `JobStore.synced` before relying on that. */
  readonly isDurable?: boolean | undefined;
}

export interface JobFilter {
  readonly name?: string | undefined;
  /** Only jobs with a lower id, which are older. */
  readonly before?: string | undefined;
  readonly limit: number;
}

interface SignedRow extends Omit<SignedJob, "edit"> {
  readonly edit: string | null;
}

/** The jobs that this node has accepted, its own runs, and copies of those that other nodes have reported to it. */
export class JobStore {
  readonly #sql: Sql;
  readonly #parsed = new BoundedCache<string, AcceptedJob>({ maxBytes: 4 * 1024 * 1024 });
  /** Many requests go through all schedules and services, which would keep evicting each other from the cache. */
  readonly #standing = new Map<string, AcceptedJob>();
  readonly #listeners = new Map<string, Set<() => void>>();
  /** The sync that each job's last durable write is waiting for. */
  readonly #syncs = new Map<string, Promise<void>>();

  constructor(sql: Sql) {
    this.#sql = sql;
  }

  /** Calls back when a job, its waiting reason or one of its runs changes. The listener must not throw. */
  observe(id: string, listener: () => void): Unsubscribe {
    const listeners = this.#listeners.get(id) ?? new Set();
    this.#listeners.set(id, listeners.add(listener));
    return () => {
      if (listeners.delete(listener) && listeners.size === 0) this.#listeners.delete(id);
    };
  }

  /** Resolves once a job's durable writes are on the disk. @throws the disk's error; the next call tries again */
  async synced(id: string): Promise<void> {
    await this.#syncs.get(id)?.catch(() => {
      this.#startSync(id);
      return this.#syncs.get(id);
    });
  }

  /** Makes all earlier writes of a job durable. @throws the disk's error */
  sync(id: string): Promise<void> {
    this.#startSync(id);
    return this.synced(id);
  }

  job(id: string): AcceptedJob | undefined {
    const cached = this.#standing.get(id) ?? this.#parsed.get(id);
    if (cached !== undefined) return cached;
    const [row] = this.#sql.all<SignedRow>("SELECT text, signature, edit FROM jobs WHERE id = ?", id);
    const job = row && parseJob(signedJobOf(row));
    if (job !== undefined) this.#remember(job);
    return job;
  }

  /** The schedules and services that have not been deleted. */
  standingJobs(): AcceptedJob[] {
    return this.#jobs("SELECT id FROM jobs WHERE expires_ms IS NULL AND state != 'deleted' ORDER BY id");
  }

  /** Newest first. */
  oneOffJobs({ before = "~", limit, name }: JobFilter): AcceptedJob[] {
    const rest = "expires_ms IS NOT NULL AND id < ? ORDER BY id DESC LIMIT ?";
    return name === undefined
      ? this.#jobs(`SELECT id FROM jobs WHERE ${rest}`, before, limit)
      : this.#jobs(`SELECT id FROM jobs WHERE name = ? AND ${rest}`, name, before, limit);
  }

  jobsWithDuty(duty: Duty): AcceptedJob[] {
    return this.#jobs(
      `SELECT id FROM jobs WHERE (is_executing OR is_in_custody) AND ${DUTY_COLUMN[duty]} = 1`,
    );
  }

  /** Whether a one-off job has been here and has left the history. */
  isSpent(id: string): boolean {
    return this.#sql.all("SELECT 1 FROM spent_jobs WHERE id = ?", id).length > 0;
  }

  /** Adds or replaces a job, and adds to this node's duties for it. A new one-off job is not durable before `sync`. */
  saveJob(job: AcceptedJob, duties: readonly Duty[]): void {
    const { expiresAtMs, id, signed, spec, state } = job;
    const save = (): void => {
      this.#sql.run(
        `INSERT INTO jobs (id, name, state, expires_ms, signature, text, edit) VALUES (?, ?, ?, ?, ?, ?, ?)
         ON CONFLICT (id) DO UPDATE SET state = excluded.state, signature = excluded.signature, text = excluded.text,
           edit = excluded.edit, waiting_reason = NULL`,
        ...[id, spec.name, state, expiresAtMs, signed.signature, signed.text, signed.edit ?? null],
      );
      for (const duty of duties) this.setDuty(id, duty, true);
    };
    this.#sql.transaction(save);
    if (state !== "active" || isStanding(job)) this.#startSync(id);
    this.#remember(job);
    this.#notify(id);
  }

  /** Makes a write that changes nothing. @throws the disk's error */
  tryWrite(): void {
    this.#sql.transaction(() => {
      this.#sql.run("INSERT INTO spent_jobs (id, expires_ms) VALUES ('', 0)");
      this.#sql.run("DELETE FROM spent_jobs WHERE id = ''");
    });
  }

  /** Removes a one-off job that has no runs left. */
  forgetJob({ expiresAtMs, id }: Pick<AcceptedJob, "expiresAtMs" | "id">): void {
    const forget = (): void => {
      this.#sql.run("INSERT OR REPLACE INTO spent_jobs (id, expires_ms) VALUES (?, ?)", id, expiresAtMs);
      this.#sql.run("DELETE FROM jobs WHERE id = ?", id);
    };
    this.#sql.transaction(forget);
    this.#parsed.delete(id);
  }

  setDuty(id: string, duty: Duty, hasDuty: boolean): void {
    this.#sql.run(`UPDATE jobs SET ${DUTY_COLUMN[duty]} = ? WHERE id = ?`, Number(hasDuty), id);
  }

  progress(id: string): Progress {
    return parseNote(this.#field(id, "progress"));
  }

  lease(id: string): Lease | undefined {
    const text = this.#field(id, "lease");
    return text === null ? undefined : (JSON.parse(text) as Lease);
  }

  /** Setting a lease also gives this node the `execution` duty. */
  setLease(id: string, lease: Lease | undefined): void {
    const text = lease === undefined ? null : JSON.stringify(lease);
    this.#sql.run(
      "UPDATE jobs SET lease = ?1, is_executing = is_executing OR ?1 IS NOT NULL WHERE id = ?2",
      text,
      id,
    );
  }

  waitingReason(id: string): string | null {
    return this.#field(id, "waiting_reason");
  }

  setWaitingReason(id: string, reason: string | null): void {
    if (reason === this.waitingReason(id)) return;
    this.#sql.run("UPDATE jobs SET waiting_reason = ? WHERE id = ?", reason, id);
    this.#notify(id);
  }

  update(id: string, { isDurable = false, outputBytes = 0, progress, runs = [] }: JobUpdate): void {
    const write = (): void => {
      for (const run of runs) {
        const endedMs = run.endedAt === null ? null : Date.parse(run.endedAt);
        // Replacing the row gives it a new sequence number, by which followers find changes.
        this.#sql.run(
          `INSERT OR REPLACE INTO runs (id, job, node, slot, attempt, ended_ms, output_bytes, record)
           VALUES (?, ?, ?, ?, ?, ?, ?, ?)`,
          ...[run.id, id, run.node, run.slot, run.attempt, endedMs],
          ...[run === runs[0] ? outputBytes : 0, JSON.stringify(run)],
        );
      }
      if (progress) this.#sql.run("UPDATE jobs SET progress = ? WHERE id = ?", JSON.stringify(progress), id);
    };
    this.#sql.transaction(write);
    if (isDurable) this.#startSync(id);
    const [run] = runs;
    if (run !== undefined) this.#notify(id);
    if (run?.trigger !== undefined) this.#notify(run.trigger.schedule);
  }

  /** Only for the copy of another node's run, which has no output here. */
  forgetRun(id: string): void {
    this.#sql.run("DELETE FROM runs WHERE id = ?", id);
  }

  run(id: string): RunRecord | undefined {
    return this.#runs("SELECT record FROM runs WHERE id = ?", id)[0];
  }

  /** Whether the output of one of this node's finished runs has been removed to make room. */
  isOutputRemoved(id: string): boolean {
    return (
      this.#sql.all("SELECT 1 FROM runs WHERE id = ? AND ended_ms IS NOT NULL AND output_bytes = 0", id)
        .length > 0
    );
  }

  /** Newest first. */
  runs(job: string, limit: number, node?: NodeId): RunRecord[] {
    const order = "ORDER BY slot DESC, attempt DESC LIMIT ?";
    return node === undefined
      ? this.#runs(`SELECT record FROM runs WHERE job = ? ${order}`, job, limit)
      : this.#runs(`SELECT record FROM runs WHERE job = ? AND node = ? ${order}`, job, node, limit);
  }

  /** The runs that have not ended, on one node or on all. */
  openRuns(job: string, node?: NodeId): RunRecord[] {
    const runs = this.#runs("SELECT record FROM runs WHERE ended_ms IS NULL AND job = ?", job);
    return runs.filter((run) => node === undefined || run.node === node);
  }

  /** The newest run of each node, and all that have not ended. @param misdatedAfterMs runs that ended later count as the oldest */
  latestRuns(job: string, misdatedAfterMs = Number.MAX_SAFE_INTEGER): RunRecord[] {
    return this.#runs(
      `SELECT record FROM runs WHERE ended_ms IS NULL AND job = ?1 UNION
       SELECT (SELECT record FROM runs WHERE job = ?1 AND node = each.node
         ORDER BY coalesce(ended_ms, 0) > ?2, slot DESC, attempt DESC LIMIT 1)
       FROM (SELECT DISTINCT node FROM runs WHERE job = ?1) AS each`,
      job,
      misdatedAfterMs,
    );
  }

  /** A schedule's triggered runs, newest first. */
  triggeredRuns(schedule: string, limit: number, node?: NodeId): RunRecord[] {
    return this.#runs(
      `SELECT record FROM runs WHERE ${IS_TRIGGERED} AND ?2 IN ('', node) ORDER BY job DESC, attempt DESC LIMIT ?3`,
      ...[schedule, node ?? "", limit],
    );
  }

  /** Of a schedule's triggered runs on each node: the newest that has started, the newest that has not, and all open ones. */
  latestTriggeredRuns(schedule: string): RunRecord[] {
    return this.#runs(
      `SELECT record FROM (
         SELECT record, ended_ms, row_number() OVER newest AS place FROM runs WHERE ${IS_TRIGGERED}
         WINDOW newest AS (PARTITION BY node, record ->> '$.startedAt' IS NULL ORDER BY job DESC, attempt DESC))
       WHERE place = 1 OR ended_ms IS NULL`,
      schedule,
    );
  }

  /** A job's own and triggered runs that have changed since a sequence number, oldest change first, and the number to continue from. */
  changedRuns(job: string, after: number, limit: number): { runs: RunRecord[]; sequence: number } {
    const rows = this.#sql.all<{ record: string; sequence: number }>(
      `SELECT record, sequence FROM runs WHERE job = ?1 AND sequence > ?2 UNION ALL
       SELECT record, sequence FROM runs WHERE ${IS_TRIGGERED} AND sequence > ?2 ORDER BY sequence LIMIT ?3`,
      ...[job, after, limit],
    );
    return { runs: rows.map(recordOf), sequence: rows.at(-1)?.sequence ?? after };
  }

  /** Remembers the latest run of a schedule that another node has started, without adding it to the history. */
  witness(job: string, node: NodeId, { attempt, slot }: RunKey): void {
    const known = this.witnessed(job, node);
    if (known?.slot === slot && known.attempt >= attempt) return;
    this.#sql.run(
      "INSERT OR REPLACE INTO witnessed_runs (job, node, slot, attempt) VALUES (?, ?, ?, ?)",
      job,
      node,
      slot,
      attempt,
    );
  }

  /** The latest run that another node is known to have started. */
  witnessed(job: string, node: NodeId): RunKey | undefined {
    const [row] = this.#sql.all<RunKey>(
      "SELECT slot, attempt FROM witnessed_runs WHERE job = ? AND node = ?",
      ...[job, node],
    );
    // The latest attempt may still be waiting.
    const run = row ?? this.runs(job, 2, node).find(({ startedAt }) => startedAt !== null);
    return run && { slot: run.slot, attempt: run.attempt };
  }

  lastSequence(): number {
    return this.#sql.all<{ last: number | null }>("SELECT max(sequence) AS last FROM runs")[0]?.last ?? 0;
  }

  #remember(job: AcceptedJob): void {
    this.#standing.delete(job.id);
    this.#parsed.delete(job.id);
    (isStanding(job) && job.state !== "deleted" ? this.#standing : this.#parsed).set(job.id, job);
  }

  #jobs(sql: string, ...values: (number | string)[]): AcceptedJob[] {
    return this.#sql.all<{ id: string }>(sql, ...values).flatMap(({ id }) => this.job(id) ?? []);
  }

  #runs(sql: string, ...values: (number | string)[]): RunRecord[] {
    return this.#sql.all<{ record: string }>(sql, ...values).map(recordOf);
  }

  #field(id: string, column: "lease" | "progress" | "waiting_reason"): string | null {
    const [row] = this.#sql.all<{ value: string | null }>(
      `SELECT ${column} AS value FROM jobs WHERE id = ?`,
      id,
    );
    return row?.value ?? null;
  }

  #startSync(id: string): void {
    const sync: Promise<void> = this.#sql.sync().then(() => {
      if (this.#syncs.get(id) === sync) this.#syncs.delete(id);
    });
    this.#syncs.set(id, sync);
    // `synced` reports the failure.
    sync.catch(() => undefined);
  }

  #notify(id: string): void {
    for (const listener of [...(this.#listeners.get(id) ?? [])]) listener();
  }
}

function recordOf({ record }: { readonly record: string }): RunRecord {
  return JSON.parse(record) as RunRecord;
}

function signedJobOf({ edit, ...signed }: SignedRow): SignedJob {
  return edit === null ? signed : { ...signed, edit };
}
