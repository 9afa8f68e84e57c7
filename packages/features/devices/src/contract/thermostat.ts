import { channelNameSchema, deviceNameSchema } from "@pi-controller/device-model";
import * as z from "zod";

export const scheduleDays = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"] as const;
const WEEK_SECONDS = 7 * 86_400;

const secondsSchema = z.number().min(0).max(WEEK_SECONDS);

/** From this time on, the thermostat keeps this target. */
const switchPointSchema = z.strictObject({
  at: z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/, "must be a time of day such as 07:30"),
  days: z.array(z.enum(scheduleDays)).min(1).max(7).optional().describe("By default, every day"),
  target: z.number().min(-1e12).max(1e12).describe("The value to keep from then on"),
});
export type SwitchPoint = z.infer<typeof switchPointSchema>;

export const thermostatSettingsSchema = z
  .strictObject({
    sensor: deviceNameSchema.describe("The sensor that a thermostat reads"),
    channel: channelNameSchema.describe("The sensor's channel; by default temperature, or else its first"),
    output: deviceNameSchema.describe("The switch that a thermostat operates, on the same node"),
    mode: z.enum(["heat", "cool"]).describe("Whether a thermostat's output heats or cools"),
    target: z.number().describe("The value that a thermostat keeps, unless it follows a schedule"),
    schedule: z
      .array(switchPointSchema)
      .min(1)
      .max(56)
      .describe("A thermostat's targets, by time of day in the mesh's time zone"),
    hysteresis: z.number().positive().describe("The width of the band around a thermostat's target"),
    minOnSeconds: secondsSchema.describe("A thermostat's shortest time on"),
    minOffSeconds: secondsSchema.describe("A thermostat's shortest time off"),
    overrideSeconds: secondsSchema.describe("How long switching its output by hand overrides a thermostat"),
    riseWithinSeconds: secondsSchema
      .min(1)
      .describe("A thermostat trips if it heats for this long without a rise, or cools without a fall"),
    minRise: z.number().positive().max(1e12).describe("The smallest change that counts as that rise or fall"),
    onStale: z.enum(["off", "on", "keep"]).describe("What a thermostat's output does without readings"),
    staleAfterSeconds: secondsSchema
      .min(1)
      .nullable()
      .describe("The age at which a reading is stale; a sensor also takes null for never"),
  })
  .partial();
