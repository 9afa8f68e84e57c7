import { isDeepStrictEqual } from "node:util";
import { nameOf } from "@pi-controller/device-model";
import { type CallContext, endDryRun, requireRevision } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { CatalogEntry } from "../catalog.ts";
import type { SettingsEdit } from "../changes/editor.ts";
import type * as contract from "../contract/index.ts";
import { demandEffects } from "../demand-effects.ts";
import { setsCount, withStoredUnits } from "../local/edit.ts";
import { createAtOwner, type OwnedDevice, updateAtOwner } from "../owner-procedures.ts";
import { updatedSettings } from "../settings-update.ts";
import { prepareCommand } from "./command-signing.ts";
import type { EditComponents } from "./components.ts";
import type { Wanted } from "./pending.ts";
import { checkRemoval, removeDevice, requireNodeUp, undoCreation } from "./removal.ts";
import { renameDevice } from "./rename.ts";
import { revisionOf } from "./views.ts";

type InputOf<
  Name extends "cancelDeviceChange" | "createDevice" | "deleteDevice" | "renameDevice" | "updateDevice",
> = z.infer<(typeof contract)[Name]["input"]>;

/** Adds, changes and deletes the devices of any node. Only the node that the user is connected to can sign for them. */
export class DeviceEdits {
  readonly #components: EditComponents;

  constructor(components: EditComponents) {
    this.#components = components;
  }

