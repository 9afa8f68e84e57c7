import { isDeepStrictEqual } from "node:util";
import type { Difference, PartComparison, PartRestoreRequest } from "@pi-controller/feature/backup";
import { type DeviceLookup, missingText } from "./checks.ts";
import { setView, type ViewSpec } from "./contract/index.ts";
import { filterItems } from "./items.ts";
import { type Pairing, restorePairing } from "./pairing.ts";
import type { Tablets } from "./tablets.ts";
import type { Views } from "./views.ts";

/** A view comes back with the devices that exist. Restoring it again later adds those that have returned. */
export function compareViews(
  { deviceOf, views }: { readonly deviceOf: DeviceLookup; readonly views: Pick<Views, "find"> },
  saved: readonly ViewSpec[],
  { calls, context, mustBeWhole = false }: PartRestoreRequest,
): PartComparison {
  const restorable = (view: ViewSpec): ViewSpec => ({
    ...view,
    items: filterItems(
      view.items,
      (device, channel) => mustBeWhole || missingText(deviceOf, device, channel) === undefined,
    ),
  });
  const differences = saved
    .filter(
      (view) => ![view, restorable(view)].some((each) => isDeepStrictEqual(each, views.find(view.name))),
    )
    .map((view) => ({
      name: view.name,
      change: views.find(view.name) === undefined ? "Add it again" : "Undo its changes",
      caveat: isDeepStrictEqual(view, restorable(view))
        ? undefined
        : ", without the devices that no longer exist",
      apply: () => calls.call(setView, restorable(view), context),
    }));
  return { names: saved.map(({ name }) => name), differences };
}

/** A tablet that has been paired again since, under any name, is left as it is. */
export function compareTablets(
  { store }: Pick<Tablets, "store">,
  saved: readonly Pairing[],
  { calls, context }: PartRestoreRequest,
): Difference[] {
  const paired = store.all().map(({ value }) => value);
  return saved
    .filter(({ keyHash, name }) => paired.every((each) => each.name !== name && each.keyHash !== keyHash))
    .map((pairing) => {
      const { name, view } = pairing;
      const change = `Pair it with the view ${view}`;
      // Only its code proves that the tablet is still in the right hands.
      return store.wasDeleted(name)
        ? { name, change, problem: "It was removed after this backup. Pair it again with its code" }
        : { name, change, apply: () => calls.call(restorePairing, pairing, context) };
    });
}
