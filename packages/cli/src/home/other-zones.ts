import { type Caller, plainText } from "@pi-controller/cli-kit";
import { otherZonesText, type ZonedItem } from "@pi-controller/nodes/contract";
import { MeshError } from "@pi-controller/schema";
import { type Plan, resultOf } from "./plan.ts";
import type { HomeFile } from "./read-home.ts";
import type { Item, Section } from "./section.ts";
import { jobs, rules } from "./sections.ts";

/** Names the schedules and rules that will not follow the plan's change of the mesh's time zone. */
export async function keptZonesText(mesh: Caller, file: HomeFile, plan: Plan): Promise<string> {
  const after = plan.timeZone?.after;
  if (after === undefined) return "";
  const itemsOf = async (kind: ZonedItem["kind"], section: Section): Promise<ZonedItem[]> => {
    const specs = file.sections.has(section)
      ? resultOf(plan.of(section)).map(({ spec }) => spec)
      : await section.load(mesh).catch(unlessDenied);
    return specs.flatMap((spec) => {
      const timeZone = section.timeZoneOf?.(spec) ?? after;
      return timeZone === after ? [] : [{ kind, name: spec.name, timeZone }];
    });
  };
  const text = otherZonesText([...(await itemsOf("job", jobs)), ...(await itemsOf("rule", rules))]);
  return text === null ? "" : `${plainText(text)}\n`;
}

function unlessDenied(error: unknown): readonly Item[] {
  if (error instanceof MeshError && error.code === "PERMISSION_DENIED") return [];
  throw error;
}
