import { edgesSchema, levelSchema, outputModeSchema, pullSchema } from "@pi-controller/hardware/schemas";
import * as z from "zod";
import {
  dutyCycle,
  endColumns,
  frequency,
  leaseFields,
  nodeColumn,
  onlyIn,
  pinField,
  placeFields,
  safetyFields,
  statusFields,
} from "./fields.ts";
import { type ResourceKind, unchangeable, withRules } from "./kind.ts";

const spec = z.object({
  ...placeFields,
  ...pinField,
  mode: z
    .enum(["input", "output", "pwm"])
    .default("input")
    .describe("input reads the pin, output and pwm drive it."),
  state: levelSchema
    .optional()
    .describe("Mode output: the level that the pin is to have. May be changed at any time."),
  initialState: levelSchema
    .optional()
    .describe("Mode output: the level that the pin begins with. Left out: that of state, or low."),
  drive: outputModeSchema.shape.drive
    .unwrap()
    .optional()
    .describe(
      "Mode output: which levels are driven. open-drain drives low alone, open-source high. Left out: push-pull.",
    ),
  pullResistor: pullSchema.optional().describe("Mode input: the pin's own resistor. Left out: none."),
  edges: edgesSchema.optional().describe("Mode input: changes that the status follows. Left out: both."),
  debounceMilliseconds: z
    .int()
    .min(0)
    .max(10_000)
    .optional()
    .describe("Mode input: a level has to stand for so long to count."),
  frequency: frequency.optional().describe("Mode pwm: in Hz. May be changed at any time. Left out: 1000."),
  dutyCycle: dutyCycle
    .optional()
    .describe("Mode pwm: in per cent of the period. May be changed at any time. Left out: 0."),
  activeLow: z.boolean().optional().describe("Turns the signal over: a state of high is a line that is low."),
  ...safetyFields,
  ...leaseFields,
});

/** One pin of one node, as an input, an output or a PWM signal. */
export const gpioPin = {
  kind: "GPIOPin",
  plural: "gpiopins",
  shortNames: ["gpio"],
  description: "Holds a pin of a node's header, and drives or reads it. Deleting the object frees the pin.",
  spec: withRules(spec, [
    onlyIn(["output"], "state"),
    onlyIn(["output"], "initialState"),
    onlyIn(["output"], "drive"),
    onlyIn(["input"], "pullResistor", " || self.pullResistor == 'none'"),
    onlyIn(["input"], "edges"),
    onlyIn(["input"], "debounceMilliseconds"),
    onlyIn(["pwm"], "frequency"),
    onlyIn(["pwm"], "dutyCycle"),
    onlyIn(["output", "pwm"], "watchdogSeconds"),
    {
      rule: "self.mode != 'input' || self.onExpire in ['input', 'hold']",
      message: "onExpire must be input or hold in mode input, which drives nothing",
      fieldPath: ".onExpire",
    },
    ...unchangeable([
      "nodeSelector",
      "pin",
      "mode",
      "initialState",
      "drive",
      "pullResistor",
      "edges",
      "debounceMilliseconds",
      "activeLow",
      "onExpire",
      "watchdogSeconds",
      "power",
      "leaseDurationSeconds",
    ]),
  ]),
  status: z.object({
    state: z
      .string()
      .optional()
      .describe("What the node last saw at the pin: low or high; of a PWM signal its duty cycle, as 25%."),
    ...statusFields,
  }),
  columns: [
    { name: "Pin", type: "string", jsonPath: ".spec.pin" },
    { name: "Mode", type: "string", jsonPath: ".spec.mode" },
    nodeColumn,
    { name: "State", type: "string", jsonPath: ".status.state" },
    ...endColumns,
  ],
} as const satisfies ResourceKind;
export type GpioPinSpec = z.infer<typeof spec>;
