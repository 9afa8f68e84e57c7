// The checks of a rule's triggers that their schema cannot make.
import type { DeviceInfo } from "@pi-controller/device-model";
import { didYouMean, isTimeZone } from "@pi-controller/runtime";
import {
  channelProblems,
  type Devices,
  offsetProblems,
  type Problems,
  withDevice,
  wordProblems,
} from "./check-condition.ts";
import {
  DAY_SECONDS,
  followsSun,
  type RuleSpec,
  type TriggerOf,
  timeZoneOfRule,
  triggerField,
  triggersOf,
} from "./contract/index.ts";

/** The mistakes that do not depend on any device. */
export function* triggerFormProblems(spec: RuleSpec, eventTypes: readonly string[]): Problems {
  const texts = triggersOf(spec).map((when) => JSON.stringify(when));
  for (const [index, when] of triggersOf(spec).entries()) {
    const field = triggerField(index);
    if (texts.indexOf(JSON.stringify(when)) < index) yield { field, message: "repeats an earlier trigger" };
    if (when.type === "change") yield* changeProblems(when, field);
    else if (when.type === "time") yield* timeProblems(when, field, timeZoneOfRule(spec));
    else if (when.type === "event") yield* eventProblems(when, field, eventTypes);
    else if ((when.above === undefined) === (when.below === undefined))
      yield { field: `${field}.above`, message: "give either above or below" };
  }
}

function* changeProblems({ forSeconds, press, to }: TriggerOf<"change">, field: string): Problems {
  if (press !== undefined && (to ?? forSeconds) !== undefined)
    yield { field: `${field}.press`, message: "cannot be combined with to or forSeconds" };
  else if (forSeconds !== undefined && to === undefined)
    yield { field: `${field}.to`, message: "is required with forSeconds" };
}

function* timeProblems(when: TriggerOf<"time">, field: string, ruleZone: string | undefined): Problems {
  const { at, everySeconds = DAY_SECONDS, timeZone } = when;
  if (!isTimeZone(timeZone))
    yield { field: `${field}.timeZone`, message: "must be an IANA time zone such as Europe/Berlin" };
  else if (timeZone !== ruleZone)
    yield { field: `${field}.timeZone`, message: `must be ${ruleZone}, as in the rule's first time` };
  yield* offsetProblems(at, `${field}.at`);
  if (followsSun(at) && everySeconds % DAY_SECONDS !== 0)
    yield { field: `${field}.everySeconds`, message: "must be whole days for a time that follows the sun" };
}

function* eventProblems(
  { event, job }: TriggerOf<"event">,
  field: string,
  types: readonly string[],
): Problems {
  if (!types.includes(event))
    yield { field: `${field}.event`, message: `is not a known event type.${didYouMean(event, types)}` };
  if (job !== undefined && !event.startsWith("jobs."))
    yield { field: `${field}.job`, message: "applies only to events about jobs" };
}

/** Mismatches between the triggers and their devices. */
export function* triggerDeviceProblems(devices: Devices, spec: RuleSpec): Problems {
  for (const [index, when] of triggersOf(spec).entries()) {
    const field = triggerField(index);
    if (when.type === "change") {
      yield* withDevice(devices, when.device, `${field}.device`, (device) => kindProblem(device, when));
      yield* wordProblems(devices.get(when.device), undefined, when.to, `${field}.to`);
    } else if (when.type === "reading") {
      yield* withDevice(devices, when.device, `${field}.device`);
      yield* channelProblems(devices.get(when.device), when.channel, `${field}.channel`);
    }
  }
}

function kindProblem(
  { channels, kind, name: id, renamedTo: name = id }: DeviceInfo,
  { press }: TriggerOf<"change">,
): string | undefined {
  if (press !== undefined && kind !== "button") return `press needs a button, but ${name} is a ${kind}`;
  const isMeasuring = kind === "sensor" && channels[0]?.type !== "binary";
  return isMeasuring ? `${name} is a sensor, which needs a trigger of the type reading` : undefined;
}
