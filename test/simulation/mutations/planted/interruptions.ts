import type { Mutation } from "../mutation.ts";
import { alone, restarting } from "./outputs.ts";

const rules = "packages/features/rules/src";

export const interruptionMutations: readonly Mutation[] = [
  {
    name: "interruptions-lost-input-switches-off",
    file: `${rules}/fallback.ts`,
    find: '? "off" : "withdraw";',
    replace: '? "off" : "off";',
    why: "A rule that loses its input undoes only its own effects.",
    invariant: "outputs",
    hunt: alone,
  },
  {
    name: "interruptions-fallback-on-ignored",
    file: `${rules}/fallback.ts`,
    find: 'return isOff(value) === (onStale === "off");',
    replace: 'return isOff(value) && onStale === "off";',
    why: "The fallback `onStale: on` works without the input.",
    invariant: "outputs",
    hunt: alone,
  },
  {
    name: "interruptions-reboot-drops-work",
    file: "packages/core/device-model/src/resume.ts",
    find: "if (wasStopped === true || isSuspect)",
    replace: 'if (wasStopped === true || isSuspect || cause === "reboot")',
    why: "A run or an off delay goes on after a short reboot.",
    invariant: "outputs",
    hunt: { ...restarting, weights: { stop: 1 } },
  },
];
