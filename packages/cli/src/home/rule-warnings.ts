import { plainText } from "@pi-controller/cli-kit";
import type { DeviceInfo } from "@pi-controller/device-model";
import { asBlock, devicesOf, type RuleSpec } from "@pi-controller/rules/contract";
import { Analysis } from "@pi-controller/rules/warnings";
import yaml from "yaml";
import { type Plan, resultOf } from "./plan.ts";
import { devices, rules } from "./sections.ts";

/**
 * The warnings that the file's rules will have, and other rules whose devices the plan changes.
 *
 * @param infos the devices as they will be after the plan
 */
export function ruleWarningsText(infos: readonly DeviceInfo[], plan: Plan): string {
  const all = resultOf(plan.of(rules));
  const byName = new Map(infos.map((info) => [info.name, info]));
  const deviceOf = (name: string): DeviceInfo | undefined => byName.get(name);
  const analysis = new Analysis(
    deviceOf,
    all.map(({ spec }) => spec),
  );
  const changed = new Set(plan.of(devices).saves.map(({ spec }) => spec.name));
  const lines: string[] = [];
  for (const { place, spec } of all) {
    if (place === undefined && !devicesOf(spec).some((name) => changed.has(name))) continue;
    const label = `rule ${spec.name}${place === undefined ? "" : ` (line ${place.node.line})`}`;
    for (const { kind, text } of analysis.warningsOf(spec))
      lines.push(
        `Warning: ${label}: ${text}${kind === "could-block" ? blockAdvice(asBlock(spec, deviceOf)) : ""}`,
      );
  }
  return lines.map((line) => `${plainText(line)}\n`).join("");
}

function blockAdvice(rule: RuleSpec | undefined): string {
  const entries = yaml.stringify(rule?.block, {
    collectionStyle: "flow",
    flowCollectionPadding: false,
    lineWidth: 0,
  });
  return ` In place of ${rule?.keep === undefined ? "keep" : "that part of keep"}, write block: ${entries.trim()}`;
}
