// The problems of the rules that this node runs.
import { activeBlocks } from "@pi-controller/device-model";
import { LOST_INPUT_GRACE_MS, UNCHECKED_GRACE_MS } from "@pi-controller/device-model/input";
import {
  type AlertPolicy,
  type Finding,
  nodeProblemKey,
  type Problem,
} from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import { blocksOf, neededInputsOf, outputsOf } from "../contract/index.ts";
import type { RuleAlarms } from "../node/alarms.ts";
import type { LocalRule } from "../node/local-rule.ts";
import type { RulesComponents } from "../ports.ts";
import { alarmKey, alarmsCollection } from "../published.ts";
import { leadOf } from "../shares.ts";
import { about, forFamily, raisedAlarm } from "./wording.ts";

interface Components extends Pick<RulesComponents, "devices" | "documents" | "nodes"> {
  readonly alarms: Pick<RuleAlarms, "get">;
  readonly rules: ReadonlyMap<string, LocalRule>;
}

export class OwnRuleProblems {
  readonly #components: Components;

  constructor(components: Components) {
    this.#components = components;
  }

  /** Whether each rule has its inputs. If only the link between two nodes is broken, nothing else reports that. */
  inputs(): Finding[] {
    return [...this.#components.rules.values()].flatMap((rule): Finding | [] => {
      const { name, displayName = name } = rule.record.spec;
      const key = `rule input ${name}`;
      if (rule.lostInput !== undefined) return { ...this.#lostInput(rule, rule.lostInput), key };
      if (rule.isStarting && !this.#hasAllInputs(rule)) return { undecided: key };
      return rule.isRunning ? { key, recovery: `The rule ${displayName} has its inputs again` } : [];
    });
  }

  /** Raised alarms, and rules that do not work for other reasons. It checks every definition, so it is not for polling. */
  others(): Problem[] {
    const { alarms, devices, rules } = this.#components;
    const raised = [...rules.keys()].flatMap((name) => alarms.get(name, "alarm") ?? []);
    const faults = [...rules.values()].flatMap((rule) => this.#fault(rule) ?? delayOf(rule) ?? []);
    return [...raised.map((alarm) => raisedAlarm(devices, alarm)), ...faults];
  }

  /** Otherwise the problem of its earlier version, as with a device's old name, would stay listed while it starts. */
  #hasAllInputs({ isRunning, record }: LocalRule): boolean {
    const { devices } = this.#components;
    const hasValues = (name: string) =>
      devices.get(name)?.channels.every((channel) => channel.name in devices.stateOf(name).values) === true;
    return isRunning && neededInputsOf(record.spec).every(hasValues);
  }

  #lostInput(rule: LocalRule, reason: string): Problem {
    const { devices } = this.#components;
    const { spec } = rule.record;
    const lost = neededInputsOf(spec).filter((name) => devices.stateOf(name).status !== "ok");
    const outputs = outputsOf(spec).map((name) => devices.get(name)?.displayName ?? name);
    return {
      ...about(spec, "has lost an input"),
      text: asSentence(reason) + (outputs.length === 0 ? "" : ` This affects ${outputs.join(", ")}.`),
      remedy: "Check that input, and the connection to its node.",
      family: forFamily(devices, spec),
      causes: lost.flatMap((name) => {
        const node = devices.get(name)?.node;
        return node === undefined
          ? `rule ${spec.name}`
          : [`device ${name}`, `silent ${name}`, nodeProblemKey(node), "devices"];
      }),
      alert: this.#alertPolicy(rule),
    };
  }

  /** Undefined if the rule's alarm, a device that it blocks, or the event about a missing device sends the alert. */
  #alertPolicy({ record: { reportedFaults = [], spec } }: LocalRule): AlertPolicy | undefined {
    const { alarms, devices, documents, nodes } = this.#components;
    const alarmsOfLead = documents.node(leadOf(spec, nodes.self)).collection(alarmsCollection);
    const warning =
      alarms.get(spec.name, "unknown") ?? alarmsOfLead.get(alarmKey({ rule: spec.name, kind: "unknown" }));
    const isBlocking = blocksOf(spec)
      .flatMap(({ device }) => activeBlocks(devices.stateOf(device).protection))
      .some(({ isUnknown, rule }) => isUnknown && rule === spec.name);
    if (warning !== undefined || isBlocking || reportedFaults.includes("definition")) return undefined;
    return { topic: "rules", graceMs: spec.alert === undefined ? LOST_INPUT_GRACE_MS : UNCHECKED_GRACE_MS };
  }

  #fault(rule: LocalRule): Problem | undefined {
    const { leftOff, spec } = rule.record;
    const { problem, status } = rule.status();
    if (problem === null || problem === rule.lostInput) return undefined;
    const common = { text: asSentence(problem), family: forFamily(this.#components.devices, spec) };
    const remedy = `For details, open the rule, or run: pictl rules explain ${spec.name}`;
    if (status === "suspended") return { ...about(spec, "is suspended"), ...common, remedy };
    if (leftOff !== undefined)
      return {
        ...about(spec, "was interrupted"),
        ...common,
        remedy: "Set those devices yourself, or save the rule again.",
      };
    const causes = [...outputsOf(spec).flatMap((output) => this.#causesAt(output)), "devices", "clock"];
    // A block stays on its old node until it has reached the new one, although its output has gone.
    const { devices, nodes } = this.#components;
    if (outputsOf(spec).some((output) => devices.get(output)?.node !== nodes.self))
      causes.push(`rule change ${spec.name}`);
    return { ...about(spec, "is not working"), ...common, remedy, causes };
  }

  #causesAt(output: string): string[] {
    const { devices, nodes } = this.#components;
    if (devices.get(output)?.node !== nodes.self) return [];
    if (devices.stateOf(output).status === "stopped") return ["stop mesh", `stop ${nodes.self}`];
    return [`held ${output}`, `trip ${output}`, `device ${output}`];
  }
}

/** A delay is no fault. It is listed because it is the owner's chance to keep the nodes on. */
function delayOf({ delay, record: { spec } }: LocalRule): Problem | undefined {
  if (delay === undefined) return undefined;
  return {
    ...about(spec, "is about to restart or shut down a node"),
    text: `${delay}.`,
    remedy: `To cancel that, disable the rule: pictl rules disable ${spec.name}`,
  };
}