  async create(
    { allowPending, secrets, ...device }: InputOf<"createDevice">,
    call: CallContext,
  ): Promise<contract.Device> {
    const { calls, catalog, lookup, names } = this.#components;
    const { name, node, ...settings } = device;
    const namesake = catalog.nodeDevices().get(name)?.node;
    call.tell?.({ target: names.nameOf(name) });
    const after = { name, node, settings };
    demandEffects(this.#components, call.requester, { after });
    const startCommand = await prepareCommand(this.#components, { request: device, secrets, after }, call);
    await this.#endDryRun({ ...after, allowPending }, call);
    let created: OwnedDevice;
    try {
      created = await calls.call(createAtOwner, device, call);
    } catch (refusal) {
      return this.#saveAsPending({ ...after, allowPending }, refusal, call, startCommand);
    }
    await startCommand().catch(async (error: unknown) => {
      await undoCreation(this.#components, { node, record: created.record }, error, call);
      throw error;
    });
    const shown = await lookup.viewOnceVisible(node, created);
    await this.#dropFailedChanges(after, undefined, call);
    if (namesake === undefined) return shown;
    const { takenNameWarnings } = await import("./node-names.ts");
    const warnings = takenNameWarnings(this.#components, name, namesake);
    return { ...shown, ...(warnings.length > 0 && { warnings }) };
  }

  async prepareNodeRename(node: NodeId, call: CallContext): Promise<() => Promise<void>> {
    const { prepareNodeRename } = await import("./node-names.ts");
    return prepareNodeRename(this.#components, node, call);
  }

  async update(request: InputOf<"updateDevice">, call: CallContext): Promise<contract.Device> {
    const device = await this.#update(request, call);
    call.tell?.({ revision: revisionOf(device), isPending: isPending(device) });
    return device;
  }

  rename(request: InputOf<"renameDevice">, call: CallContext): Promise<contract.Device> {
    return renameDevice(this.#components, request, call);
  }

  async delete({ force, name, node }: InputOf<"deleteDevice">, call: CallContext): Promise<void> {
    const { catalog, endGrants, logger, lookup } = this.#components;
    const entry = this.#stranded(name, node) ?? lookup.resolve(name, node);
    requireRevision(
      revisionOf({ ...entry.record, node: entry.node }),
      `The device ${nameOf(entry.info)}`,
      call,
    );
    const before = lookup.placed(entry);
    checkRemoval(entry);
    demandEffects(this.#components, call.requester, { before });
    const endsGrants = (catalog.all().get(name)?.length ?? 0) <= 1;
    const removeCommand = await prepareCommand(this.#components, { request: { name }, before }, call);
    if (call.isDryRun === true && force !== true) requireNodeUp(this.#components, entry);
    endDryRun(call);
    await removeDevice(this.#components, entry, { isForced: force === true, endsGrants }, call);
    // The grants have already ended, unless the device's node has not heard of a new grant yet.
    if (endsGrants)
      await endGrants?.(name).catch((error: unknown) =>
        logger.error({ device: name, error }, "Could not end the grants of a deleted device"),
      );
    await removeCommand();
    await this.#dropFailedChanges(before, undefined, call);
  }

  async cancel(request: InputOf<"cancelDeviceChange">, call: CallContext): Promise<{ warnings: string[] }> {
    const { cancelChange } = await import("./cancel.ts");
    return { warnings: await cancelChange(this.#components, request, call) };
  }

  async #update(
    { allowPending, secrets, ...update }: InputOf<"updateDevice">,
    call: CallContext,
  ): Promise<contract.Device> {
    const { catalog, lookup } = this.#components;
    const { name } = update;
    const named = catalog
      .all()
      .get(name)
      ?.find(({ node }) => node === update.node);
    const current = named ?? this.#stranded(name) ?? lookup.resolve(name);
    requireRevision(
      revisionOf({ ...current.record, node: current.node }),
      `The device ${nameOf(current.info)}`,
      call,
    );
    const { node = current.node } = update;
    const settings = updatedSettings(current.record.settings, update);
    const before = lookup.placed(current);
    const after = { name, node, settings: withStoredUnits(before.settings, settings, update) };
    demandEffects(this.#components, call.requester, { before, after, setsCount: setsCount(update) });
    const change = { request: update, secrets, before, after: { node, settings } };
    const updateCommand = await prepareCommand(this.#components, change, call);
    const place = node === current.node ? { current } : { movedFrom: current.node };
    await this.#endDryRun({ ...after, allowPending, ...place }, call);
    if (node !== current.node) {
      const { moveDevice } = await import("./move.ts");
      const destination = {
        node,
        settings,
        allowPending,
        keepsTotal: !setsCount(update),
        afterMoving: updateCommand,
      };
      return moveDevice(this.#components, current, destination, call);
    }
    const saved = await this.#updateInPlace({ ...after, allowPending, current }, update, updateCommand, call);
    // A request that names the device's node and changes nothing may be a repeated move.
    if (named === undefined || !isDeepStrictEqual(before.settings, after.settings)) return saved;
    const { finishMove } = await import("./move.ts");
    return finishMove(this.#components, current, secrets, call);
  }

  async #endDryRun(wanted: Wanted, call: CallContext): Promise<void> {
    if (call.isDryRun === true)
      await (await import("./pending.ts")).checkSave(this.#components, wanted, call);
    endDryRun(call);
  }

  #stranded(name: string, node?: NodeId): CatalogEntry | undefined {
    const { catalog, changes } = this.#components;
    if (catalog.find(name) !== undefined) return undefined;
    return changes
      .stranded()
      .find((each) => each.record.name === name && (node === undefined || each.node === node));
  }

  async #updateInPlace(
    wanted: Wanted & { readonly current: CatalogEntry },
    update: contract.DeviceUpdate,
    updateCommand: () => Promise<unknown>,
    call: CallContext,
  ): Promise<contract.Device> {
    const { calls, lookup } = this.#components;
    const { node, record } = wanted.current;
    let updated: OwnedDevice;
    try {
      updated = await calls.call(updateAtOwner, { ...update, node }, call);
    } catch (refusal) {
      // Setting a counter to its start count again is a command, and commands never wait.
      if (setsCount(update) && update.startCount === record.settings.startCount) throw refusal;
      return this.#saveAsPending(wanted, refusal, call, updateCommand);
    }
    await updateCommand();
    const shown = await lookup.viewOnceVisible(node, updated);
    await this.#dropFailedChanges(wanted, { before: record.settings, after: shown.settings }, call);
    return shown;
  }

  async #saveAsPending(
    wanted: Wanted,
    refusal: unknown,
    call: CallContext,
    afterSaving: () => Promise<unknown>,
  ): Promise<contract.Device> {
    const { lookup } = this.#components;
    const { saveAsPending } = await import("./pending.ts");
    const device = await saveAsPending(this.#components, wanted, refusal, call);
    await afterSaving();
    call.tell?.({ isPending: true });
    return lookup.viewOf(device, await lookup.stateOf(device));
  }

  /** An edit that the device's node has taken replaces the changes that it has refused. */
  async #dropFailedChanges(
    place: { readonly name: string; readonly node: NodeId },
    edit: SettingsEdit | undefined,
    call: CallContext,
  ): Promise<void> {
    const { changeEditor, logger } = this.#components;
    await changeEditor
      .dropFailed(place, edit, call)
      .catch((error: unknown) =>
        logger.warn({ device: place.name, error }, "Could not drop a failed change"),
      );
  }
}

function isPending({ pending }: contract.Device): boolean {
  return pending?.state === "pending";
}
