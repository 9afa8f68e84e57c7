// What a device's status and warning mean for the list of problems.
import {
  type DeviceInfo,
  devicesInFormula,
  isHazardousClass,
  regulatedBy,
} from "@pi-controller/device-model";
import { LOST_INPUT_GRACE_MS } from "@pi-controller/device-model/input";
import { type Finding, finding, type Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import { NO_EFFECT } from "../kinds/thermostat.ts";
import { LEFT_OFF, UNATTENDED_FOREVER } from "../kinds/unattended.ts";
import { LEFT_ON, NO_TIMER, NOT_SWITCHED_OFF } from "../mqtt/address.ts";
import { about, type Subject, withThermostats } from "./subject.ts";

/** @param isProven whether a sensor's lack of a warning shows that it is reliable. A restart also clears the warning */
export function healthFindings(subject: Subject, isProven: boolean): Finding[] {
  return [failure(subject), ...warningFindings(subject, isProven), ...oldCardHold(subject)];
}

/** A device that has no state although its node has long been running, such as a plug that has never answered. */
export function silence(subject: Subject): Problem[] {
  const { info, state } = subject;
  if (state.status !== "unknown" || state.problem === undefined || info.definedByRule !== undefined)
    return [];
  return [
    {
      ...about(subject, "has no value"),
      key: `silent ${info.name}`,
      // A device on batteries may report only once a day.
      severity: ["sensor", "contact", "button"].includes(info.kind) ? "info" : "warning",
      text: asSentence(state.problem),
      remedy: remedyFor(info),
      causes: [...causesOf(info), "old-card"],
    },
  ];
}

function failure(subject: Subject): Finding {
  const { info, state } = subject;
  const problem: Problem = {
    ...about(subject, "has failed", "is not working"),
    key: `device ${info.name}`,
    text: asSentence(state.problem ?? ""),
    remedy: remedyFor(info),
    causes: causesOf(info),
    alert: { topic: "sensors" },
    ...(isDangerouslyOn(subject) && {
      ...about(subject, "may be stuck on"),
      severity: "critical",
      remedy: "Switch it off by hand, or unplug it. Then check its connection to the MQTT broker.",
    }),
  };
  const isBad = state.status === "unknown" ? undefined : state.status === "failed";
  return finding(isBad, problem, `${info.displayName} is working again`);
}

function isDangerouslyOn(subject: Subject): boolean {
  const { info, state } = subject;
  if (![NOT_SWITCHED_OFF, LEFT_ON].some((start) => state.problem?.startsWith(start))) return false;
  const hasThermostat = withThermostats(subject).length > 1;
  return isHazardousClass(info.class) || hasThermostat || state.protection !== undefined;
}

function warningFindings(subject: Subject, isProven: boolean): Finding[] {
  const { info, state } = subject;
  switch (info.kind) {
    case "sensor":
      return [unreliability(subject, isProven)];
    case "cover":
      return [jam(subject)];
    case "thermostat":
      if (state.warning?.startsWith(NO_EFFECT) === true) return [noEffect(subject)];
      // A thermostat rule reports its other problems itself.
      if (info.definedByRule !== undefined) return [];
      return [lostSensor(subject), ...(lacksSensor(subject) ? [] : otherWarning(subject))];
    case "sequence":
      // Without a time, it is disabled or suspended, and its warning only says that.
      return state.at === undefined ? [] : otherWarning(subject);
    case "button":
    case "contact":
    case "counter":
    case "dimmer":
    case "number":
    case "servo":
    case "switch":
      return otherWarning(subject);
  }
}

function unreliability(subject: Subject, isProven: boolean): Finding {
  const { info, state } = subject;
  const problem: Problem = {
    ...about(subject, "is unreliable"),
    key: `unreliable ${info.name}`,
    text: asSentence(state.warning ?? ""),
    remedy: remedyFor(info),
    causes: [`device ${info.name}`],
    alert: { topic: "sensors" },
  };
  if (state.warning !== undefined) return problem;
  const hasRecovered = state.status === "ok" && isProven;
  return finding(hasRecovered ? false : undefined, problem, `${info.displayName} is reliable again`);
}

function jam(subject: Subject): Finding {
  const { info, state } = subject;
  const problem: Problem = {
    ...about(subject, "is stuck"),
    key: `stuck ${info.name}`,
    text: asSentence(state.warning ?? ""),
    remedy: "Check that nothing is in its way, and move it again.",
    manual: "guides/covers",
    alert: { topic: "sensors" },
  };
  if (state.warning !== undefined) return problem;
  // A restart or a new attempt clears the warning too, so only a finished movement ends the problem.
  const hasMoved = state.cover?.motion === "stopped" && state.changedAt !== undefined;
  return finding(hasMoved ? false : undefined, problem, `${info.displayName} is moving normally again`);
}

function lacksSensor({ state }: Subject): boolean {
  return state.warning !== undefined && state.values["temperature"] === undefined;
}

function lostSensor(subject: Subject): Finding {
  const { info, state } = subject;
  const problem: Problem = {
    ...about(subject, "has lost its sensor"),
    key: `thermostat ${info.name}`,
    text: asSentence(state.warning ?? ""),
    remedy: "It cannot regulate until it gets a reading. Check the sensor, and the connection to its node.",
    causes: [`device ${info.name}`, ...causesOf(info)],
    ...(state.thermostat?.mode !== "off" && { alert: { topic: "rules", graceMs: LOST_INPUT_GRACE_MS } }),
  };
  if (lacksSensor(subject)) return problem;
  const hasReading = state.values["temperature"] !== undefined;
  return finding(hasReading ? false : undefined, problem, `${info.displayName} has its sensor again`);
}

function noEffect(subject: Subject): Problem {
  return {
    ...about(subject, "is not reaching its target"),
    key: `no effect ${subject.info.name}`,
    severity: "critical",
    text: asSentence(subject.state.warning ?? ""),
    remedy:
      "It keeps trying. Check that its probe is in place, and that its output works and is strong enough.",
    manual: "guides/protections#trips",
    alert: { topic: "rules" },
  };
}

function otherWarning(subject: Subject): Finding[] {
  const { info, state } = subject;
  const key = `warning ${info.name}`;
  if (state.warning === undefined) return state.status === "unknown" ? [{ undecided: key }] : [];
  if (Object.values<string>(LEFT_OFF).includes(state.warning)) return [leftOff(subject, key)];
  return [
    {
      ...about(subject, "needs checking"),
      key,
      severity: [NO_TIMER, UNATTENDED_FOREVER].includes(state.warning) ? "info" : "warning",
      text: asSentence(state.warning),
      remedy: info.kind === "sequence" ? "Start it again, or dismiss this." : remedyFor(info),
      causes: state.warning === NO_TIMER ? [`no timer ${info.name}`] : causesOf(info),
    },
  ];
}

function leftOff(subject: Subject, key: string): Problem {
  const onRestarts = subject.info.mqtt
    ? "guides/mqtt-devices"
    : "guides/devices#a-relays-state-after-a-power-cut";
  return {
    ...about(subject, "may need switching on"),
    key,
    text: asSentence(subject.state.warning ?? ""),
    remedy: "Switch it on, or switch it off to confirm that it should be off.",
    manual: subject.state.warning === LEFT_OFF.stopped ? "guides/pins#emergency-stop" : onRestarts,
    causes: [`guard trip ${subject.info.name}`],
    alert: { topic: "sensors" },
  };
}

function oldCardHold(subject: Subject): Problem[] {
  if (subject.state.reason?.source !== "old-card") return [];
  return [
    {
      ...about(subject, "is waiting for someone to operate it"),
      key: `held ${subject.info.name}`,
      text: "Its node started from an old copy of its card, so rules leave it alone.",
      remedy: "Check its settings, and then operate it once.",
      manual: "guides/cards",
      causes: ["old-card"],
    },
  ];
}

function remedyFor({ formula, kind, mqtt, source, thermostat, virtual }: DeviceInfo): string {
  if (mqtt) return "Check its power, and its connection to the MQTT broker.";
  if ((formula ?? thermostat) !== undefined) return "Check its settings, and the devices that it uses.";
  if (source !== undefined && kind !== "sensor") return "Check its command, and the hardware that it uses.";
  if (source !== undefined) return "Check the program that supplies its values.";
  // The error of a chip already says what to check.
  if (kind === "sensor") return "If it keeps failing, try another cable or sensor.";
  return virtual ? "Check its settings." : "Check its wiring and its settings.";
}

function causesOf(info: DeviceInfo): string[] {
  if (info.mqtt) return ["mqtt", "mqtt-setup"];
  if (info.definedByRule !== undefined) return [`rule ${info.definedByRule}`];
  const used = [...devicesInFormula(info.formula), info.thermostat?.sensor ?? [], regulatedBy(info)].flat();
  if (used.length > 0) return used.map((name) => `device ${name}`);
  return info.source === undefined ? ["pins"] : [];
}
