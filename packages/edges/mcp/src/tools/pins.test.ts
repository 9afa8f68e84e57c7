import { clearStopOfAll, listReservations, reservePin } from "@pi-controller/pins/contract";
import { contextOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import type * as z from "zod";
import { agree, startEdge } from "../testing/test-edge.ts";

async function start() {
  const { connect, pins } = await startEdge();
  const { id: node, procedures, simulation } = pins.peer(1);
  const questions: string[] = [];
  const reply = (question: string) => {
    questions.push(question);
    return agree();
  };
  const { call } = await connect({ reply });
  return {
    connect,
    pins,
    questions,
    call: async (name: string, input?: Record<string, unknown>) => (await call(name, input)).data,
    level: (gpio: number) => simulation.pins.level(gpio),
    reservations: async () => (await pins.finish(procedures.call(listReservations, {}, contextOf()))).items,
    /** Reserves GPIO23 of garden as `lamp`, without the edge. */
    reserve: async (userName: string, terms: Partial<z.input<typeof reservePin.input>>) => {
      const lamp = { node, resource: "GPIO23", name: "lamp", mode: { kind: "output" }, ttlMs: null } as const;
      await pins.finish(procedures.call(reservePin, { ...lamp, ...terms }, contextOf(userName)));
      await pins.run(1_000);
    },
  };
}

describe("set_pin", () => {
  it("takes null for an argument that is left out", async () => {
    const { call, level } = await start();
    await call("set_pin", { node: null, pin: "pump", value: "high", seconds: null });
    expect(level(22)).toBe("high");
  });

  it("holds a pin for a lease that each call restarts, and then releases it", async () => {
    const { call, level, pins, reservations } = await start();
    await call("set_pin", { pin: "pump", value: "low", seconds: 10 });
    await pins.run(8_000);
    expect(await call("set_pin", { pin: "pump", value: "high", seconds: 10 })).toMatchObject({
      leaseSeconds: 10,
    });
    await pins.run(8_000);
    expect(level(22)).toBe("high");
    expect(await call("read_pins", { pin: "pump" })).toMatchObject({
      pin: "GPIO22",
      value: "high",
      leaseSeconds: 2,
    });
    await pins.run(3_000);
    expect(level(22)).not.toBe("high");
    expect(await reservations()).toEqual([]);
    expect(await call("read_pins", { pin: "pump" })).toMatchObject({ mode: "free" });
  });

  it("changes the mode of its own pin, and releases it", async () => {
    const { call, pins, reservations } = await start();
    const set = async (more: object) => {
      const result = await call("set_pin", { node: "GARDEN", pin: "24", ...more });
      await pins.run(1_000);
      return result;
    };
    expect(await set({ value: "input" })).toMatchObject({
      mode: "input",
      value: expect.stringMatching(/^(high|low)$/),
    });
    expect(await set({ value: "high", dutyCycle: 0.5 })).toMatchObject({ error: "INVALID_ARGUMENT" });
    expect(await set({ value: "pwm" })).toMatchObject({ message: expect.stringContaining("dutyCycle") });
    expect(await set({ value: "pwm", dutyCycle: 0.5, frequencyHz: 50 })).toMatchObject({ value: 0.5 });
    expect(await set({ value: "pwm", dutyCycle: 0.25 })).toMatchObject({ value: 0.25, frequencyHz: 50 });
    expect(await set({ value: "release" })).toMatchObject({
      applied: expect.stringMatching(/^Release GPIO24 of /),
    });
    expect(await reservations()).toEqual([]);
  });

  it("warns before it adds a lease to the user's permanent reservation, and keeps its wiring", async () => {
    const { call, level, questions, reservations, reserve } = await start();
    await reserve("ada", { mode: { kind: "output", activeLow: true }, onExpire: "low" });
    expect(await call("set_pin", { pin: "Lamp", value: "high" })).toMatchObject({
      value: "high",
      activeLow: true,
    });
    expect(questions[0]).toContain("replaces your permanent reservation");
    expect(questions[0]).toContain("active low");
    expect(level(23)).toBe("low");
    expect(await reservations()).toMatchObject([{ name: "lamp", ttlMs: 300_000, onExpire: "low" }]);
  });

  it.each([{ onExpire: "high" }, { mode: { kind: "output", activeLow: true } }] as const)(
    "does not lose the user's %j by changing the mode later",
    async (wiring) => {
      const { call, pins, reservations, reserve } = await start();
      await reserve("ada", wiring);
      await call("set_pin", { pin: "lamp", value: "low" });
      await pins.run(1_000);
      expect(await call("set_pin", { pin: "lamp", value: "pwm", dutyCycle: 1 })).toMatchObject({
        error: "FAILED_PRECONDITION",
      });
      expect(await reservations()).toMatchObject([wiring]);
    },
  );

  it("keeps the user's reservation during an emergency stop", async () => {
    const { call, pins, reservations, reserve } = await start();
    await reserve("ada", {});
    await call("stop_outputs", { reason: "Smoke" });
    await pins.run(1_000);
    expect(await call("set_pin", { pin: "lamp", value: "high" })).toHaveProperty("error");
    expect(await reservations()).toMatchObject([{ name: "lamp", ttlMs: null }]);
  });

  it("drives a pin again once its emergency stop is cleared", async () => {
    const { call, pins, reserve } = await start();
    await reserve("ada", {});
    await call("stop_outputs", { reason: "Smoke" });
    await pins.finish(pins.peer(0).procedures.call(clearStopOfAll, {}, contextOf("ada")));
    await pins.run(1_000);
    expect(await call("set_pin", { pin: "lamp", value: "high" })).toMatchObject({ value: "high" });
  });

  it("reports a pin that it released but could not reserve again", async () => {
    const { call, connect, reserve } = await start();
    await reserve("ada", {});
    const agent = await connect();
    const { plan } = (await agent.call("set_pin", { pin: "lamp", value: "high" })).data;
    await call("stop_outputs", { node: "garden", reason: "Smoke" });
    expect((await agent.call("apply_plan", { id: plan?.id })).data).toMatchObject({
      message: expect.stringMatching(/^The pin was released/),
    });
  });

  it.each([
    ["bea", {}, "is held by bea"],
    ["ada", { ttlMs: 60_000 }, "in use by a program"],
    ["ada", { onExpire: "hold" }, "without a safe state"],
    ["ada", { mode: { kind: "input" } }, "reserved as input"],
  ] as const)("leaves a pin of %s with %j alone", async (userName, terms, reason) => {
    const { call, questions, reserve } = await start();
    await reserve(userName, terms);
    expect(await call("set_pin", { pin: "lamp", value: "high" })).toMatchObject({
      error: "FAILED_PRECONDITION",
      message: expect.stringContaining(reason),
    });
    expect(questions).toEqual([]);
  });

  it("does not guess between pins with the same name, even while one of them is on", async () => {
    const { call } = await start();
    await call("set_pin", { node: "küche", pin: "fan", value: "high" });
    expect(await call("set_pin", { pin: "fan", value: "low" })).toMatchObject({
      message: expect.stringContaining("Several pins are called fan"),
    });
    expect(await call("set_pin", { pin: "GPIO17", value: "low" })).toMatchObject({
      error: "INVALID_ARGUMENT",
    });
    expect(await call("set_pin", { node: "attic", pin: "fan", value: "low" })).toMatchObject({
      message: "There is no node called attic. Nodes include: kitchen, garden",
    });
  });

  it("does not apply a plan to a pin that was taken in the meantime", async () => {
    const { connect, level, reserve } = await start();
    const agent = await connect();
    const { plan } = (await agent.call("set_pin", { node: "garden", pin: "GPIO23", value: "high" })).data;
    await reserve("bea", {});
    expect((await agent.call("apply_plan", { id: plan?.id })).data).toMatchObject({
      error: "ALREADY_EXISTS",
    });
    expect(level(23)).toBe("low");
  });
});

it("read_pins lists reserved and named pins", async () => {
  const { call, reserve } = await start();
  await reserve("bea", { purpose: "Reading light" });
  expect(await call("read_pins", { node: "garden" })).toMatchObject({
    reserved: [{ pin: "GPIO23", name: "lamp", value: "low", heldBy: "bea", purpose: "Reading light" }],
    named: ["GPIO17 (fan) of garden", "GPIO22 (pump) of garden"],
  });
});

it("stop_outputs makes outputs safe, and set_pin cannot undo that", async () => {
  const { call, level } = await start();
  await call("set_pin", { pin: "pump", value: "high" });
  expect(await call("stop_outputs", { node: "garden", reason: "Smoke" })).toMatchObject({
    emergencyStops: [{ by: "ada", reason: "Smoke" }],
  });
  expect(await call("set_pin", { pin: "pump", value: "high" })).toHaveProperty("error");
  expect(level(22)).not.toBe("high");
});
