import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import type { ForwardingSettings } from "../contract/index.ts";
import { SimulatedJournal } from "../journal/simulated-journal.ts";
import { SimulatedSyslog } from "../testing/simulated-syslog.ts";
import { Forwarder } from "./forwarder.ts";
import { syslogFrame } from "./syslog-format.ts";
import { toStoredSettings } from "./typed-settings.ts";

async function setUp(settings: Partial<ForwardingSettings> = {}, capacity = 5_000) {
  const clock = new VirtualClock();
  const journal = new SimulatedJournal(clock, { capacity });
  const server = new SimulatedSyslog();
  const write = (...messages: string[]) => {
    for (const message of messages) journal.write({ message });
  };
  // As on a node, the peer's own log goes into the journal.
  const logger = { ...silentLogger, warn: () => write("own warning") };
  write("history");
  const forwarder = new Forwarder(
    { clock, journal, logger, random: seededRandom(1), connect: server.connect, hostName: () => "pi-a" },
    { host: "s", transport: "tcp", ...settings },
    undefined,
  );
  await forwarder.start();
  onTestFinished(() => forwarder.stop());
  await clock.advance(0);
  return { clock, forwarder, journal, server, write };
}

describe("a forwarder", () => {
  it("sends the new lines that pass its filter, and counts them", async () => {
    const { clock, forwarder, journal, server } = await setUp({
      priority: "warning",
      units: ["ssh", "kernel"],
    });
    journal.write({ message: "one", unit: "ssh.service", severity: 4 });
    journal.write({ message: "too mild", unit: "ssh.service", severity: 5 });
    journal.write({ message: "other unit", unit: "cron.service", severity: 0 });
    journal.write({ message: "two\nlines", unit: "kernel", severity: 2 });
    await clock.advance(5_000);
    expect(server.received).toEqual(["s: one", "s: two\nlines"]);
    expect(forwarder.status).toMatchObject({ state: "forwarding", sent: 2, lost: 0 });
  });

  it("backs off during an outage, logs it once, and catches up", async () => {
    const { clock, forwarder, server, write } = await setUp();
    write("before");
    await clock.advance(5_000);
    server.crash();
    write("during");
    await clock.advance(600_000);
    expect(forwarder.status).toMatchObject({ state: "retrying", problem: "connect ECONNREFUSED" });
    expect(server.attempts).toBeLessThan(20);
    server.state = "up";
    await clock.advance(80_000);
    expect(server.received).toEqual(["s: before", "s: during", "s: own warning"]);
    expect(forwarder.status).toMatchObject({ state: "forwarding", problem: null, sent: 3, lost: 0 });
  });

  it("resends lines that were in flight when the connection failed silently", async () => {
    const { clock, forwarder, server, write } = await setUp();
    server.state = "losing";
    write("in flight");
    await clock.advance(30_000);
    expect(forwarder.status.sent).toBe(0);
    server.state = "up";
    await clock.advance(40_000);
    expect(server.received).toEqual(["s: in flight", "s: own warning"]);
  });

  it("stops reading the journal while the server is not accepting data", async () => {
    const { clock, server, write } = await setUp();
    server.state = "blocked";
    write(...Array.from({ length: 1_000 }, String));
    await clock.advance(30_000);
    expect(server.writes).toBe(1);
  });

  it("reports how many lines were rotated out of the journal before they were sent", async () => {
    const { clock, forwarder, server, write } = await setUp({}, 2);
    server.crash();
    await clock.advance(0);
    write("1", "2", "3", "4", "5");
    server.state = "up";
    await clock.advance(10_000);
    expect(server.received).toEqual([expect.stringMatching(/^s: 4 lines were lost/), "s: 4", "s: 5"]);
    expect(forwarder.status).toMatchObject({ sent: 2, lost: 4 });
  });

  it.each([2_048, 1_024])(
    "gets past a long line at a server that accepts only %i bytes, and says so",
    async (bytes) => {
      const { clock, forwarder, server, write } = await setUp();
      server.maxBytes = bytes;
      write("x".repeat(8_192), "next");
      await clock.advance(30_000);
      expect(server.received.slice(0, 2)).toEqual([expect.stringMatching(/x…$/), "s: next"]);
      expect(forwarder.status).toMatchObject({
        state: "forwarding",
        problem: expect.stringContaining(`${bytes} bytes`),
      });
      await clock.advance(3_600_000);
      expect(forwarder.status.problem).toBeNull();
    },
  );

  it("leaves no timer when it stops", async () => {
    const { clock, forwarder } = await setUp();
    await forwarder.stop();
    expect(clock.pendingTimers).toBe(0);
  });
});

describe("a frame", () => {
  const record = {
    timeMs: 0,
    facility: 4,
    severity: 3,
    unit: null,
    identifier: "my äpp",
    pid: 7,
    message: "ü",
  };
  const options = { hostName: "pi-a", maxBytes: 1_000 };

  it("follows RFC 5424, with its length in bytes", () => {
    expect(syslogFrame(record, options)).toBe("51 <35>1 1970-01-01T00:00:00.000Z pi-a my__pp 7 - - ü");
  });

  it("is a single line in the newline framing", () => {
    expect(syslogFrame({ ...record, message: "a\nb" }, { ...options, framing: "newline" })).toBe(
      "<35>1 1970-01-01T00:00:00.000Z pi-a my__pp 7 - - a#012b\n",
    );
  });

  it.each(["octet-counting", "newline"] as const)(
    "is cut between characters to fit the limit: %s",
    (framing) => {
      for (const start of ["", "a", "ab", "abc"]) {
        const frame = syslogFrame({ ...record, message: start + "🔥".repeat(300) }, { ...options, framing });
        expect(Buffer.byteLength(frame)).toBeLessThanOrEqual(1_000);
        expect(frame).toMatch(/🔥…\n?$/u);
      }
    },
  );
});

describe("typed settings", () => {
  it.each([
    ["logs.example.org:5514", { host: "logs.example.org", port: 5514 }],
    ["[::1]:514", { host: "::1", port: 514 }],
    ["fd00::514", { host: "fd00::514" }],
  ])("take the server %s", (host, expected) => {
    expect(toStoredSettings({ host, transport: "tcp" })).toStrictEqual({ ...expected, transport: "tcp" });
  });

  it("must not name two different ports", () => {
    expect(() => toStoredSettings({ host: "s:1", port: 2, transport: "tcp" })).toThrow("port differs");
  });
});
