import { errorCode } from "@pi-controller/hardware/pigpio-wire";
import { describe, expect, it } from "vitest";
import { eventually, type frame, startTestBridge } from "../testing/test-bridge.ts";

describe("pin commands", () => {
  it("reserve a pin on first use, and keep its settings across modes", async () => {
    const { node, program } = await startTestBridge();
    const { send } = await program();
    expect(await send("HWVER")).toBe(0xd04170);
    expect(await send("MODEG", 17)).toBe(0);
    expect(node.reserved).toEqual([]);

    await send("PUD", 17, 2);
    expect(await send("READ", 17)).toBe(1);
    await send("WRITE", 17, 0);
    expect([await send("MODEG", 17), await send("READ", 17)]).toEqual([1, 0]);
    await send("MODES", 17, 0);
    expect(node.modeOf(17)).toMatchObject({ kind: "input", pull: "up" });
    expect(node.reserved).toEqual(["GPIO17"]);
  });

  it("start new outputs at their first level, so that active-low relays stay off", async () => {
    const { node, clock, program } = await startTestBridge();
    const { send } = await program();
    for (const gpio of [4, 17]) {
      await send("MODES", gpio, 1);
      expect(await send("MODEG", gpio)).toBe(1);
    }
    await send("WRITE", 4, 1);
    await send("BS1", 1 << 17);
    await clock.advance(500);
    expect(node.driven).toEqual(["GPIO4 high", "GPIO17 high"]);
  });

  it("drive a new output low if no level follows, unless its program has ended", async () => {
    const { node, clock, program, pigs } = await startTestBridge();
    const { send, end } = await program();
    await send("MODES", 4, 1);
    await send("WRITE", 17, 1);
    expect(node.driven.splice(0)).toEqual(["GPIO4 low", "GPIO17 high"]);
    await send("MODES", 18, 1);
    await clock.advance(250);
    expect(node.driven.splice(0)).toEqual(["GPIO18 low"]);
    await send("MODES", 18, 0);
    await send("MODES", 18, 1);
    await end();
    await eventually(() => expect(node.reserved).toEqual([]));
    await pigs("MODES", 4, 1);
    await eventually(() => expect(node.driven).toEqual(["GPIO4 low"]));
  });

  it("send a trigger pulse on an output, but not on an input", async () => {
    const { node, pigs } = await startTestBridge();
    await pigs("WRITE", 17, 0);
    expect([await pigs("TRIG", 17, 10, 1), await pigs("TRIG", 4, 10, 1)]).toEqual([0, 0]);
    expect(node.driven).toEqual(["GPIO17 low", "GPIO17 high", "GPIO17 low"]);
  });

  it("keep an input's pull while it waits for its first level as an output", async () => {
    const { node, program } = await startTestBridge();
    const { send } = await program();
    await send("PUD", 17, 2);
    await send("MODES", 17, 1);
    expect(node.modeOf(17)).toMatchObject({ kind: "input", pull: "up" });
  });

  it.for([
    ["PWM", 128],
    ["SERVO", 1_500],
  ] as const)("do not bring back the level from before %s", async ([name, value]) => {
    const { program } = await startTestBridge();
    const { send } = await program();
    await send("WRITE", 17, 1);
    await send(name, 17, value);
    await send("MODES", 17, 0);
    await send("MODES", 17, 1);
    expect(await send("READ", 17)).toBe(0);
  });

  it("write banks without changing modes, and only to the allowed pins", async () => {
    const { node, pigs } = await startTestBridge();
    await pigs("MODES", 4, 1);
    expect(await pigs("BS1", (1 << 4) | (1 << 17) | (1 << 22))).toBe(errorCode.SOME_PERMITTED);
    expect(await pigs("BR1")).toBe(1 << 4);
    await pigs("MODES", 17, 1);
    await pigs("BC1", 1 << 4);
    expect(await pigs("BR1")).toBe(1 << 17);
    expect(node.reserved).not.toContain("GPIO22");
  });

  it("scale PWM to the range, at the nearest frequency that the pin supports", async () => {
    const { node, pigs, warnings } = await startTestBridge();
    await pigs("PWM", 17, 51);
    expect(node.modeOf(17)).toMatchObject({ kind: "pwm", frequencyHz: 100, dutyCycle: 0.2 });
    await pigs("PRS", 17, 1_000);
    expect(await pigs("GDC", 17)).toBe(200);
    expect([await pigs("PFS", 17, 800), await pigs("PFS", 18, 8_000)]).toEqual([100, 8_000]);
    expect(warnings).toEqual(["GPIO17 runs at 100 Hz instead of 800 Hz"]);
    await pigs("SERVO", 17, 1_500);
    expect(node.modeOf(17)).toMatchObject({ frequencyHz: 50, dutyCycle: 0.075 });
    await pigs("HP", 18, 25_000, 250_000);
    expect(node.modeOf(18)).toMatchObject({ method: "hardware", frequencyHz: 25_000, dutyCycle: 0.25 });
    expect([await pigs("PRG", 18), await pigs("PFG", 18)]).toEqual([1_000_000, 25_000]);
  });

  it("let a pin that is wired to a PWM channel act as an output", async () => {
    const { node, pigs } = await startTestBridge();
    await pigs("MODES", 19, 0);
    expect(node.modeOf(19)).toMatchObject({ kind: "pwm", dutyCycle: 0 });
    await pigs("WRITE", 19, 1);
    expect(node.modeOf(19)).toMatchObject({ kind: "pwm", dutyCycle: 1 });
    expect(await pigs("READ", 19)).toBe(1);
  });

  it.for<[keyof typeof errorCode, ...Parameters<typeof frame>]>([
    ["NOT_PERMITTED", "READ", 22],
    ["BAD_GPIO", "WRITE", 0xffff_ffff, 1],
    ["BAD_MODE", "MODES", 17, 4],
    ["BAD_PULSELEN", "TRIG", 17, 101, 1],
    ["BAD_PUD", "PUD", 17, 3],
    ["BAD_HPWM_FREQ", "HP", 18, 2_000_000, 1],
    ["BAD_HPWM_DUTY", "HP", 18, 50, 1_000_001],
    ["BAD_I2C_BUS", "I2CO", 0, 0x48, 0],
    ["BAD_I2C_ADDR", "I2CO", 3, 0x49, 0],
    ["BAD_SPI_CHANNEL", "SPIO", 1, 500_000, 0],
    ["BAD_SPI_SPEED", "SPIO", 0, 1, 0],
    ["BAD_FLAGS", "SPIO", 0, 500_000, 0x4],
    ["UNKNOWN_COMMAND", 110, 0, 0, [108, 115]],
  ])("return %s for %s, log the reason, and reserve nothing", async ([name, ...request]) => {
    const { node, pigs, warnings } = await startTestBridge();
    expect(await pigs(...request)).toBe(errorCode[name]);
    expect(warnings).toEqual([expect.stringContaining(`(PI_${name})`)]);
    expect(node.reserved).toEqual([]);
  });

  it("name the holder of a reserved pin, and do not retry in the background", async () => {
    const { node, program, clock, warnings } = await startTestBridge();
    node.taken.add("GPIO17");
    expect(await (await program()).send("WRITE", 17, 1)).toBe(errorCode.GPIO_IN_USE);
    expect(warnings).toEqual(["WRITE: GPIO17 is reserved by mona (PI_GPIO_IN_USE)"]);
    node.taken.clear();
    await clock.advance(5_000);
    expect(node.reserved).toEqual([]);
  });
});

