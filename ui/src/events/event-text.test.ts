import { describe, expect, it } from "vitest";
import { eventOf } from "../testing/samples.ts";
import { describeEvent, subjectOf } from "./event-text.ts";

const nameOf = (id: string) => (id === "id-b" ? "pi-b" : id);

describe("describeEvent", () => {
  it("describes a known event in words", () => {
    const event = eventOf({ type: "hardware.temperature.high", data: { celsius: 81.25 } });
    expect(describeEvent(event, nameOf)).toEqual({ severity: "warning", text: "is hot: 81.3 °C" });
  });

  it("refers to nodes by name", () => {
    const data = { reachable: 2, unreachable: ["id-b", "id-c"] };
    const event = eventOf({ type: "mesh.partition.suspected", data });
    expect(describeEvent(event, nameOf).text).toContain("lost contact with pi-b, id-c");
  });

  it("refers to nodes by name inside a reason too", () => {
    const id = `12D3KooW${"A".repeat(44)}`;
    const event = eventOf({
      type: "cluster.node.failed",
      data: { previous: "suspect", reason: `${id} said so` },
    });
    expect(describeEvent(event, (other) => (other === id ? "pi-b" : other)).text).toBe(
      "is down: pi-b said so",
    );
  });

  it("shows the data of an unknown event type", () => {
    const event = eventOf({ type: "gpio.pin.claimed", data: { pin: 18, by: "fan" } });
    expect(describeEvent(event, nameOf)).toEqual({ severity: "info", text: "pin: 18, by: fan" });
  });

  it("shows the data of a known type that a newer peer has changed", () => {
    const event = eventOf({ type: "hardware.temperature.high", data: { kelvin: 354 } });
    expect(describeEvent(event, nameOf).text).toBe("kelvin: 354");
  });

  it("does not mistake an Object.prototype property for an event type", () => {
    expect(describeEvent(eventOf({ type: "constructor", data: {} }), nameOf).severity).toBe("info");
  });
});

describe("subjectOf", () => {
  const removed = eventOf({ type: "cluster.node.removed", node: "id-gone-1", data: { name: "pi-old" } });

  it("is the node's current name", () => {
    expect(subjectOf(removed, new Map([["id-gone-1", "pi-new"]]))).toBe("pi-new");
  });

  it("falls back to the name in the event if the node is gone, or else to nothing", () => {
    expect(subjectOf(removed, new Map())).toBe("pi-old");
    expect(subjectOf(eventOf({ data: {} }), new Map())).toBeNull();
  });

  it("is never the name of something else on a node that is gone", () => {
    expect(subjectOf(eventOf({ type: "rules.rule.failed", data: { name: "frost" } }), new Map())).toBeNull();
  });
});
