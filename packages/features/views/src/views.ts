import type { Renaming } from "@pi-controller/device-model";
import { type CallContext, demand, type Requester } from "@pi-controller/procedures";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError, problemText } from "@pi-controller/schema";
import { missingText, rightsToSave, viewProblems } from "./checks.ts";
import {
  deleteView,
  MAX_VIEWS,
  setView,
  storedViewSchema,
  type View,
  type ViewSpec,
} from "./contract/index.ts";
import { filterItems, renameInItems, shownDevices } from "./items.ts";
import type { ViewsComponents } from "./ports.ts";
import { deletedDevicesCollection, viewsCollection } from "./records.ts";
import { type Entry, SignedStore } from "./signed-store.ts";

/** The mesh's views, without the devices that have been deleted since they were saved. */
export class Views {
  readonly store: SignedStore<ViewSpec>;
  readonly #components: ViewsComponents;

  constructor(components: ViewsComponents) {
    this.#components = components;
    this.store = new SignedStore<ViewSpec>(components, {
      kind: "view",
      collection: viewsCollection,
      file: "views",
      schema: storedViewSchema,
      limit: MAX_VIEWS,
      rightsToSave,
      rightToDelete: (name) => ({ verb: "delete", resource: "views", name }),
      describe: ({ name }) => `View ${name}`,
      contentOf: (view) => view,
      conflictNote: "Until you decide, a wall tablet gets only the devices that both versions give it.",
      restorerOf: (view) => (call) => components.calls.call(setView, this.#withoutMissing(view), call),
      remove: (name, call) => components.calls.call(deleteView, { name }, call),
    });
  }

  all(): ViewSpec[] {
    return this.store.all().map((entry) => this.#specOf(entry));
  }

  find(name: string): ViewSpec | undefined {
    const entry = this.store.find(name);
    return entry && this.#specOf(entry);
  }

  list(requester: Requester): View[] {
    const mayGet = (resource: string, name: string): boolean =>
      requester.refusal({ verb: "get", resource, name }) === undefined;
    return this.all().flatMap((view) => {
      if (mayGet("views", view.name)) return [this.#withWarnings(view, requester)];
      if (view.users?.includes(requester.userName) !== true) return [];
      const items = filterItems(view.items, (device) => mayGet("devices", device));
      return [{ ...view, users: [requester.userName], items }];
    });
  }

  /** @throws MeshError NOT_FOUND */
  get(name: string, call: CallContext): View {
    return this.#answer(this.#specOf(this.store.require(name)), call);
  }

  /** @throws MeshError INVALID_ARGUMENT naming each faulty item; as `SignedStore.write` */
  async set(spec: ViewSpec, call: CallContext): Promise<View> {
    for (const right of rightsToSave(spec)) demand(call.requester, right);
    await this.store.write(spec.name, spec, call, () => {
      const { deviceOf } = this.#components;
      const before = this.find(spec.name);
      const fields = viewProblems(spec, deviceOf, before);
      if (fields.length === 0) return;
      const kept = shownDevices(before?.items ?? []);
      const hasUnknown = shownDevices(spec.items).some(
        (name) => !kept.includes(name) && deviceOf(name) === undefined,
      );
      throw new MeshError("INVALID_ARGUMENT", `Invalid view: ${problemText(fields)}`, {
        fields,
        ...(hasUnknown && { reason: "UNKNOWN_NAME" }),
      });
    });
    return this.#answer(spec, call);
  }

  showsDevice(name: string): boolean {
    return this.all().some(({ items }) => shownDevices(items).includes(name));
  }

  /** Saves, as the caller, each view that shows the device. @returns a warning for each that could not be saved */
  async renameDevice(renaming: Renaming, call: CallContext): Promise<string[]> {
    const warnings: string[] = [];
    for (const view of this.all().filter(({ items }) => shownDevices(items).includes(renaming.from))) {
      const renamed = { ...view, items: renameInItems(view.items, renaming) };
      await this.#components.calls
        .call(setView, renamed, call)
        .catch((error: unknown) =>
          warnings.push(`Add the device to the view ${view.name} again: ${errorMessage(error)}`),
        );
    }
    return warnings;
  }

  /** Takes a deleted device out of all views, so that no wall tablet inherits a later device of that name. */
  async forgetDevice(device: string): Promise<void> {
    const deleted = this.#components.documents.mesh.collection(deletedDevicesCollection);
    const affected = this.store.all().filter(({ value }) => shownDevices(value.items).includes(device));
    for (const { name: view, version } of affected) {
      await deleted.put(`${view}/${device}`, { view, version, device });
      for (const old of deleted.all().filter((each) => each.view === view && each.version < version))
        await deleted.delete(`${view}/${old.device}`);
    }
  }

  #answer(view: ViewSpec, call: CallContext): View {
    call.tell?.({ revision: this.store.records.revisionOf(view.name) });
    return this.#withWarnings(view, call.requester);
  }

  #withoutMissing(view: ViewSpec): ViewSpec {
    const exists = (device: string, channel?: string): boolean =>
      missingText(this.#components.deviceOf, device, channel) === undefined;
    return { ...view, items: filterItems(view.items, exists) };
  }

  #specOf({ name, value, version }: Entry<ViewSpec>): ViewSpec {
    const deleted = this.#components.documents.mesh.collection(deletedDevicesCollection);
    const items = filterItems(value.items, (device) => deleted.get(`${name}/${device}`)?.version !== version);
    return { ...value, items };
  }

  /** An unknown user is no error, because a home file may be applied before the family has accounts. */
  #withWarnings(view: ViewSpec, requester: Requester): View {
    const { deviceOf, trust } = this.#components;
    if (requester.refusal({ verb: "update", resource: "views", name: view.name }) !== undefined) return view;
    const known = new Set([...trust.view.users.values()].map(({ name }) => name));
    const warnings = [
      ...viewProblems(view, deviceOf).map(({ message }) => message),
      ...(view.users ?? [])
        .filter((name) => !known.has(name))
        .map((name) => `there is no user named ${name}`),
    ];
    return warnings.length === 0 ? view : { ...view, warnings };
  }
}
