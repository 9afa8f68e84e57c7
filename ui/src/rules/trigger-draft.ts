// A trigger while it is edited.
import { pressSchema } from "@pi-controller/device-model";
import { monthNames, type Trigger, weekdays } from "@pi-controller/rules/contract";
import { standardTimeOfDay, withStandardMidnight } from "@pi-controller/schema";
import { amountIn, filledIn } from "../forms/filled-in.ts";
import { typedSeconds } from "../forms/typed-duration.ts";
import { daysOf, monthsOf, textOf, type UnitOf } from "./condition-draft.ts";

export interface TriggerValues {
  /** The input, which for a thermostat is its sensor. */
  readonly device: string;
  readonly channel: string;
  /** A state or a kind of press. Empty for any change. */
  readonly to: string;
  readonly side: "above" | "below";
  /** For a thermostat, its target. */
  readonly threshold: string;
  readonly hysteresis: string;
  readonly forSeconds: string;
  readonly event: string;
  readonly eventNode: string;
  readonly eventJob: string;
  readonly at: string;
  readonly days: readonly string[];
  /** Empty for the default. */
  readonly timeZone: string;
  readonly months: readonly string[];
  readonly everySeconds: string;
  readonly startDate: string;
}

export interface TriggerDraft extends TriggerValues {
  readonly type: Trigger["type"];
}

export const BLANK_TRIGGER: TriggerValues = {
  device: "",
  channel: "",
  to: "on",
  side: "above",
  threshold: "",
  hysteresis: "",
  forSeconds: "",
  event: "",
  eventNode: "",
  eventJob: "",
  at: "07:00",
  days: weekdays,
  timeZone: "",
  months: monthNames,
  everySeconds: "",
  startDate: "",
};

export function isPress(to: string): boolean {
  return pressSchema.safeParse(to).success;
}

export function triggerDraft(when: Trigger): TriggerDraft {
  return { ...BLANK_TRIGGER, type: when.type, ...valuesOf(when) };
}

function valuesOf(when: Trigger): Partial<TriggerValues> {
  switch (when.type) {
    case "change":
      return { device: when.device, to: when.press ?? when.to ?? "", forSeconds: textOf(when.forSeconds) };
    case "reading":
      return {
        device: when.device,
        channel: when.channel ?? "",
        side: when.above === undefined ? "below" : "above",
        threshold: textOf(when.above ?? when.below),
        hysteresis: textOf(when.hysteresis),
        forSeconds: textOf(when.forSeconds),
      };
    case "event":
      return { event: when.event, eventNode: when.node ?? "", eventJob: when.job ?? "" };
    case "time":
      return {
        at: when.at,
        days: when.days ?? weekdays,
        timeZone: when.timeZone,
        months: when.months ?? monthNames,
        everySeconds: intervalText(when.everySeconds),
        startDate: when.startDate ?? "",
      };
  }
}

/** The trigger for a request, not validated yet. */
export function triggerRequest(draft: TriggerDraft, unitOf: UnitOf): object {
  return { type: draft.type, ...formOf(draft, unitOf(draft.device, draft.channel)) };
}

function formOf(draft: TriggerDraft, unit: string): object {
  const { at, channel, days, device, event, startDate, to, type } = draft;
  const forSeconds = typedSeconds(draft.forSeconds);
  switch (type) {
    case "change":
      if (isPress(to)) return filledIn({ device, press: to });
      return filledIn({ device, to, forSeconds: to === "" ? "" : forSeconds });
    case "reading":
      return {
        ...filledIn({ device, channel, hysteresis: amountIn(draft.hysteresis, unit), forSeconds }),
        [draft.side]: amountIn(draft.threshold, unit),
      };
    case "event":
      return filledIn({
        event,
        node: draft.eventNode,
        job: event.startsWith("jobs.") ? draft.eventJob.trim() : "",
      });
    case "time":
      return withStandardMidnight({
        at: standardTimeOfDay(at),
        timeZone: draft.timeZone,
        ...filledIn({
          days: daysOf(days),
          months: monthsOf(draft.months),
          everySeconds: typedSeconds(draft.everySeconds),
          startDate,
        }),
      });
  }
}

/** Such as `2d`, in the largest unit that fits exactly. */
function intervalText(seconds: number | undefined): string {
  if (seconds === undefined) return "";
  const [unit, size] = Object.entries({ d: 86_400, h: 3_600, m: 60 }).find(
    ([, each]) => seconds % each === 0,
  ) ?? ["s", 1];
  return `${seconds / size}${unit}`;
}
