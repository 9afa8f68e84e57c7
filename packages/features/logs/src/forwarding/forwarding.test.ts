import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import type { ForwardingSettings } from "../contract/index.ts";
import { SimulatedJournal } from "../journal/simulated-journal.ts";
import { SimulatedSyslog } from "../testing/simulated-syslog.ts";
import type { Checkpoint } from "./checkpoint.ts";
import { Forwarding } from "./forwarding.ts";

const to = (host: string) => ({ host, transport: "tcp" }) as const;

function setUp() {
  const clock = new VirtualClock();
  const journal = new SimulatedJournal(clock);
  const server = new SimulatedSyslog();
  const saved: Checkpoint[] = [];
  const listeners = new Set<() => void>();
  let spec: ForwardingSettings | null = null;
  journal.write({ message: "history" });
  async function start(caughtUp = Promise.resolve()): Promise<Forwarding> {
    const forwarding = new Forwarding({
      caughtUp,
      clock,
      journal,
      logger: silentLogger,
      random: seededRandom(1),
      connect: server.connect,
      hostName: () => "pi-a",
      settings: {
        find: () => (spec === null ? undefined : { spec }),
        isContested: () => false,
        ignoreBelow() {},
        observe(listener) {
          listeners.add(listener);
          return () => void listeners.delete(listener);
        },
      },
      checkpoint: {
        read: async () => saved.at(-1),
        set: async (checkpoint) => void saved.push(checkpoint ?? expect.unreachable()),
      },
    });
    await forwarding.start();
    return forwarding;
  }
  async function change(settings: ForwardingSettings | null): Promise<void> {
    spec = settings;
    for (const listener of listeners) listener();
    await clock.advance(0);
  }
  async function log(message: string): Promise<void> {
    await clock.advance(0);
    journal.write({ message });
    await clock.advance(5_000);
  }
  return { change, clock, log, saved, server, start };
}

describe("log forwarding", () => {
  it("follows the settings, and never sends lines written while it was off", async () => {
    const { change, clock, log, server, start } = setUp();
    await start();
    await change(to("a"));
    await log("one");
    await change(to("b"));
    await log("two");
    await change(null);
    await log("private");
    expect(clock.pendingTimers).toBe(0);
    await change(to("a"));
    await log("three");
    expect(server.received).toEqual(["a: one", "b: two", "a: three"]);
  });

  it("keeps its connection when the same settings are saved again", async () => {
    const { change, log, server, start } = setUp();
    await start();
    await change(to("a"));
    await log("one");
    await change(to("a"));
    await log("two");
    expect([server.attempts, server.received]).toEqual([1, ["a: one", "a: two"]]);
  });

  it("is listed as a problem while the server is down", async () => {
    const { change, clock, log, server, start } = setUp();
    const forwarding = await start();
    server.state = "down";
    await change(to("a"));
    await log("one");
    expect(forwarding.findings()).toMatchObject([
      { title: "Logs are not being forwarded", text: "connect ECONNREFUSED." },
    ]);
    server.state = "up";
    await clock.advance(60_000);
    expect(forwarding.findings()).toEqual([]);
  });

  it("resumes after a restart, and saves its position only every five minutes", async () => {
    const { change, log, saved, server, start } = setUp();
    const first = await start();
    await change(to("a"));
    for (let count = 0; count < 70; count++) await log("line");
    expect(saved).toHaveLength(2);
    await first.stop();
    await log("while stopped");
    await start();
    await log("after");
    expect(server.received.slice(70)).toEqual(["a: while stopped", "a: after"]);
  });

  it.each([
    ["sends nothing if it was turned off while the node was down", null, []],
    [
      "sends startup lines only to the new server if it changed while the node was down",
      to("b"),
      ["b: starting"],
    ],
  ])("%s", async (_, settings, received) => {
    const { change, clock, log, server, start } = setUp();
    const first = await start();
    await change(to("a"));
    await clock.advance(1_000);
    await first.stop();
    const { promise, resolve } = Promise.withResolvers<void>();
    await start(promise);
    await log("starting");
    await change(settings);
    resolve();
    await clock.advance(5_000);
    expect(server.received).toEqual(received);
  });
});
