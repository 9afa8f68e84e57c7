import type { KubeObject } from "@pi-controller/kube";
import * as z from "zod";
import { powerSchema } from "./fields.ts";
import { type ResourceKind, withRules } from "./kind.ts";

const count = (what: string) =>
  withRules(
    z.union([z.int().min(0), z.string().regex(/^\d{1,6}$/)]).meta({
      "x-kubernetes-int-or-string": true,
      description: `How many ${what} the namespace may have.`,
    }),
    [
      {
        rule: "type(self) == int ? self >= 0 && self <= 999999 : self.matches('^[0-9]{1,6}$')",
        message: "must be a whole number such as 10",
      },
    ],
  ).optional();

const hard = z.object({
  gpiopins: count("GPIOPins and pins claimed by pods"),
  pwmcontrollers: count("PWMControllers"),
  i2cdevices: count("I2CDevices and I2C addresses claimed by pods"),
  spidevices: count("SPIDevices and SPI devices claimed by pods"),
  "power-budget": powerSchema(
    "The total power that the namespace's pins may draw, such as 500mW or 2W.",
  ).optional(),
});
const used = z.object({
  gpiopins: z.string().optional(),
  pwmcontrollers: z.string().optional(),
  i2cdevices: z.string().optional(),
  spidevices: z.string().optional(),
  "power-budget": z.string().optional(),
});

const spec = z.object({
  hard: hard.describe(
    "The limits. An omitted resource is unlimited. Objects above a limit stay pending until there is room.",
  ),
});

const claimVerdict = z.object({
  name: z.string(),
  uid: z.string(),
  admitted: z.boolean(),
  message: z.string().optional().describe("Why the claim is not admitted."),
});

const status = z.object({
  hard: used.optional().describe("The limits that are enforced."),
  used: used.optional().describe("The namespace's current usage."),
  claims: z
    .array(claimVerdict)
    .optional()
    .describe(
      "The allocated ResourceClaims of the namespace. A pod gets its pins once its claim is admitted.",
    ),
});

/** Limits how many of a cluster's pins a namespace may hold. */
export const gpioQuota = {
  kind: "GPIOQuota",
  plural: "gpioquotas",
  shortNames: ["gq"],
  description:
    "Limits how many of the cluster's pins and bus devices the objects and pods of a namespace may hold.",
  spec,
  status,
  columns: [
    { name: "Pins", type: "string", jsonPath: ".status.used.gpiopins" },
    { name: "PWM", type: "string", jsonPath: ".status.used.pwmcontrollers" },
    { name: "I2C", type: "string", jsonPath: ".status.used.i2cdevices" },
    { name: "SPI", type: "string", jsonPath: ".status.used.spidevices", priority: 1 },
    { name: "Power", type: "string", jsonPath: ".status.used.power-budget" },
    { name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp" },
  ],
} as const satisfies ResourceKind;
export type GpioQuotaSpec = z.infer<typeof spec>;
export type ClaimVerdict = z.infer<typeof claimVerdict>;

export interface QuotaObject extends KubeObject {
  readonly spec: GpioQuotaSpec;
  readonly status?: z.infer<typeof status>;
}
