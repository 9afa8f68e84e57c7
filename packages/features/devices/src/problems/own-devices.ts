import {
  type DeviceDirectory,
  type DeviceInfo,
  reliabilityWindowMs,
  TIMER_REMEDY,
} from "@pi-controller/device-model";
import type { Finding, Problem } from "@pi-controller/feature/problems";
import { MINUTE_MS } from "@pi-controller/schema";
import type { BlockTable } from "../demands.ts";
import { shownInfoOf } from "../device-info.ts";
import { bootWarningOf, type HeaderPulls, needsOffPull, pinsPulledOn } from "../kinds/boot.ts";
import { pullsOf } from "../kinds/boot-check.ts";
import { failsSafe } from "../kinds/unattended.ts";
import { NO_TIMER } from "../mqtt/address.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";
import { MISSING } from "../states.ts";
import { healthFindings, silence } from "./health.ts";
import { type BlockingRules, protectionFindings } from "./protection.ts";
import { about, type Subject, withThermostats } from "./subject.ts";

/** After a start, the time for the pins, the broker and the first readings. */
const SETTLES_MS = 5 * MINUTE_MS;

interface Components
  extends Pick<DevicesContext, "boardOf" | "clock" | "membership" | "names" | "network">,
    Pick<DevicesPorts, "alarms"> {
  readonly blocks: Pick<BlockTable, "byRule">;
  readonly devices: Pick<DeviceDirectory, "stateOf">;
}

/** Judges the devices of this node. */
export class OwnDeviceProblems {
  readonly #components: Components;
  readonly #rules: BlockingRules;
  readonly #startedMs: number;
  /** The devices that have had a warning since the start. */
  readonly #warned = new Set<string>();

  constructor(components: Components) {
    const { alarms, blocks, clock, network } = components;
    this.#components = components;
    this.#startedMs = clock.monotonic();
    this.#rules = {
      isStarting: (rule) => blocks.byRule.get(rule)?.state === "starting",
      hasReported(rule) {
        // An alarm names only the devices that its own node blocks.
        const alarm = alarms().byRule().get(rule);
        return alarm?.node === network.self && alarm.problem !== undefined;
      },
    };
  }

  findings(records: readonly DeviceRecord[]): Finding[] {
    const { boardOf, devices, membership, names, network } = this.#components;
    const nodeName = membership.nameOf(network.self);
    const neighbours = records.map((record) => shownInfoOf(record, network.self, names));
    const subjectOf = (info: DeviceInfo) => ({
      info,
      neighbours,
      nodeName,
      state: devices.stateOf(info.name),
    });
    const subjects = neighbours.map(subjectOf);
    const header = pullsOf(boardOf(network.self));
    return [
      ...subjects.flatMap((subject) => this.#judge(subject)),
      ...records.flatMap((record) => {
        const subject = subjectOf(shownInfoOf(record, network.self, names));
        return [...pulledOn(subject, record, header), ...withoutTimer(subject, record)];
      }),
      ...stoppedOutputs(subjects),
    ];
  }

  #judge(subject: Subject): Finding[] {
    if (subject.state === MISSING) return [missingDevice(subject)];
    const { intervalSeconds = 0, name } = subject.info;
    const runningMs = this.#components.clock.monotonic() - this.#startedMs;
    if (subject.state.warning !== undefined) this.#warned.add(name);
    const isProven = this.#warned.has(name) || runningMs >= reliabilityWindowMs(intervalSeconds * 1_000);
    return [
      ...healthFindings(subject, isProven),
      ...protectionFindings(subject, this.#rules),
      ...(runningMs < SETTLES_MS ? [{ undecided: `silent ${name}` }] : silence(subject)),
    ];
  }
}

/** Such a device cannot be added any more, but may be older than that rule, or have a thermostat that cools. */
function pulledOn(subject: Subject, { name, settings }: DeviceRecord, header: HeaderPulls): Problem[] {
  if (pinsPulledOn(settings, header).length === 0) return [];
  if (!needsOffPull(settings) && withThermostats(subject).length === 1) return [];
  return [
    {
      ...about(subject, "can be on while its Pi is shut down", "needs rewiring"),
      key: `pulled on ${name}`,
      text: bootWarningOf(settings, header) ?? "",
      remedy: "Rewire it, and change its pin. Until then, cut its power before you shut the Pi down.",
      manual: "guides/boot#choose-a-pin-that-starts-off",
    },
  ];
}

/** That is refused for new devices and rules, but not for stored or restored ones. */
function withoutTimer(subject: Subject, { name, settings }: DeviceRecord): Problem[] {
  if (subject.info.lacksTimer !== true) return [];
  const canBeBlocked = subject.state.protection !== undefined;
  if (!failsSafe(settings, { isRegulated: canBeBlocked || withThermostats(subject).length > 1 })) return [];
  return [
    {
      ...about(subject, "has no timer", "needs checking"),
      key: `no timer ${name}`,
      text: `${NO_TIMER}.`,
      remedy: `${TIMER_REMEDY}.`,
      manual: "guides/mqtt-devices#when-its-node-or-the-broker-fails",
    },
  ];
}

function missingDevice(subject: Subject): Problem {
  return {
    ...about(subject, "is missing", "is not working"),
    key: `device ${subject.info.name}`,
    text: "Its node started from an old copy of its card, which lacks this device.",
    remedy: "Restore or delete it.",
    manual: "guides/cards",
    causes: ["old-card"],
  };
}

/** One problem for all of them. It is how family members learn of an emergency stop. */
function stoppedOutputs(subjects: readonly Subject[]): Problem[] {
  const stopped = subjects.filter(({ state }) => state.status === "stopped");
  if (stopped[0] === undefined) return [];
  const { info, nodeName } = stopped[0];
  return [
    {
      key: `halted ${info.node}`,
      severity: "warning",
      title: `The devices on ${nodeName} are stopped`,
      text: `This affects ${stopped.map((each) => each.info.displayName).join(", ")}.`,
      remedy: "They can be switched again once the stop has ended.",
      page: "devices",
      right: { verb: "list", resource: "devices" },
      family: { devices: stopped.flatMap(withThermostats), title: "Some devices are stopped for safety" },
      causes: ["stop mesh", `stop ${info.node}`],
    },
  ];
}
