import { once } from "node:events";
import { networkInterfaces } from "node:os";
import { errorCode } from "@pi-controller/hardware/pigpio-wire";
import { describe, expect, it } from "vitest";
import { eventually, frame, startTestBridge } from "./testing/test-bridge.ts";

const HIGH = { kind: "output", initial: "high" };

describe("closing a connection", () => {
  it("releases a program's pins and devices, but keeps those of pigs until the bridge stops", async () => {
    const { bridge, node, program, pigs } = await startTestBridge();
    const { send, end } = await program();
    await send("WRITE", 17, 1);
    await send("SPIO", 0, 500_000, 0);
    await pigs("WRITE", 4, 1);
    await end();
    await eventually(() => expect(node.reserved).toEqual(["GPIO4"]));
    expect(node.modeOf(4)).toMatchObject(HIGH);
    await bridge.stop();
    expect(node.reserved).toEqual([]);
  });

  it("makes a program's output safe although others still use the pin", async () => {
    const { node, program, pigs } = await startTestBridge();
    const [driver, reader] = [await program(), await program()];
    await driver.send("WRITE", 17, 0);
    await pigs("WRITE", 17, 1);
    await reader.send("READ", 17);
    await reader.end();
    expect(node.modeOf(17)).toMatchObject(HIGH);
    await driver.end();
    await eventually(() => expect(node.modeOf(17)).toMatchObject({ kind: "input", pull: "down" }));
  });

  it("leaves an output of pigs on if the program has only declared and read it", async () => {
    const { node, program, pigs } = await startTestBridge();
    await pigs("WRITE", 17, 1);
    const { send, end } = await program();
    await send("MODES", 17, 1);
    await send("READ", 17);
    await end();
    expect([await pigs("READ", 17), node.modeOf(17)]).toMatchObject([1, HIGH]);
  });

  it("leaves an output of pigs on if the program's own output had ended before", async () => {
    const { program, pigs } = await startTestBridge();
    const { send, end } = await program();
    await send("WRITE", 17, 1);
    await send("MODES", 17, 0);
    await pigs("WRITE", 17, 1);
    await end();
    expect(await pigs("READ", 17)).toBe(1);
  });

  it("switches an output off, but leaves it an output for a program that has declared it", async () => {
    const { node, program } = await startTestBridge();
    const [driver, other] = [await program(), await program()];
    await driver.send("WRITE", 17, 1);
    await other.send("MODES", 17, 1);
    await driver.end();
    await eventually(() => expect(node.modeOf(17)).toMatchObject({ kind: "input", pull: "down" }));
    await other.send("BS1", 1 << 17);
    expect(node.modeOf(17)).toMatchObject(HIGH);
  });

  it("keeps the settings that others have given to a program's output", async () => {
    const { program, pigs } = await startTestBridge();
    await pigs("PRS", 17, 1_000);
    const { send, end } = await program();
    await send("WRITE", 17, 1);
    await end();
    expect([await pigs("READ", 17), await pigs("PRG", 17)]).toEqual([0, 1_000]);
  });

  it("leaves an output pulled down for the next reader, although the pin powers up high", async () => {
    const { node, program, pigs } = await startTestBridge({ pins: [5] });
    const { send, end } = await program();
    await send("WRITE", 5, 1);
    await end();
    await eventually(() => expect(node.reserved).toEqual([]));
    node.pulled.length = 0;
    expect(await pigs("READ", 5)).toBe(0);
    expect(node.pulled).not.toContain("GPIO5 up");
  });

  it("treats a long-lived client as a program, even without a notification connection", async () => {
    const { node, clock, open, close } = await startTestBridge();
    const connection = await open();
    await connection.send("WRITE", 17, 1);
    await clock.advance(3_000);
    await close(connection);
    await eventually(() => expect(node.reserved).toEqual([]));
  });

  it("makes the pins of pigs safe if it is killed during a delay", async () => {
    const { node, clock, open, close } = await startTestBridge();
    const connection = await open();
    await connection.send("WRITE", 17, 1);
    const timers = clock.timersSet;
    void connection.send("MILS", 60_000);
    await eventually(() => expect(clock.timersSet).toBeGreaterThan(timers));
    await close(connection);
    await eventually(() => expect(node.reserved).toEqual([]));
  });

  it.for(["end", "destroy"] as const)(
    "runs every command that was sent before the socket's %s",
    async (how) => {
      const { node, open } = await startTestBridge();
      const { socket } = await open();
      socket.write(Buffer.concat([4, 17, 18].map((gpio) => frame("WRITE", gpio, 1))), () => socket[how]());
      await eventually(() => expect(node.highs).toBe(3));
      if (how === "end") await eventually(() => expect(socket.bytesRead).toBe(3 * 16));
    },
  );

  it("runs the commands that follow a delay", async () => {
    const { node, open, finish } = await startTestBridge();
    const connection = await open();
    const answers = [
      connection.send("WRITE", 17, 1),
      connection.send("MILS", 10_000),
      connection.send("WRITE", 17, 0),
    ];
    connection.socket.end();
    expect(await finish(Promise.all(answers))).toEqual([0, 0, 0]);
    expect(node.driven).toEqual(["GPIO17 high", "GPIO17 low"]);
  });

  it("drops a write that is still waiting for the node", async () => {
    const { node, clock, open, close, warnings } = await startTestBridge({ keep: true });
    const connection = await open();
    node.crash();
    void connection.send("WRITE", 17, 1);
    await eventually(() => expect(warnings).toHaveLength(1));
    await close(connection);
    node.isDown = false;
    await clock.advance(10_000);
    expect(node.highs).toBe(0);
    expect(warnings[1]).toContain("WRITE: The program has disconnected");
  });

  it("changes nothing with --keep", async () => {
    const { node, clock, program } = await startTestBridge({ keep: true });
    const { send, end } = await program();
    await send("WRITE", 17, 1);
    await end();
    await clock.advance(5_000);
    expect(node.modeOf(17)).toMatchObject(HIGH);
  });
});