describe("notifications", () => {
  const BIT = 1 << 17;

  it("report edges with their original timing", async () => {
    const { node, program } = await startTestBridge();
    const { send, handle, reports } = await program();
    await send("PUD", 17, 2);
    await send("FG", 17, 2_500);
    await send("NB", handle, BIT);
    expect(node.modeOf(17)).toMatchObject({ edges: "both", debounceMs: 2.5 });

    node.edge(17, "low", 7_000_000_000);
    node.edge(17, "high", 7_000_000_583);
    await eventually(() =>
      expect(reports.slice(1)).toMatchObject([
        { sequence: 1, flags: 0, levels: 0, tick: 0 },
        { sequence: 2, flags: 0, levels: BIT, tick: 583 },
      ]),
    );
    expect(await send("TICK")).toBe(583);
  });

  it("report nothing while a pin is set up, and only real edges from the second start on", async () => {
    const { node, program } = await startTestBridge();
    const start = async () => {
      const started = await program();
      const { handle, send } = started;
      await Promise.all([
        send("MODES", 17, 0),
        send("PUD", 17, 2),
        send("FG", 17, 25),
        send("NB", handle, BIT),
      ]);
      return started;
    };
    const first = await start();
    await first.end();
    await eventually(() => expect(node.reserved).toEqual([]));
    const second = await start();
    node.edge(17, "low", 1);
    await eventually(() => expect(second.reports).toMatchObject([{ sequence: 0, levels: 0 }]));
    expect(first.reports).toEqual([]);
  });

  it("do not report the level that a pin had before its watch, even along with another pin's edge", async () => {
    const { node, program } = await startTestBridge();
    const { send, handle, reports } = await program();
    node.edge(17, "high", 1);
    await send("NB", handle, BIT | (1 << 4));
    node.edge(4, "high", 2);
    await eventually(() => expect(reports).toMatchObject([{ sequence: 0, levels: 1 << 4 }]));
  });

  it.for([
    { gpio: 17, before: "high", after: "low", first: "READ" },
    { gpio: 17, before: "high", after: "low", first: "MODES" },
    { gpio: 17, before: "high", after: "low", first: "FG" },
    { gpio: 5, before: "low", after: "high", first: "READ" },
  ] as const)(
    "run one callback for the first edge of a pin that is $before, after $first",
    async ({ gpio, before, after, first }) => {
      const { node, program } = await startTestBridge({ pins: [gpio] });
      node.edge(gpio, before, 1);
      const { send, watch, flush, callbacks } = await program();
      await send(first, gpio, 0);
      await flush();
      await watch(1 << gpio);
      node.edge(gpio, after, 2);
      await flush();
      expect(callbacks).toEqual([{ gpio, level: after === "high" ? 1 : 0 }]);
    },
  );

  it("run one callback for the first edge of a pin that a program watches without setting it up", async () => {
    const { node, program, warnings } = await startTestBridge();
    node.edge(17, "high", 1);
    const { watch, flush, callbacks } = await program();
    expect(node.reserved).toEqual([]);
    await watch(BIT);
    node.edge(17, "low", 2);
    await flush();
    expect([callbacks, warnings]).toEqual([[{ gpio: 17, level: 0 }], []]);
  });

  it("start from one reading of the free pins, which the library's bank read shares", async () => {
    const { node, program } = await startTestBridge();
    await program();
    expect(node.peeks).toBe(1);
  });

  it("invent no edge for a pin that has changed between a program's start and its watch, but warn", async () => {
    const { node, program, warnings } = await startTestBridge();
    const { watch, flush, callbacks } = await program();
    node.edge(17, "high", 1);
    await watch(BIT);
    node.edge(17, "low", 2);
    node.edge(17, "high", 3);
    await flush();
    expect(callbacks).toEqual([{ gpio: 17, level: 1 }]);
    expect(warnings).toEqual([expect.stringContaining("may miss the first edge of GPIO17")]);
  });

  it("start from the current level of a reserved pin", async () => {
    const { node, program, pigs } = await startTestBridge();
    await pigs("READ", 17);
    node.edge(17, "high", 1);
    const { watch, flush, callbacks } = await program();
    await watch(BIT);
    node.edge(17, "low", 2);
    await flush();
    expect(callbacks).toEqual([{ gpio: 17, level: 0 }]);
  });

  it("give a program time to read a new level before its command is answered", async () => {
    const { clock, program } = await startTestBridge({ reportLeadMs: 50 });
    const { send, reports } = await program();
    const answer = send("PUD", 17, 2);
    await eventually(() => expect(reports).toMatchObject([{ levels: BIT }]));
    await new Promise(setImmediate);
    expect(await Promise.race([answer, Promise.resolve("pending")])).toBe("pending");
    await clock.advance(50);
    expect(await answer).toBe(0);
  });

  it("report a pull that changes the level of a watched pin", async () => {
    const { program } = await startTestBridge();
    const { send, handle, reports } = await program();
    await send("NB", handle, BIT);
    await send("PUD", 17, 2);
    await eventually(() => expect(reports).toMatchObject([{ levels: BIT }]));
  });

  it("report a watchdog's timeouts, and keep the connection alive", async () => {
    const { node, program, clock } = await startTestBridge();
    const { send, handle, reports } = await program();
    await send("NB", handle, BIT);
    await send("WDOG", 17, 25_000);
    await clock.advance(20_000);
    node.edge(17, "high", 1);
    await clock.advance(40_000);
    const expected = [
      { flags: 0, tick: 20_000_000 },
      { flags: 0x20 | 17, tick: 45_000_000 },
      { flags: 0x40, tick: 60_000_000 },
    ];
    await eventually(() => expect(reports).toMatchObject(expected));
  });

  it("stop following the node when the last handle is closed", async () => {
    const { node, program, clock } = await startTestBridge();
    const { send, handle } = await program();
    await send("NB", handle, BIT);
    await send("NC", handle);
    await clock.advance(1_000);
    expect(node.stream).toBeUndefined();
    expect(node.modeOf(17)).toMatchObject({ edges: "none" });
    expect(await send("NB", handle, BIT)).toBe(errorCode.BAD_HANDLE);
  });
});

