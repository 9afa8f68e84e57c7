// Features: jobs
import { execFileSync } from "node:child_process";
import { existsSync, globSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { AuditLog, defaultSessionOptions, SessionStore } from "@pi-controller/access";
import { openJobDatabase } from "@pi-controller/jobs/testing";
import { type Service, silentLogger, systemClock, systemRandom } from "@pi-controller/runtime";
import { defaultRetention, EventLog } from "@pi-controller/telemetry";
import { TrustStore } from "@pi-controller/trust";
import { afterEach, describe, expect, it } from "vitest";
import { Cleanup } from "../support/peer-process.ts";
import { latestRelease, recordedPath, releases, unguardedRelease } from "./releases.ts";

const components = { clock: systemClock(), random: systemRandom(), logger: silentLogger, now: Date.now };
const node = "node-pi-a";

async function startAndStop(service: Service): Promise<void> {
  await service.start(new AbortController().signal);
  await service.stop();
}

/** Opens and closes each database with today's code, which migrates it. */
const UPGRADES: Readonly<Record<string, (file: string) => Promise<void> | void>> = {
  "audit.db": (file) => startAndStop(new AuditLog(components, { file, node })),
  "events.db": (file) => startAndStop(new EventLog(components, { ...defaultRetention, file })),
  "jobs/jobs.db": (file) => openJobDatabase(file).close(),
  "sessions.db": (file) =>
    startAndStop(new SessionStore({ ...components, trust: components }, { ...defaultSessionOptions, file })),
  "trust.db": (file) => TrustStore.open(join(file, ".."))?.close(),
};

/** Release ca314f6b inserts into these tables without naming the columns, so one more column would make it fail. */
const FIXED_TABLES: ReadonlySet<unknown> = new Set(["runs", "spent_jobs"]);

function schemaOf(file: string) {
  using database = new DatabaseSync(file);
  const columns = `
    SELECT tables.name AS tableName, columns.name, columns.type, columns."notnull", columns.pk
    FROM sqlite_schema AS tables, pragma_table_info(tables.name) AS columns WHERE tables.type = 'table'`;
  return {
    version: database.prepare("PRAGMA user_version").get(),
    columns: database.prepare(columns).all(),
  };
}

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

function extract(commit: string): string {
  const directory = cleanup.temporaryDirectory();
  const archive = recordedPath(commit, "data.tar.gz");
  execFileSync("tar", ["--extract", "--no-same-owner", "--file", archive, "--directory", directory]);
  return directory;
}

describe.each(releases)("the databases of $commit", ({ commit }) => {
  it("are migrated without being set aside", async () => {
    const directory = extract(commit);
    for (const name of globSync("**/*.db", { cwd: directory })) {
      expect(UPGRADES).toHaveProperty([name]);
      await UPGRADES[name]?.(join(directory, name));
    }
    expect(globSync("**/*.damaged-*", { cwd: directory })).toEqual([]);
  });
});

describe.each([unguardedRelease, latestRelease])("a node that goes back to $commit", ({ commit }) => {
  it.each(Object.entries(UPGRADES))("can still use %s after an upgrade", async (name, upgrade) => {
    const file = join(extract(commit), name);
    expect(existsSync(file)).toBe(true);
    const before = schemaOf(file);
    await upgrade(file);
    const after = schemaOf(file);
    expect(after).toEqual({ version: before.version, columns: expect.arrayContaining(before.columns) });
    const fixed = ({ columns }: typeof before) =>
      columns.filter((each) => FIXED_TABLES.has(each["tableName"]));
    expect(fixed(after)).toEqual(fixed(before));
  });
});
