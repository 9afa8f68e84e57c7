import { pwmModeSchema } from "@pi-controller/hardware/schemas";
import * as z from "zod";
import {
  dutyCycle,
  endColumns,
  frequency,
  leaseFields,
  nodeColumn,
  pinField,
  placeFields,
  safetyFields,
  statusFields,
} from "./fields.ts";
import { immutable, type ResourceKind, withRules } from "./kind.ts";

const spec = z.object({
  ...placeFields,
  ...pinField,
  frequency: frequency.default(1_000).describe("Frequency in Hz. May be changed at any time."),
  dutyCycle: dutyCycle.default(0).describe("Percentage of the period. May be changed at any time."),
  method: pwmModeSchema.shape.method.describe(
    "hardware is exact and only some pins have it; software works on all pins, at low frequencies; auto prefers hardware.",
  ),
  inverted: z.boolean().default(false).describe("Inverts the signal."),
  ...safetyFields,
  ...leaseFields,
});

/** A PWM signal, for example for a fan, a servo or a dimmer. */
export const pwmController = {
  kind: "PWMController",
  plural: "pwmcontrollers",
  shortNames: ["pwm"],
  description:
    "Reserves a pin of a node's header, and outputs a PWM signal on it. Deleting the object stops the signal.",
  spec: withRules(
    spec,
    immutable([
      "nodeSelector",
      "pin",
      "method",
      "inverted",
      "onExpire",
      "watchdogSeconds",
      "power",
      "leaseDurationSeconds",
    ]),
  ),
  status: z.object({
    active: z.boolean().optional().describe("Whether there is a signal on the pin."),
    currentDutyCycle: z.number().optional().describe("The last observed duty cycle, in percent."),
    currentFrequency: z.number().optional().describe("The last observed frequency, in Hz."),
    ...statusFields,
  }),
  columns: [
    { name: "Pin", type: "string", jsonPath: ".spec.pin" },
    nodeColumn,
    { name: "Frequency", type: "number", jsonPath: ".status.currentFrequency" },
    { name: "Duty", type: "number", jsonPath: ".status.currentDutyCycle" },
    ...endColumns,
  ],
} as const satisfies ResourceKind;
export type PwmControllerSpec = z.infer<typeof spec>;