describe("bus commands", () => {
  it("translate SMBus calls", async () => {
    const { node, pigs } = await startTestBridge();
    const handle = Number(await pigs("I2CO", 1, 0x48, 0));
    expect(await pigs("I2CRW", handle, 5)).toBe(0x1234);
    expect(await pigs("I2CRI", handle, 5, 3)).toEqual([0x34, 0x12, 0x56]);
    expect(await pigs("I2CWW", handle, 6, 0xbeef)).toBe(0);
    await pigs("I2CWK", handle, 7, [8, 9]);
    expect(await pigs("I2CRD", handle, 4_097)).toBe(errorCode.BAD_PARAM);
    expect(await pigs("I2CWQ", handle, 0)).toBe(errorCode.BAD_SMBUS_CMD);
    expect(node.transactions).toEqual([
      { op: "read-register", register: 5, length: 2 },
      { op: "read-register", register: 5, length: 3 },
      { op: "write-register", register: 6, bytes: [0xef, 0xbe] },
      { op: "write", bytes: [7, 2, 8, 9] },
    ]);
  });

  it("open an I2C address that cannot be reserved, and fail only its transfers", async () => {
    const { node, pigs } = await startTestBridge();
    node.taken.add("i2c-1:0x48");
    expect(await pigs("I2CO", 1, 0x48, 0)).toBe(0);
    expect(await pigs("I2CRS", 0)).toBe(errorCode.I2C_READ_FAILED);
    expect(await pigs("I2CC", 0)).toBe(0);
  });

  it("never repeat a transaction that failed", async () => {
    const { node, pigs } = await startTestBridge();
    const handle = Number(await pigs("I2CO", 3, 0x48, 0));
    node.faulty.add("i2c-3:0x48");
    expect(await pigs("I2CWS", handle, 1)).toBe(errorCode.I2C_WRITE_FAILED);
    expect(node.transactions).toHaveLength(1);
  });

  it("share a device among handles, and release it with the last", async () => {
    const { node, pigs } = await startTestBridge();
    expect([await pigs("SPIO", 0, 1e6, 3), await pigs("SPIO", 0, 5e5, 8 << 16)]).toEqual([0, 1]);
    await pigs("SPIC", 1);
    expect(await pigs("SPIX", 0, 0, [1, 2, 3])).toEqual([3, 2, 1]);
    expect(node.transactions).toMatchObject([{ device: "spi-0.0", mode: 3, speedHz: 1e6, bitsPerWord: 8 }]);
    expect(await pigs("SPIR", 0, 0xffff_ffff)).toBe(errorCode.BAD_SPI_COUNT);
    await pigs("SPIC", 0);
    expect(node.reserved).toEqual([]);
  });
});
