import { activeBlocks } from "@pi-controller/device-model";
import { describeCover, liftBlocks } from "@pi-controller/devices/contract";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const node = { id: nodeIdOf(0) };
const hot = { device: "air", above: 28 };

async function read(home: Home, temperature: number | "unplugged"): Promise<void> {
  home.setTemperature(temperature);
  await home.run(temperature === "unplugged" ? 30_000 : 4_000);
}

describe("a blocked cover", () => {
  const position = (home: Home) => describeCover(home.directory().stateOf("awning"));

  async function openAwning(value: "close" | "open" | "stop" = "close"): Promise<Home> {
    const home = await Home.start();
    await home.add("awning", { kind: "cover", openGpio: 5, closeGpio: 6, travelSeconds: 10 });
    await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
    await home.set("awning", "open");
    await home.run(15_000);
    await home.addRule("storm", { while: hot, block: [{ device: "awning", value }] });
    return home;
  }

  it.each(["open", "stop", "toggle", 50] as const)("refuses %s on its way to the position", async (order) => {
    const home = await openAwning();
    await read(home, 30);
    await expect(home.set("awning", order)).rejects.toThrow("awning is blocked by rule storm");
    await home.run(15_000);
    expect(position(home)).toBe("closed");
  });

  it("goes to the position when its sensor is lost", async () => {
    const home = await openAwning();
    await read(home, "unplugged");
    expect(position(home)).toBe("closed");
  });

  it("finishes its movement once an emergency stop is cleared", async () => {
    const home = await openAwning();
    await read(home, 30);
    await home.call(stopPins, node);
    await home.call(clearStop, node);
    await home.run(20_000);
    expect(position(home)).toBe("closed");
  });

  it("finishes its movement despite a refused order just after an emergency stop", async () => {
    const home = await openAwning();
    await home.call(stopPins, node);
    await read(home, 30);
    await home.call(clearStop, node);
    await expect(home.set("awning", "open")).rejects.toThrow("blocked");
    await home.run(20_000);
    expect(position(home)).toBe("closed");
  });

  it("does not move while its rule waits for the first reading", async () => {
    const home = await openAwning();
    home.readers.set("", () => new Promise(() => {}));
    await home.crash();
    await home.run(2_000);
    expect(activeBlocks((await home.state("awning")).protection)).toHaveLength(1);
    expect(position(home)).toBe("open");
  });

  it("follows a standing rule only once the block has ended", async () => {
    const home = await openAwning("open");
    await read(home, 30);
    await home.addRule("night", {
      while: { device: "air", above: 0 },
      keep: [{ device: "awning", value: "close" }],
    });
    await home.run(15_000);
    expect(position(home)).toBe("open");
    await read(home, 20);
    expect(position(home)).toBe("closing");
  });

  it("does not move because a duration under a not has to count from the start", async () => {
    const home = await openAwning();
    const calm = { device: "air", below: 28, forSeconds: 900 };
    await home.addRule("gusts", { while: { not: calm }, block: [{ device: "awning", value: "close" }] });
    await read(home, 20);
    expect(position(home)).toBe("open");
  });

  it("is a door that only warns when a lift ends", async () => {
    const home = await openAwning();
    home.pins().set(13, "low");
    await home.add("gate", { kind: "cover", gpio: 12, contactGpio: 13, travelSeconds: 10 });
    await home.addRule("shut", { while: hot, block: [{ device: "gate", value: "close" }] });
    await read(home, 30);
    await home.call(liftBlocks, { name: "gate", forSeconds: 30 });
    home.pins().set(13, "high");
    await home.run(32_000);
    expect(await home.state("gate")).toMatchObject({
      cover: { motion: "stopped" },
      warning: expect.stringContaining("not in the position"),
    });
  });

  it("halts while a rule that was just saved waits for its first reading", async () => {
    const home = await openAwning();
    home.readers.set("28-0316a279b1ff", () => new Promise(() => {}));
    await home.add("frost", { kind: "sensor", chip: "ds18b20", serial: "28-0316a279b1ff" });
    await home.set("awning", "close");
    await home.run(2_000);
    await home.addRule("ice", {
      while: { device: "frost", below: 0 },
      block: [{ device: "awning", value: "stop" }],
    });
    expect(position(home)).toMatch(/% open/);
  });

  it("halts if it is to stay where it is", async () => {
    const home = await openAwning("stop");
    await home.set("awning", "close");
    await read(home, 30);
    expect(position(home)).toMatch(/% open/);
  });

  it.each([
    [30, "opening"],
    ["unplugged", "closed"],
  ] as const)("is a door that a reading of %s leaves %s", async (reading, expected) => {
    const home = await openAwning();
    home.pins().set(13, "low");
    await home.add("gate", { kind: "cover", gpio: 12, contactGpio: 13, travelSeconds: 60 });
    await home.addRule("fire", { while: hot, block: [{ device: "gate", value: "open" }] });
    await read(home, reading);
    expect(describeCover(await home.state("gate"))).toBe(expected);
  });
});
