import { type Caller, plainText } from "@pi-controller/cli-kit";
import type { DeviceInfo } from "@pi-controller/device-model";
import { asBlock, devicesOf, type RuleSpec } from "@pi-controller/rules/contract";
import { Analysis, Year } from "@pi-controller/rules/warnings";
import { readLocation } from "@pi-controller/schema";
import yaml from "yaml";
import { locationInMesh } from "./declared.ts";
import { type Plan, resultOf } from "./plan.ts";
import { devices, rules } from "./sections.ts";

interface Components {
  readonly mesh: Caller;
  readonly meshTimeZone: string | undefined;
  /** As they will be after the plan. */
  readonly infos: readonly DeviceInfo[];
}

/** The warnings that the file's rules will have, and other rules whose devices the plan changes. */
export async function ruleWarningsText(
  { infos, mesh, meshTimeZone }: Components,
  plan: Plan,
): Promise<string> {
  const all = resultOf(plan.of(rules));
  if (all.length === 0) return "";
  const byName = new Map(infos.map((info) => [info.name, info]));
  const deviceOf = (name: string): DeviceInfo | undefined => byName.get(name);
  const location = readLocation(plan.location ?? (await locationInMesh(mesh)) ?? "");
  const year = new Year({ nowMs: Date.now(), timeZone: plan.timeZone?.after ?? meshTimeZone, location });
  const analysis = new Analysis(
    { deviceOf, year },
    all.map(({ spec }) => spec),
  );
  const changed = new Set(plan.of(devices).saves.map(({ spec }) => spec.name));
  const lines: string[] = [];
  for (const { place, spec } of all) {
    if (place === undefined && !devicesOf(spec).some((name) => changed.has(name))) continue;
    const label = `rule ${spec.name}${place === undefined ? "" : ` (line ${place.node.line})`}`;
    for (const { kind, text } of await analysis.warningsOf(spec))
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
