import { boardSchema, metricsSampleSchema } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import type { Machine } from "../machine.ts";

export interface MachineUnderTest {
  readonly machine: Machine;
  /** Lets the machine work for a while, so that its counters can move. */
  readonly work: () => Promise<void>;
}

/** Contract tests for every `Machine` adapter. */
export function describeMachineContract(name: string, make: () => Promise<MachineUnderTest>): void {
  describe(`${name} as a Machine`, () => {
    it("returns the same valid board description each time", async () => {
      const { machine } = await make();
      const board = await machine.detect();
      expect(boardSchema.parse(board)).toEqual(board);
      expect(await machine.detect()).toEqual(board);
      expect(board.storage.filter((device) => device.root).length).toBeLessThanOrEqual(1);
    });

    it("returns valid samples, with CPU usage from the second one on", async () => {
      const { machine, work } = await make();
      const first = await machine.sample();
      expect(metricsSampleSchema.parse(first)).toEqual(first);
      expect(first.cpuUsage).toBeNull();
      await work();
      const second = await machine.sample();
      expect(metricsSampleSchema.parse(second)).toEqual(second);
      expect(second.cpuUsage).not.toBeNull();
    });

    it("reports memory use within the total, and counters that never decrease", async () => {
      const { machine, work } = await make();
      let previous = await machine.sample();
      for (let round = 0; round < 5; round++) {
        await work();
        const sample = await machine.sample();
        expect(sample.memoryUsedBytes).toBeLessThanOrEqual(sample.memoryTotalBytes);
        expect(sample.uptimeSeconds).toBeGreaterThanOrEqual(previous.uptimeSeconds);
        for (const counters of sample.network) {
          const before = previous.network.find(({ name }) => name === counters.name);
          expect(counters.receivedBytes).toBeGreaterThanOrEqual(before?.receivedBytes ?? 0);
          expect(counters.sentBytes).toBeGreaterThanOrEqual(before?.sentBytes ?? 0);
        }
        previous = sample;
      }
    });

    it("reports a write counter for the board's disk that never decreases", async () => {
      const { machine, work } = await make();
      const root = (await machine.detect()).storage.find((device) => device.root);
      const before = await machine.diskCounters();
      expect(before?.disk).toEqual(root);
      await work();
      const after = await machine.diskCounters();
      for (const counter of ["uptimeSeconds", "writtenBytes", "peerSeconds", "peerBytes"] as const) {
        expect(after?.[counter] ?? 0).toBeGreaterThanOrEqual(before?.[counter] ?? 0);
      }
    });

    it("handles concurrent calls", async () => {
      const { machine, work } = await make();
      await machine.sample();
      await work();
      const samples = await Promise.all([machine.sample(), machine.sample(), machine.detect()]);
      expect(samples).toHaveLength(3);
    });
  });
}
