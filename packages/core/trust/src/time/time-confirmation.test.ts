import { silentLogger } from "@pi-controller/runtime";
import { MachineClock, VirtualClock } from "@pi-controller/runtime/testing";
import { DAY_MS, HOUR_MS, MeshError, MINUTE_MS, type TimePolicy } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { MajorityClock } from "../statements/majority-clock.ts";
import { TEST_BUILD_MS, TEST_START_MS } from "../testing/mesh.ts";
import {
  type MachineSource,
  TimeConfirmation,
  type TimeConfirmationComponents,
} from "./time-confirmation.ts";

type Handler = Parameters<TimeConfirmationComponents["network"]["handle"]>[1];
type Source = MachineSource["source"] | undefined;

class Pi {
  readonly clock: MachineClock;
  readonly #house: House;
  source: Source;
  note: string | undefined;
  lastSeenMs = 0;
  overdueCount = 0;
  handler: Handler | undefined;
  peer: { readonly nodeClock: MajorityClock; readonly time: TimeConfirmation };

  constructor(house: House, source: Source) {
    this.#house = house;
    this.source = source;
    this.clock = new MachineClock(house);
    this.peer = this.#createPeer();
  }

  /** Where its time comes from, and how far that is ahead of the true time. */
  get state() {
    return {
      source: this.peer.time.status().source,
      errorMs: this.peer.nodeClock.now() - this.#house.clock.now(),
    };
  }

  async restart(): Promise<void> {
    await this.peer.time.stop();
    this.peer = this.#createPeer();
    await this.peer.time.start();
  }

  async boot(errorMs: number): Promise<void> {
    this.source = undefined;
    this.clock.reboot({ wallMs: this.#house.clock.now() + errorMs });
    await this.restart();
  }

  #createPeer(): Pi["peer"] {
    const { clock, lastSeenMs, note } = this;
    const house = this.#house;
    const others = () => [...house.pis].filter(([, pi]) => pi !== this);
    const clocks = () => new Map(others().map(([name, pi]) => [name, pi.clock.now() - clock.monotonic()]));
    const nodeClock = new MajorityClock({ clock, lastSeenMs }, { buildDateMs: TEST_BUILD_MS });
    nodeClock.compareWith(clocks);
    const time = new TimeConfirmation({
      ...{ clock, clocks, nodeClock, logger: silentLogger },
      network: {
        handle: (_method, handler) => {
          this.handler = handler;
          return () => {
            this.handler = undefined;
          };
        },
        request: (node, _method, payload) => house.deliver(node, payload),
      },
      machine: {
        note,
        bootId: clock.bootId,
        uptimeMs: () => clock.uptimeMs(),
        source: async () => this.source && { source: this.source, atMs: clock.now() },
        saveNote: async (text) => {
          this.note = text;
        },
      },
      others: () => others().map(([name]) => name),
      policy: () => house.policy,
      onOverdue: () => this.overdueCount++,
    });
    return { nodeClock, time };
  }
}

class House {
  readonly clock = new VirtualClock(TEST_START_MS + 10 * DAY_MS);
  readonly pis = new Map<string, Pi>();
  policy: TimePolicy = "auto";
  requestCount = 0;

  async add(source: Source): Promise<Pi> {
    const pi = new Pi(this, source);
    this.pis.set(`pi-${this.pis.size}`, pi);
    await pi.peer.time.start();
    await this.run();
    return pi;
  }

  /** Lets time pass, with a few checks on each node. */
  async run(durationMs = 20_000): Promise<void> {
    for (let step = 0; step < 4; step++) {
      await this.clock.advance(durationMs / 4);
      for (const { peer } of this.pis.values()) await peer.time.check();
    }
  }

