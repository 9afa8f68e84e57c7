import { type Caller, plainText } from "@pi-controller/cli-kit";
import { otherZonesText, type ZonedItem } from "@pi-controller/nodes/contract";
import { MeshError } from "@pi-controller/schema";
import { afterZoneChange, type Plan, resultOf } from "./plan.ts";
import type { HomeFile } from "./read-home.ts";
import type { Item, Section } from "./section.ts";
import { jobs, rules } from "./sections.ts";

/** Names the schedules and rules that will not follow the plan's change of the mesh's time zone. */
export async function keptZonesText(mesh: Caller, file: HomeFile, plan: Plan): Promise<string> {
  const change = plan.timeZone;
  if (change === undefined) return "";
  const { after } = change;
  const itemsOf = async (kind: ZonedItem["kind"], section: Section): Promise<ZonedItem[]> => {
    const specs = file.sections.has(section)
      ? resultOf(plan.of(section)).map(({ spec }) => spec)
      : afterZoneChange(section, await section.load(mesh).catch(unlessDenied), change);
    return specs.flatMap((spec) => {
      const timeZone = section.timeZoneOf?.(spec) ?? after;
      return timeZone === after ? [] : [{ kind, name: spec.name, timeZone }];
    });
  };
  return noteAbout([...(await itemsOf("job", jobs)), ...(await itemsOf("rule", rules))]);
}

function noteAbout(items: readonly ZonedItem[]): string {
  const text = otherZonesText(items);
  return text === null ? "" : `${plainText(text)}\n`;
}

function unlessDenied(error: unknown): readonly Item[] {
  if (error instanceof MeshError && error.code === "PERMISSION_DENIED") return [];
  throw error;
}
