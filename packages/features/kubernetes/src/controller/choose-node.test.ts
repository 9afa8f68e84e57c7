import type { HeaderPin } from "@pi-controller/hardware/schemas";
import { describe, expect, it } from "vitest";
import { type Candidate, chooseNode, type Placement } from "./choose-node.ts";

const pin = (gpio: number, more: Partial<HeaderPin> = {}): HeaderPin => ({
  position: gpio + 1,
  kind: "gpio",
  gpio,
  functions: [],
  reservedFor: null,
  powerUpPull: null,
  bus: null,
  reservation: null,
  ...more,
});

function candidate(kubeName: string, more: Partial<Candidate> = {}, header = [pin(17), pin(18)]): Candidate {
  return {
    node: `id-of-${kubeName}`,
    kubeName,
    labels: { "kubernetes.io/hostname": kubeName },
    pins: { header, pwm: [], i2cBuses: [1], spiDevices: ["0.0"], problem: null, stops: [] },
    promised: new Set(),
    ...more,
  };
}

const output: Placement = {
  resource: "17",
  mode: { kind: "output", activeLow: false, drive: "push-pull", initial: "low" },
  nodeSelector: {},
  refusals: new Map(),
};
const held = { reservation: "00000000-01J00000000000000000000000" } as const;

describe("choosing a node for a pin", () => {
  it("picks the node with the fewest reserved pins", () => {
    const busy = candidate("pi-a", {}, [pin(17), pin(18, held)]);
    expect(chooseNode(output, [busy, candidate("pi-b")])).toMatchObject({ kubeName: "pi-b" });
  });

  it("skips a pin that was just assigned, however its name is written", () => {
    const promised = candidate("pi-a", { promised: new Set(["GPIO17"]) });
    for (const resource of ["17", "GPIO17", "header:18"]) {
      expect(chooseNode({ ...output, resource }, [promised, candidate("pi-b")])).toMatchObject({
        kubeName: "pi-b",
      });
    }
  });

  it.each([
    ["has no label rack=9", candidate("pi-a"), { nodeSelector: { rack: "9" } }],
    ["not listed by Kubernetes", candidate("pi-a", { labels: undefined }), {}],
    ["17 is taken", candidate("pi-a", {}, [pin(17, held)]), {}],
    ["17 is used by i2c-1", candidate("pi-a", {}, [pin(17, { bus: "i2c-1" })]), {}],
    ["17 is used for a HAT", candidate("pi-a", {}, [pin(17, { reservedFor: "a HAT" })]), {}],
    ["has no usable pin 19", candidate("pi-a"), { resource: "19" }],
    ["pi-a is unreachable", candidate("pi-a", { pins: "pi-a is unreachable" }), {}],
    ["its quota is full", candidate("pi-a"), { refusals: new Map([["id-of-pi-a", "its quota is full"]]) }],
    ["has no I2C bus 3", candidate("pi-a"), { resource: "i2c-3:0x48", mode: { kind: "i2c" } as const }],
    ["has no spi-1.0", candidate("pi-a"), { resource: "spi-1.0", mode: { kind: "spi" } as const }],
  ])("reports why a node is unsuitable: %s", (reason, only, wish) => {
    expect(chooseNode({ ...output, ...wish }, [only])).toBe(`No suitable node. pi-a: ${reason}`);
  });

  it("groups nodes that are unsuitable for the same reason", () => {
    const wish = { ...output, nodeSelector: { rack: "9" } };
    expect(chooseNode(wish, [candidate("pi-a"), candidate("pi-b")])).toBe(
      "No suitable node. pi-a, pi-b: has no label rack=9",
    );
  });
});
