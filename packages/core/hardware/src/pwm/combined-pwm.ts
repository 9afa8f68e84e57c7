import { startAll, stopAll } from "@pi-controller/runtime";
import { deviceQueue } from "../device-queue.ts";
import type { PwmDriver, PwmOutput } from "./pwm-driver.ts";
import { otherMethod } from "./pwm-rules.ts";

/** Two drivers as one: asked for a method, it asks the one that has it. */
export function combinedPwm(byMethod: Readonly<Record<PwmOutput["method"], PwmDriver>>): PwmDriver {
  const queue = deviceQueue();
  /** By which method a line has its signal. */
  const methods = new Map<number, PwmOutput["method"]>();

  return {
    name: "pwm",
    async start(signal) {
      await startAll([byMethod.hardware, byMethod.software], signal);
    },

    async stop() {
      await queue.run(async () => {
        methods.clear();
        await stopAll([byMethod.hardware, byMethod.software]);
      });
    },

    outputs() {
      const hardware = byMethod.hardware.outputs();
      const fixed = new Set(hardware.filter(({ fixedFunction }) => fixedFunction).map(({ line }) => line));
      // By software the line would be taken as GPIO.
      const software = byMethod.software.outputs().filter(({ line }) => !fixed.has(line));
      return [...hardware, ...software];
    },

    async set(line, method, setting, granted) {
      return queue.run(async () => {
        const before = methods.get(line);
        if (before !== undefined && before !== method) throw otherMethod(line, before, method);
        const became = await byMethod[method].set(line, method, setting, granted);
        methods.set(line, method);
        return became;
      });
    },

    async end(line, leave) {
      await queue.run(async () => {
        const method = methods.get(line);
        // One that failed to begin may go on trying.
        const drivers = method === undefined ? [byMethod.hardware, byMethod.software] : [byMethod[method]];
        for (const driver of drivers) await driver.end(line, leave);
        methods.delete(line);
      });
    },
  };
}
