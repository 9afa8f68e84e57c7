// The problems that show in the nodes' documents, even if a rule's own node cannot report them.

import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import type { State } from "@pi-controller/feature/state";
import type { RuleSpec } from "../contract/index.ts";
import { manifest } from "../manifest.ts";
import type { RulesComponents } from "../ports.ts";
import { type Copies, groupCopies, isComplete, type PlacedRule } from "../published.ts";
import { about, forFamily, raisedAlarm } from "./wording.ts";

interface Components extends Pick<RulesComponents, "devices" | "nodes"> {
  readonly state: Pick<State<"rules">, "damageKeys">;
}

interface Rules {
  readonly published: readonly PlacedRule[];
  /** The names of those with a change that a node has not applied. */
  readonly pending: readonly string[];
  /** Those that this node has published, but could not load. */
  readonly lost: readonly RuleSpec[];
}

export function publishedProblems(
  components: Components,
  { lost, pending, published: rules }: Rules,
): Problem[] {
  const { devices, nodes } = components;
  const elsewhere = rules.filter(({ node, spec }) => spec.enabled && node !== nodes.self);
  const meshWide = [
    ...elsewhere.flatMap(({ alarm }) => (alarm === undefined ? [] : raisedAlarm(devices, alarm))),
    ...elsewhere.filter(({ node }) => !nodes.isAlive(node)).map((rule) => onAbsentNode(components, rule)),
    ...groupCopies(rules)
      .filter((copies) => needsSaving(copies) && !pending.includes(copies[0].spec.name))
      .map((copies) => incomplete(components, copies)),
  ];
  return [
    ...meshWide.map((problem) => ({ isMeshWide: true, ...problem })),
    ...lost.map((rule) => lostRule(components, rule)),
  ];
}

function onAbsentNode({ devices, nodes }: Components, { node, spec }: PlacedRule): Problem {
  const family = forFamily(devices, spec);
  // Family members do not see the node's problem, so for them it goes under that of a device.
  const absent = family.devices.filter((name) => devices.get(name)?.node === node);
  return {
    ...about(spec, `on ${nodes.nameOf(node)} is out of reach`),
    text: "It does not run while its node is off.",
    remedy: "Bring its node back.",
    family,
    causes: [nodeProblemKey(node), ...absent.map((name) => `device ${name}`)],
  };
}

function needsSaving(copies: Copies): boolean {
  return copies.some(({ spec }) => spec.enabled) && !isComplete(copies);
}

function incomplete({ devices }: Components, [{ spec }]: Copies): Problem {
  return {
    ...about(spec, "is not the same on all its nodes"),
    key: `rule versions ${spec.name}`,
    remedy: "Save it again.",
    family: forFamily(devices, spec),
  };
}

function lostRule({ devices, nodes, state }: Components, spec: RuleSpec): Problem {
  const file = manifest.stateFiles.rules.name;
  return {
    ...about(spec, "is not running"),
    text: `${nodes.nameOf(nodes.self)} could not load it from its disk.`,
    remedy: "Save it again, or delete it.",
    family: forFamily(devices, spec),
    causes: [`unreadable ${file}`, `unknown entries ${file}`, ...state.damageKeys("rules")],
  };
}
