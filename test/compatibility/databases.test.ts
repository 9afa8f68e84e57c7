// Features: jobs
import { execFileSync } from "node:child_process";
import { globSync } from "node:fs";
import { join } from "node:path";
import { AuditLog, defaultSessionOptions, SessionStore } from "@pi-controller/access";
import { openJobDatabase } from "@pi-controller/jobs/testing";
import { type Service, silentLogger, systemClock, systemRandom } from "@pi-controller/runtime";
import { defaultRetention, EventLog } from "@pi-controller/telemetry";
import { TrustStore } from "@pi-controller/trust";
import { afterEach, describe, expect, it } from "vitest";
import { Cleanup } from "../support/peer-process.ts";
import { recordedPath, recordings } from "./releases.ts";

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

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

function extract(commit: string): string {
  const directory = cleanup.temporaryDirectory();
  const archive = recordedPath(commit, "data.tar.gz");
  execFileSync("tar", ["--extract", "--no-same-owner", "--file", archive, "--directory", directory]);
  return directory;
}

describe.each(recordings("data.json"))("the databases of $commit", ({ commit }) => {
  it("are migrated without being set aside", async () => {
    const directory = extract(commit);
    for (const name of globSync("**/*.db", { cwd: directory })) {
      expect(UPGRADES).toHaveProperty([name]);
      await UPGRADES[name]?.(join(directory, name));
    }
    expect(globSync("**/*.damaged-*", { cwd: directory })).toEqual([]);
  });
});
