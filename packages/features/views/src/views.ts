import type { Renaming } from "@pi-controller/device-model";
import { defineCollection } from "@pi-controller/document";
import { type ResourceContext, ResourceStore, type Stored } from "@pi-controller/feature/resources";
import type { CallContext, Requester } from "@pi-controller/procedures";
import { errorMessage } from "@pi-controller/runtime";
import { dnsLabelSchema, MeshError, problemText } from "@pi-controller/schema";
import * as z from "zod";
import { type DeviceLookup, missingText, rightsToSave, viewProblems } from "./checks.ts";
import { setView, type View, type ViewSpec, views } from "./contract/index.ts";
import { filterItems, renameInItems, shownDevices } from "./items.ts";
import { formerViews } from "./migrations/index.ts";

/** Devices that were deleted after a version of a view was saved, by `VIEW/DEVICE`. They only take away, so they are not signed. */
export const deletedDevicesCollection = defineCollection({
  name: "view-deleted-devices",
  backup: { part: "views" },
  schema: z.object({ view: dnsLabelSchema, version: z.int(), device: dnsLabelSchema }),
});

/** The mesh's views, without the devices that have been deleted since they were saved. */
export class Views {
  readonly store: ResourceStore<ViewSpec, View>;
  readonly #context: ResourceContext;
  readonly #deviceOf: DeviceLookup;

  constructor(context: ResourceContext, deviceOf: DeviceLookup) {
    this.#context = context;
    this.#deviceOf = deviceOf;
    this.store = new ResourceStore<ViewSpec, View>(context, views, {
      rightsOf: (name, view) => (view ? rightsToSave(view) : [{ verb: "delete", resource: "views", name }]),
      check: (view) => this.#check(view),
      current: (stored) => this.#withoutDeleted(stored),
      show: ({ spec }, requester) => this.#show(spec, requester),
      // Restoring it again later adds the devices that have returned.
      restorable: (view, backup) => (backup?.mustBeWhole === true ? view : this.#withoutMissing(view)),
      conflicts: {
        note: "Until you decide, a wall tablet gets only the devices that both versions give it.",
      },
      formerly: formerViews,
    });
  }

  /** The views that show a device. */
  withDevice(device: string): Stored<ViewSpec>[] {
    return this.store.all().filter(({ spec }) => shownDevices(spec.items).includes(device));
  }

  /** Saves, as the caller, each view that shows the device. @returns a warning for each that could not be saved */
  async renameDevice(renaming: Renaming, call: CallContext): Promise<string[]> {
    const warnings: string[] = [];
    for (const { name, spec } of this.withDevice(renaming.from)) {
      await this.#context.calls
        .call(setView, { ...spec, items: renameInItems(spec.items, renaming) }, call)
        .catch((error: unknown) =>
          warnings.push(`Add the device to the view ${name} again: ${errorMessage(error)}`),
        );
    }
    return warnings;
  }

  /** Takes a deleted device out of all views, so that no wall tablet inherits a later device of that name. */
  async forgetDevice(device: string): Promise<void> {
    const deleted = this.#context.documents.mesh.collection(deletedDevicesCollection);
    for (const { id: view, version } of this.withDevice(device)) {
      await deleted.put(`${view}/${device}`, { view, version, device });
      for (const old of deleted.all().filter((each) => each.view === view && each.version < version))
        await deleted.delete(`${view}/${old.device}`);
    }
  }

  /** @throws MeshError INVALID_ARGUMENT naming each faulty item */
  #check(view: ViewSpec): ViewSpec {
    const before = this.store.find(view.name)?.spec;
    const fields = viewProblems(view, this.#deviceOf, before);
    if (fields.length === 0) return view;
    const kept = shownDevices(before?.items ?? []);
    const hasUnknown = shownDevices(view.items).some(
      (name) => !kept.includes(name) && this.#deviceOf(name) === undefined,
    );
    throw new MeshError("INVALID_ARGUMENT", `Invalid view: ${problemText(fields)}`, {
      fields,
      ...(hasUnknown && { reason: "UNKNOWN_NAME" }),
    });
  }

  #show(view: ViewSpec, requester: Requester): View | undefined {
    const may = (verb: "get" | "update", resource: string, name: string): boolean =>
      requester.refusal({ verb, resource, name }) === undefined;
    if (may("update", "views", view.name)) return this.#withWarnings(view);
    if (may("get", "views", view.name)) return view;
    if (view.users?.includes(requester.userName) !== true) return undefined;
    const items = filterItems(view.items, (device) => may("get", "devices", device));
    return { ...view, users: [requester.userName], items };
  }

  /** An unknown user is no error, because a home file may be applied before the family has accounts. */
  #withWarnings(view: ViewSpec): View {
    const known = new Set([...this.#context.trust.view.users.values()].map(({ name }) => name));
    const warnings = [
      ...viewProblems(view, this.#deviceOf).map(({ message }) => message),
      ...(view.users ?? [])
        .filter((name) => !known.has(name))
        .map((name) => `there is no user named ${name}`),
    ];
    return warnings.length === 0 ? view : { ...view, warnings };
  }

  #withoutMissing(view: ViewSpec): ViewSpec {
    const exists = (device: string, channel?: string) =>
      missingText(this.#deviceOf, device, channel) === undefined;
    return { ...view, items: filterItems(view.items, exists) };
  }

  #withoutDeleted({ id, spec, version }: Stored<ViewSpec>): ViewSpec {
    const deleted = this.#context.documents.mesh.collection(deletedDevicesCollection);
    return {
      ...spec,
      items: filterItems(spec.items, (device) => deleted.get(`${id}/${device}`)?.version !== version),
    };
  }
}
