// Features: logs
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import {
  type ForwardingSettings,
  followJournal,
  type JournalEntry,
  listForwarders,
} from "@pi-controller/logs/contract";
import { connectSyslog, Forwarder, journalctl } from "@pi-controller/logs/forwarding";
import { describeJournalContract, exportedEntry, type WrittenLine } from "@pi-controller/logs/testing";
import { silentLogger, systemClock, systemRandom } from "@pi-controller/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { run } from "../../packages/cli/src/run.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { type Journald, startJournald } from "../support/journald.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { Rsyslog } from "../support/rsyslog.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** journald would not let a test choose units, times or boots. Its sibling for remote journals does. */
function importLines(file: string, lines: readonly WrittenLine[]): void {
  const entries = lines.map(({ boot, message, severity, timeMs, unit }) =>
    exportedEntry({
      __REALTIME_TIMESTAMP: `${timeMs}000`,
      __MONOTONIC_TIMESTAMP: `${timeMs}000`,
      _BOOT_ID: String(boot + 1).repeat(32),
      ...(unit === "kernel" ? { _TRANSPORT: unit } : { _SYSTEMD_UNIT: unit }),
      PRIORITY: String(severity),
      MESSAGE: message,
    }),
  );
  const options = { input: Buffer.concat(entries), stdio: "pipe" } as const;
  execFileSync("/lib/systemd/systemd-journal-remote", [`--output=${file}`, "-"], options);
}

describe.skipIf(skipWithout(capabilities.syslog))("logs", () => {
  describeJournalContract("journalctl", async () => {
    const directory = cleanup.temporaryDirectory();
    const machine = join(directory, "1".repeat(32));
    mkdirSync(machine);
    return {
      journal: journalctl(directory),
      write: async (lines) => importLines(join(machine, "system.journal"), lines),
    };
  });

  it("reports when there is no journal", async () => {
    const units = journalctl(cleanup.temporaryDirectory()).units(new AbortController().signal);
    await expect(units).rejects.toThrow("This node has no systemd journal");
  });

  describe("with rsyslog", () => {
    let journald: Journald;
    let rsyslog: Rsyslog;
    beforeAll(async () => {
      [journald, rsyslog] = await Promise.all([startJournald(cleanup), Rsyslog.start(cleanup)]);
    });

    async function forward(settings: Omit<ForwardingSettings, "host">): Promise<Forwarder> {
      const components = {
        clock: systemClock(),
        random: systemRandom(),
        logger: silentLogger,
        connect: connectSyslog,
      };
      const forwarder = new Forwarder(
        { ...components, journal: journalctl(journald.directory), hostName: () => "real" },
        { host: "127.0.0.1", port: rsyslog.ports[settings.transport], ...settings },
        undefined,
      );
      await forwarder.start();
      return forwarder;
    }

    it("forwards journald's lines over TCP and TLS, and loses none while the server restarts", async () => {
      const forwarders = [
        await forward({ transport: "tcp", framing: "newline", maxLineBytes: 16_000 }),
        await forward({ transport: "tls", ca: rsyslog.ca, maxLineBytes: 16_000 }),
      ];
      for (const forwarder of forwarders) cleanup.add(() => forwarder.stop());
      const app = await journald.openStream("app");
      const expected = [`real|user.warning|app|grün\ufffd`, `real|user.info|app|${"x".repeat(8_192)}…`];
      // The unit depends on where the test runs, and lines that were not yet confirmed arrive twice.
      const arrived = (input: "tcp" | "tls") => [
        ...new Set(
          rsyslog
            .lines(input)
            .filter((line) => line.includes("|app|"))
            .map((line) => line.replace(/\|app\|[^|]+/, "|app")),
        ),
      ];
      const expectArrival = async () => {
        await expect.poll(() => [arrived("tcp"), arrived("tls")]).toEqual([expected, expected]);
      };
      app.write(`<4>\u001b[1mgrün\u0001\n${"x".repeat(40_000)}\n`);
      await expectArrival();

      await rsyslog.kill();
      for (let number = 0; number < 500; number++) {
        app.write(`${number}\n`);
        expected.push(`real|user.info|app|${number}`);
      }
      await expect.poll(() => forwarders.map(({ status }) => status.state)).toEqual(["retrying", "retrying"]);
      rsyslog.run();
      await expectArrival();
      for (const forwarder of forwarders) {
        await expect.poll(() => forwarder.status.sent).toBeGreaterThanOrEqual(expected.length);
        expect(forwarder.status).toMatchObject({ state: "forwarding", lost: 0 });
      }
    });

    it("rejects a server whose certificate it cannot verify", async () => {
      const forwarder = await forward({ transport: "tls" });
      cleanup.add(() => forwarder.stop());
      await expect.poll(() => forwarder.status.problem).toMatch(/self-signed certificate/);
      await forwarder.stop();
    });

    it("reads and forwards the journals of a mesh of simulated machines", async () => {
      const [a, b] = await startMesh(cleanup, 2);
      const env = {
        PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
        PICTL_PASSWORD: a.access.password,
      };
      const pictl = async (...words: string[]) => {
        const { notes, printed, terminal } = testTerminal();
        expect(await run(words, { terminal, env }), notes.join("")).toBe(0);
        return printed.join("");
      };
      const client = clientOf(a);
      const states = async () => (await client.call(listForwarders, {})).items.map(({ state }) => state);
      await pictl("login", a.url, "--user", a.access.userName);
      await expect.poll(states).toEqual(["off", "off"]);
      const followed: JournalEntry[] = [];
      const stream = client.follow(
        followJournal,
        { id: await nodeOf(b) },
        { onChanges: (entries) => followed.push(...entries) },
      );
      cleanup.add(() => stream.close());

      await pictl(
        "logs",
        "forwarding",
        "set",
        "127.0.0.1",
        `--port=${rsyslog.ports.tls}`,
        `--ca=${rsyslog.ca}`,
      );
      const merged = await pictl("logs", "--unit", "ssh");
      for (const name of ["pi-a", "pi-b"]) expect(merged).toContain(`  ${name}  INFO     sshd[612]  `);
      expect(merged).not.toContain("CRON");
      const senders = () => new Set(rsyslog.lines("tls").map((line) => line.split("|")[0]));
      await expect.poll(() => senders().has("pi-a") && senders().has("pi-b")).toBe(true);
      await expect.poll(() => followed.length).toBeGreaterThan(0);
      expect(await pictl("logs", "forwarding", "status")).toMatch(/^pi-a +forwarding/m);

      await pictl("logs", "forwarding", "disable");
      await expect.poll(states).toEqual(["off", "off"]);
      expect(JSON.stringify((await a.request("/api/v2/audit")).body)).toContain("log-forwarding");
    });
  });
});
