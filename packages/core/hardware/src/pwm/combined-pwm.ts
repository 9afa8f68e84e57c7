import { startAll, stopAll } from "@pi-controller/runtime";
import { deviceQueue } from "../device-queue.ts";
import type { PwmDriver, PwmOutput } from "./pwm-driver.ts";
import { otherMethod } from "./pwm-rules.ts";

/** Combines a hardware and a software PWM driver, dispatching by method. */
export function combinedPwm(byMethod: Readonly<Record<PwmOutput["method"], PwmDriver>>): PwmDriver {
  const queue = deviceQueue();
  /** The method of each line's active signal. */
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
      // Software PWM would claim a fixed-function pin as a GPIO line.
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
        // A signal that failed to start may still be retrying.
        const drivers = method === undefined ? [byMethod.hardware, byMethod.software] : [byMethod[method]];
        for (const driver of drivers) await driver.end(line, leave);
        methods.delete(line);
      });
    },
  };
}
