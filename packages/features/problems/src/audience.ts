import type { Requester } from "@pi-controller/procedures";
import type { Access } from "@pi-controller/schema";
import type { Entry } from "./grouping.ts";

/** Selects the problems that a user may see. Somebody who knows only devices gets them in terms of those devices. */
export function visibleTo(requester: Pick<Requester, "refusal">, entries: readonly Entry[]): Entry[] {
  const may = (access: Access): boolean => requester.refusal(access) === undefined;
  const seesNodes = may({ verb: "list", resource: "nodes" });
  return entries.flatMap((entry) => {
    const family = seesNodes && may(entry.right) ? undefined : entry.family;
    const device = family?.devices.find((name) => may({ verb: "get", resource: "devices", name }));
    if (family === undefined || device === undefined) return may(entry.right) ? entry : [];
    return {
      ...entry,
      title: family.title,
      text: family.text,
      remedy: "",
      page: `devices/${device}`,
      manual: undefined,
    };
  });
}