  async deliver(node: string, payload: Uint8Array): Promise<Uint8Array> {
    this.requestCount++;
    const handler = this.pis.get(node)?.handler;
    if (handler === undefined) throw new MeshError("UNIMPLEMENTED", "Unknown method");
    return handler({ payload, from: "caller", signal: new AbortController().signal });
  }
}

async function onePi(source: Source) {
  const house = new House();
  return { house, pi: await house.add(source) };
}

async function threePis(source: Source) {
  const { house, pi } = await onePi(source);
  return { house, pi, others: [await house.add(source), await house.add(source)] as const };
}

describe("a single node", () => {
  it("uses its clock at once on its first start", async () => {
    const { pi } = await onePi(undefined);
    expect(pi.peer.nodeClock.isKnown()).toBe(true);
  });

  it.each(["time-server", "battery-clock"] as const)(
    "waits after a boot until a %s confirms the time",
    async (source) => {
      const { house, pi } = await onePi("time-server");
      await pi.boot(0);
      await house.run(DAY_MS);
      const seen = [pi.peer.nodeClock.isKnown()];
      pi.peer.nodeClock.observe(() => seen.push(pi.peer.nodeClock.isKnown()));
      pi.source = source;
      await house.run();
      expect([seen, pi.state.source]).toEqual([[false, true], source]);
    },
  );

  it("accepts a clock that is set by hand", async () => {
    const { house, pi } = await onePi("time-server");
    await pi.boot(-HOUR_MS);
    pi.clock.jumpTo(house.clock.now());
    await house.run();
    expect(pi.state).toEqual({ source: "clock-set", errorMs: 0 });
  });

  it("keeps a person's time across a restart of the peer", async () => {
    const { house, pi } = await onePi("time-server");
    await pi.boot(-HOUR_MS);
    await pi.peer.time.confirm(house.clock.now());
    await pi.restart();
    expect(pi.state).toEqual({ source: "person", errorMs: 0 });
  });

  it("prefers a time server to a person", async () => {
    const { house, pi } = await onePi(undefined);
    await pi.peer.time.confirm(house.clock.now() + HOUR_MS);
    pi.source = "time-server";
    await house.run(2 * MINUTE_MS);
    await pi.peer.time.confirm(house.clock.now() + HOUR_MS);
    expect(pi.state).toEqual({ source: "time-server", errorMs: 0 });
  });

  it("refuses a time from before its program was built", async () => {
    const { pi } = await onePi(undefined);
    await expect(pi.peer.time.confirm(0)).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  });

  it("still waits after a restart of the peer", async () => {
    const { house, pi } = await onePi("time-server");
    await pi.boot(-HOUR_MS);
    await pi.restart();
    await house.run(HOUR_MS);
    expect(pi.state.source).toBeNull();
  });

  it("treats a damaged note as a boot", async () => {
    const { pi } = await onePi(undefined);
    pi.note = "{";
    await pi.restart();
    expect(pi.state.source).toBeNull();
  });

  it("asks for attention once, after ten minutes", async () => {
    const { house, pi } = await onePi("time-server");
    await pi.boot(-HOUR_MS);
    await house.run(9 * MINUTE_MS);
    expect(pi.overdueCount).toBe(0);
    await house.run(9 * MINUTE_MS);
    expect(pi.overdueCount).toBe(1);
  });

  it.each([
    ["auto", undefined, [null, "own-clock"]],
    ["auto", "time-server", [null, null]],
    ["wait", undefined, [null, null]],
    ["continue", "time-server", ["own-clock", "own-clock"]],
  ] as const)(
    "with policy %s and earlier source %s, has the sources %j one and three minutes after a boot",
    async (policy, source, expected) => {
      const { house, pi } = await onePi(source);
      house.policy = policy;
      await pi.boot(-HOUR_MS);
      await house.run(MINUTE_MS);
      const early = pi.state.source;
      await house.run(2 * MINUTE_MS);
      expect([early, pi.state.source]).toEqual(expected);
    },
  );

  it("stops expecting a time server after a month without one", async () => {
    const { house, pi } = await onePi("time-server");
    pi.source = undefined;
    await house.run(32 * DAY_MS);
    await pi.boot(-HOUR_MS);
    await house.run(3 * MINUTE_MS);
    expect(pi.state.source).toBe("own-clock");
  });

  it("continues offline from the last time that it saw, if its clock is behind that", async () => {
    const { house, pi } = await onePi(undefined);
    pi.lastSeenMs = house.clock.now();
    await pi.boot(-DAY_MS);
    await house.run(3 * MINUTE_MS);
    expect(pi.state.source).toBe("own-clock");
    expect(pi.state.errorMs).toBeGreaterThan(-3 * MINUTE_MS);
  });

  it("never continues with a clock in 1970", async () => {
    const { house, pi } = await onePi(undefined);
    house.policy = "continue";
    await pi.boot(-house.clock.now());
    await house.run(HOUR_MS);
    expect(pi.state.source).toBeNull();
  });
});

describe("nodes in a mesh", () => {
  it("confirm nothing if they have booted together", async () => {
    const { house, pi, others } = await threePis("time-server");
    for (const each of [pi, ...others]) await each.boot(-HOUR_MS);
    await house.run(HOUR_MS);
    expect([pi, ...others].map(({ state }) => state.source)).toEqual([null, null, null]);
  });

  it.each([
    ["time-server", "node"],
    [undefined, "first-start"],
  ] as const)(
    "take the time of one that kept running with source %s, and never outvote it",
    async (source, taken) => {
      const { house, pi, others } = await threePis(source);
      for (const each of others) await each.boot(-HOUR_MS);
      for (let round = 0; round < 20; round++) {
        await house.run(4_000);
        expect(pi.state.errorMs).toBe(0);
      }
      for (const each of others) expect(each.state).toEqual({ source: taken, errorMs: 0 });
    },
  );

  it("follow the first that reaches a time server", async () => {
    const { house, pi, others } = await threePis("time-server");
    for (const each of [pi, ...others]) await each.boot(-HOUR_MS);
    await house.run();
    pi.clock.jumpTo(house.clock.now());
    pi.source = "time-server";
    await house.run();
    expect([pi, ...others].map(({ state }) => state.errorMs)).toEqual([0, 0, 0]);
  });

  it.each([
    { title: "catch up with", errorMs: -5 * DAY_MS, expected: { source: "node", errorMs: 0 } },
    {
      title: "are not turned back by",
      errorMs: HOUR_MS,
      expected: { source: "own-clock", errorMs: HOUR_MS },
    },
  ])("$title a node that reaches a time server after they gave up waiting", async ({ errorMs, expected }) => {
    const { house, pi } = await onePi(undefined);
    await pi.boot(errorMs);
    await house.run(3 * MINUTE_MS);
    await house.add("time-server");
    await house.run(2 * MINUTE_MS);
    expect(pi.state).toEqual(expected);
  });

  it("wait if only another node has had a time server", async () => {
    const { house, pi } = await onePi(undefined);
    const gateway = await house.add("time-server");
    for (const each of [pi, gateway]) await each.boot(-HOUR_MS);
    await house.run(HOUR_MS);
    expect(pi.state.source).toBeNull();
  });

  it("take no time that is earlier than what they have seen", async () => {
    const { house, pi } = await onePi("time-server");
    const wrong = await house.add("time-server");
    wrong.clock.jumpTo(house.clock.now() - DAY_MS);
    pi.lastSeenMs = house.clock.now() - HOUR_MS;
    await pi.boot(-HOUR_MS);
    await house.run();
    expect(pi.state.source).toBeNull();
  });

  it("outvote a confirmed clock as soon as it jumps", async () => {
    const { house, pi } = await threePis("time-server");
    pi.clock.jumpTo(house.clock.now() + DAY_MS);
    expect(pi.state.errorMs).toBe(0);
  });

  it("send no requests while their clocks agree", async () => {
    const { house } = await threePis(undefined);
    await house.run(DAY_MS);
    expect(house.requestCount).toBe(0);
  });
});

describe("the time by which old data is deleted", () => {
  it("follows a jump only after a day", async () => {
    const { house, pi } = await onePi("time-server");
    await house.run(2 * DAY_MS);
    pi.clock.jumpTo(house.clock.now() + 400 * DAY_MS);
    expect(pi.peer.nodeClock.isSteady()).toBe(false);
    await house.run(23 * HOUR_MS);
    expect(pi.peer.nodeClock.retentionNow()).toBe(house.clock.now());
    await house.run(DAY_MS);
    expect(pi.peer.nodeClock.retentionNow()).toBe(pi.clock.now());
  });

  it("counts only running time while the clock is unconfirmed", async () => {
    const { house, pi } = await onePi(undefined);
    await pi.boot(400 * DAY_MS);
    await house.run(10 * DAY_MS);
    expect(Math.abs(house.clock.now() - pi.peer.nodeClock.retentionNow())).toBeLessThan(MINUTE_MS);
  });
});
