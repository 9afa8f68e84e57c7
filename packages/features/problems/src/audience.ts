import type { Requester } from "@pi-controller/procedures";
import type { Access } from "@pi-controller/schema";
import type { Entry, Group } from "./grouping.ts";

type May = (access: Access) => boolean;

/** Selects what a user may see. If that is not a group's cause, its most urgent visible effect stands for the group. */
export function visibleTo(requester: Pick<Requester, "refusal">, groups: readonly Group[]): Group[] {
  const may: May = (access) => requester.refusal(access) === undefined;
  return groups.flatMap((group) => {
    const [first, ...effects] = [group, ...group.effects].flatMap((entry) => wordedFor(may, entry) ?? []);
    if (first === undefined) return [];
    const standsForOthers = first.id !== group.id && effects.length > 0;
    const title = standsForOthers ? `${first.title}, and ${effects.length} more` : first.title;
    return { ...first, title, effects };
  });
}

/** Somebody who knows only devices gets a problem in terms of those devices. @returns undefined if they may not see it */
function wordedFor(may: May, entry: Entry): Entry | undefined {
  const { family, right } = entry;
  if (may(right) && may({ verb: "list", resource: "nodes" })) return entry;
  const device = family?.devices.find((name) => may({ verb: "get", resource: "devices", name }));
  if (family === undefined || device === undefined) return may(right) ? entry : undefined;
  const { text, title } = family;
  return { ...entry, title, text, remedy: "", page: `devices/${device}`, manual: undefined };
}