describe("a library's first bank read", () => {
  it("reserves nothing if it follows the notifications, as in C", async () => {
    const { node, open } = await startTestBridge();
    const [commands, notifications] = [await open(), await open()];
    await notifications.send("NOIB");
    await commands.send("BR1");
    expect(node.reserved).toEqual([]);
  });

  it("reserves nothing if it precedes the second connection, as with several nodes of Node-RED", async () => {
    const { node, clock, open } = await startTestBridge();
    const connections = [await open(), await open(), await open()];
    const answers = connections.map((connection) => connection.send("BR1"));
    await Promise.all(connections.map(async () => (await open()).send("NOIB")));
    await clock.advance(100);
    await Promise.all(answers);
    expect(node.reserved).toEqual([]);
  });

  it("is not confused with the bank read of a Python program", async () => {
    const { node, program } = await startTestBridge();
    node.edge(17, "high", 1);
    expect(await (await program()).send("BR1")).toBe(1 << 17);
  });

  it("is not confused with the bank read of pigs beside an idle program", async () => {
    const { node, program, pigs } = await startTestBridge();
    await program();
    node.edge(17, "high", 1);
    expect(await pigs("BR1")).toBe(1 << 17);
  });
});

describe("an outage", () => {
  async function withOutputOn() {
    const started = await startTestBridge();
    const program = await started.program();
    await program.send("WRITE", 17, 1);
    return { ...started, ...program };
  }

  it.for([false, true])(
    "ends with modes, levels and edges restored (leases expired: %s)",
    async (hasExpired) => {
      const { node, clock, send, handle, reports } = await withOutputOn();
      await send("PUD", 4, 2);
      await send("NB", handle, 1 << 4);
      node.crash();
      node.edge(4, "low", 1);
      if (hasExpired) node.endLeases("DEADLINE_EXCEEDED");
      await clock.advance(1_000);
      node.isDown = false;
      await clock.advance(4_000);
      expect(node.modeOf(17)).toMatchObject(HIGH);
      expect(node.modeOf(4)).toMatchObject({ pull: "up", edges: "both" });
      await eventually(() => expect(reports.at(-1)?.levels).toBe(1 << 17));
    },
  );

  it("ends with an output at its latest level, without replaying earlier ones", async () => {
    const { node, clock, send } = await withOutputOn();
    await send("WRITE", 17, 0);
    node.crash();
    await clock.advance(1_000);
    node.isDown = false;
    await clock.advance(4_000);
    expect(node.driven).toEqual(["GPIO17 high", "GPIO17 low", "GPIO17 low"]);
  });

  it("delays a command until the node returns, or fails it after a timeout", async () => {
    const { node, clock, send, finish, warnings } = await withOutputOn();
    node.crash();
    const written = send("WRITE", 4, 1);
    await eventually(() => expect(warnings).toContain("Lost contact with kitchen: kitchen is down"));
    await clock.advance(60_000);
    node.isDown = false;
    expect(await finish(written)).toBe(0);
    expect(node.modeOf(4)).toMatchObject(HIGH);
    node.crash();
    expect(await finish(send("READ", 4))).toBe(errorCode.SOCK_READ_FAILED);
  });

  it("is not assumed when only a pin's hardware fails", async () => {
    const { node, send } = await withOutputOn();
    node.faulty.add("GPIO4");
    expect(await send("WRITE", 4, 1)).toBe(errorCode.SOCK_READ_FAILED);
    expect(await send("READ", 17)).toBe(1);
  });

  it.for(["before it", "during it", "during it, reported late"])(
    "does not undo an emergency stop %s",
    async (when) => {
      const { node, clock, send } = await withOutputOn();
      const stopAndClear = () => {
        node.stop();
        node.clearStop();
      };
      if (when === "before it") stopAndClear();
      await clock.advance(1_000);
      node.crash();
      node.endLeases("DEADLINE_EXCEEDED");
      await clock.advance(1_000);
      if (when === "during it") stopAndClear();
      node.isDown = false;
      await clock.advance(1_000);
      if (when === "during it, reported late") stopAndClear();
      await clock.advance(5_000);
      await send("PFS", 17, 50);
      expect([await send("READ", 17), await send("MODEG", 17), node.highs]).toEqual([0, 1, 1]);
      await send("WRITE", 17, 1);
      expect(node.modeOf(17)).toMatchObject(HIGH);
    },
  );

  it("leaves PWM off when its frequency is changed right after a stop was cleared", async () => {
    const { node, send } = await withOutputOn();
    await send("PWM", 18, 128);
    node.stop();
    node.clearStop();
    await send("PFS", 18, 50);
    expect(node.modeOf(18)).not.toMatchObject({ kind: "pwm", dutyCycle: expect.closeTo(0.5, 1) });
  });

  it("restores an output that was written again after a stop, but not one that the stop refused", async () => {
    const { node, clock, send } = await withOutputOn();
    node.stop();
    expect(await send("WRITE", 4, 1)).toBe(errorCode.NOT_PERMITTED);
    node.clearStop();
    await send("WRITE", 17, 1);
    await clock.advance(1_000);
    node.crash();
    node.endLeases("DEADLINE_EXCEEDED");
    await clock.advance(1_000);
    node.isDown = false;
    await clock.advance(4_000);
    expect([node.modeOf(17), node.modeOf(4)]).toMatchObject([HIGH, undefined]);
  });

  it("does not restore a pin that was revoked or taken", async () => {
    const { node, clock, send } = await withOutputOn();
    node.endLeases("ABORTED");
    await clock.advance(5_000);
    expect(node.reserved).toEqual([]);
    expect(await send("READ", 17)).toBe(0);

    await send("WRITE", 17, 1);
    node.endLeases("DEADLINE_EXCEEDED");
    node.taken.add("GPIO17");
    await clock.advance(1_000);
    node.taken.clear();
    await clock.advance(5_000);
    expect(node.reserved).toEqual([]);
  });
});

