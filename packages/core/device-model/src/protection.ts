// Blocks and trips keep an output off, or a cover in place. No command or rule overrides them.
import { dnsLabelSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

const textSchema = z.string().max(300);

export const deviceBlockSchema = z.object({
  /** The rule that blocks. */
  rule: dnsLabelSchema,
  /** Such as "blocked by rule dry-run while tank is below 300 L". */
  text: textSchema,
  /** Set if it applies only because its condition cannot be checked. */
  isUnknown: z.literal(true).optional(),
  /** The position in which it holds a cover. Without one, the cover stays where it is. */
  position: z.number().optional(),
  /** Set while an admin has lifted it. */
  lifted: z.object({ by: z.string().max(256), until: timestampSchema }).optional(),
});
export type DeviceBlock = z.infer<typeof deviceBlockSchema>;

export const deviceTripSchema = z.object({
  /** `time-limit`, `block`, `no-rise`, `lost-rule` or `kept-off`. Later releases may add more. */
  cause: z.string().max(32),
  /** Such as "tripped because it reached its time limit". */
  text: textSchema,
  /** When it tripped. */
  since: timestampSchema,
  /** The rule whose block has latched. */
  rule: dnsLabelSchema.optional(),
  /** For a moved or restored output: the trip ends by itself once these rules can block it on its new node. */
  awaits: z.array(dnsLabelSchema).optional(),
  /** Like `awaits`, for a trip that also needs a reset. That reset leaves it waiting for these rules. */
  thenAwaits: z.array(dnsLabelSchema).optional(),
  /** As in a block. */
  position: z.number().optional(),
});
export type DeviceTrip = z.infer<typeof deviceTripSchema>;

export const protectionSchema = z.object({
  /** The enabled rules that can block it, whether or not their conditions hold. */
  rules: z.array(dnsLabelSchema),
  /** The blocks whose conditions hold or are unknown, and those that are lifted. */
  blocks: z.array(deviceBlockSchema),
  /** Lasts until a person resets it. */
  trip: deviceTripSchema.optional(),
});
export type Protection = z.infer<typeof protectionSchema>;

/** A rule's block, as it tells the devices of its node. */
export interface RuleBlock {
  /** A thermostat stands for its output. `position` is for a cover. */
  readonly targets: readonly { readonly device: string; readonly position?: number | undefined }[];
  /** All but `clear` block. `starting`: the rule still waits for its first readings. */
  readonly state: "clear" | "starting" | "unknown" | "holds";
  /** Completes "blocked by" and "tripped by", as in "rule dry-run while tank is below 300 L". */
  readonly text: string;
  /** Whether the state `holds` also trips the targets. */
  readonly latches: boolean;
  /** When the condition began, by the monotonic clock, if the rule saw that. A door moves only at that moment. */
  readonly onsetMs?: number | undefined;
}

/** Where this node's rules declare their blocks. */
export interface RuleBlocks {
  /** Every stored rule calls this before the rules count as started. One that blocks nothing, or is deleted, passes undefined. */
  set(rule: string, block: RuleBlock | undefined): void;
  /** Resolves once the devices have stored which rules can block them. Never rejects: a failed write is retried. */
  saved(): Promise<void>;
}

/** For an output with `lacksTimer`. */
export const TIMER_REMEDY =
  "Set a limit in the device itself, and confirm that with mqtt.timer: false or unattended: forever. With Zigbee, you can set mqtt.timer: true instead, and test that it goes off";

/** Why an output with `lacksTimer` is refused for a use in which it has to fail safe. */
export function timerRefusalOf(output: string): string {
  return `${output} has no timer, so it would stay on if its node or the broker failed. ${TIMER_REMEDY}`;
}
