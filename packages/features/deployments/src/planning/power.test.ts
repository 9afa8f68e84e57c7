import { describe, expect, it } from "vitest";
import type { Placement } from "../registry/model.ts";
import type { Revision } from "../registry/revisions.ts";
import { runtimeSpec } from "../rollout/runtime-spec.ts";
import { type RequestChanges, sampleCluster, sampleFacts, sampleFunction } from "./facts.fixture.ts";
import { makePlan } from "./make-plan.ts";
import { availablePins, placementsOn } from "./node-pins.ts";

const lamp: Placement = { pins: [{ gpio: 17, mode: "output" }], buses: [], powerMilliwatts: 100 };
const onlyPower: Placement = { pins: [], buses: [], powerMilliwatts: 100 };

function nodesWith(...left: readonly number[]) {
  const pins = { free: [17, 18], i2cBuses: [], spiDevices: [] };
  return sampleCluster(
    "a",
    left.map((milliwattsLeft) => ({ pins: { ...pins, milliwattsLeft } })),
  );
}
const plan = (left: readonly number[], request: RequestChanges) =>
  makePlan(sampleFacts([nodesWith(...left)], request));

describe("a plan with placement.power", () => {
  it("uses only the nodes that have that much left", () => {
    const { calculations, units } = plan([100, 99.5, Number.POSITIVE_INFINITY], { web: { placement: lamp } });
    expect(units[0]?.functions[0]?.nodes).toEqual(["a-1", "a-3"]);
    expect(calculations[0]?.explanation).toContain(
      "Not on a-2 (99.5 mW of its power budget left, but 100 mW are needed).",
    );
  });

  it("excludes nodes that join later", () => {
    expect(plan([165], { web: { placement: lamp } }).units[0]?.functions[0]?.nodes).toEqual(["a-1"]);
  });

  it("is refused if the functions fit one by one, but not together", () => {
    const other = {
      key: "fan",
      name: "fan",
      placement: { ...lamp, pins: [{ gpio: 18, mode: "pwm" as const }] },
    };
    const functions = [sampleFunction({ placement: lamp }), sampleFunction(other)];
    expect(plan([165], { functions }).obstacles.join()).toContain("need 200 mW of power in a");
  });

  it("has no more replicas than the power allows", () => {
    expect(plan([250], { web: { placement: onlyPower } }).units[0]?.functions[0]?.maxReplicas).toBe(2);
  });

  it("warns that power is not reserved without a pin or bus", () => {
    expect(plan([165], { web: { placement: onlyPower } }).warnings.join()).toContain("not reserved");
  });

  it("reserves a replica's power once, with its first claim", () => {
    const placement: Placement = { ...lamp, pins: [...lamp.pins, { gpio: 18, mode: "input" }] };
    const facts = sampleFacts([nodesWith(165)], { web: { placement } });
    const revision = { number: 1, request: facts.request, plan: makePlan(facts) } as Revision;
    const [spec] = revision.plan.units.map((unit) => runtimeSpec(revision, unit));
    expect(spec?.functions[0]?.placement?.claims).toEqual([
      { device: "gpio17", config: { mode: "output", power: "100mW" } },
      { device: "gpio18", config: { mode: "input" } },
    ]);
  });
});

describe("the power that a node has left", () => {
  function left(
    budget: number | null,
    reservedMilliwatts: Record<string, number>,
    running: Placement[] = [],
  ) {
    const limits = { pinMilliamperes: 16, totalMilliamperes: 50, boardMilliwatts: budget, source: "" };
    const node = { header: [], i2cBuses: [], spiDevices: [], limits, reservedMilliwatts };
    return availablePins(node, running).milliwattsLeft;
  }

  it("is the budget less what is reserved", () => {
    expect(left(165, { GPIO4: 0.1, "i2c-1:0x48": 64.7 })).toBe(100.2);
  });

  it("includes what the deployment's own replicas hold", () => {
    const buses: Placement["buses"] = [
      { kind: "i2c", bus: 1, addresses: ["0x48"] },
      { kind: "spi", bus: 0, chipSelect: 1 },
    ];
    const reserved = { GPIO17: 100, "i2c-1:0x48": 20, "spi-0.1": 10, GPIO4: 5 };
    expect(left(165, reserved, [{ ...lamp, buses }])).toBe(160);
  });

  it("is zero if the budget was lowered below what is reserved", () => {
    expect(left(50, { GPIO4: 80 })).toBe(0);
  });

  it("is unlimited on a board without a budget", () => {
    expect(left(null, { GPIO4: 80 })).toBe(Number.POSITIVE_INFINITY);
  });
});

describe("the pins and power that a deployment holds", () => {
  it("are only those on the nodes that its plan uses", () => {
    const facts = sampleFacts([nodesWith(165, 50)], { web: { placement: lamp } });
    const revision = { request: facts.request, plan: makePlan(facts) };
    expect(placementsOn(revision, "a", "a-1")).toEqual([lamp]);
    expect(placementsOn(revision, "a", "a-2")).toEqual([]);
    expect(placementsOn(revision, "b", "a-1")).toEqual([]);
  });
});