describe("the port", () => {
  const hasIpv6 = Object.values(networkInterfaces()).some((each) =>
    each?.some(({ address }) => address === "::1"),
  );

  it("is bound on every loopback address, so a second bridge cannot use it", async () => {
    const { open, port } = await startTestBridge();
    for (const host of hasIpv6 ? ["127.0.0.1", "::1"] : ["127.0.0.1"]) {
      expect(await (await open(host)).send("BR2")).toBe(0);
    }
    await expect(startTestBridge({ port })).rejects.toThrow(`Cannot listen on port ${port}`);
  });

  it.for([
    ["an HTTP request", Buffer.from("POST / HTTP/1.1\r\nHost: localhost\r\n\r\n".padEnd(48))],
    ["an unknown header without a length", frame(0x54534f50)],
    ["a huge length", Buffer.from(Uint32Array.of(75, 0, 0, 0x1_0000).buffer)],
  ] as const)("closes the connection on %s, and runs nothing that follows", async ([, start]) => {
    const { node, open, warnings } = await startTestBridge();
    const { socket } = await open();
    socket.write(Buffer.concat([start, frame("WRITE", 17, 1)]));
    await new Promise((resolve) => socket.once("close", resolve));
    expect(warnings).toEqual(["Closed a connection: the client is not using the pigpio protocol"]);
    expect([socket.bytesRead, node.highs]).toEqual([0, 0]);
  });

  it("answers pipelined commands in order", async () => {
    const connection = await (await startTestBridge()).open();
    const levels = Array.from({ length: 100 }, (_, index) => index % 2);
    const answers = levels.flatMap((level) => [
      connection.send("WRITE", 17, level),
      connection.send("READ", 17),
    ]);
    expect(await Promise.all(answers)).toEqual(levels.flatMap((level) => [0, level]));
  });

  it("refuses connections beyond its limit", async () => {
    const { open } = await startTestBridge();
    for (let count = 0; count < 256; count++) await open();
    await once((await open()).socket, "close");
  });
});
