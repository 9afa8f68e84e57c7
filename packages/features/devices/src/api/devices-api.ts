import type { DeviceState } from "@pi-controller/device-model";
import {
  type Batch,
  type CallContext,
  demand,
  isGone,
  lacksCapability,
  type Poll,
} from "@pi-controller/procedures";
import { type Service, sleepUntilWoken } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { CatalogEntry, Namesakes } from "../catalog.ts";
import type * as contract from "../contract/index.ts";
import { requestDeletion } from "../deletions.ts";
import { demandEffects } from "../demand-effects.ts";
import { infoOf } from "../device-info.ts";
import type { PlacedDevice } from "../effects.ts";
import { tripsAtLimit } from "../kinds/trips.ts";
import { setsCount, withStoredUnits } from "../local/edit.ts";
import {
  createAtOwner,
  deleteAtOwner,
  liftAtOwner,
  type OwnedDevice,
  reportAtOwner,
  resetAtOwner,
  setAtOwner,
  updateAtOwner,
} from "../owner-procedures.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";
import { requestStates, unreachableState } from "../remote/protocol.ts";
import { updatedSettings, withExplicitRemovals } from "../settings-update.ts";
import {
  deviceIsDefinedByRule,
  deviceNotFound,
  deviceTakesNoReports,
  UNIT_PROBLEM_PREFIX,
  UNKNOWN,
} from "../states.ts";
import { prepareCommand } from "./command-signing.ts";
import { DeviceFeed, type DeviceFeedComponents } from "./device-feed.ts";
import { ruleLinksOf, viewOf, visibleDevices, withAlarms } from "./views.ts";

export type DevicesApiComponents = DevicesContext &
  DeviceFeedComponents &
  Pick<DevicesPorts, "commands" | "endGrants" | "ruleUses">;

/** How long a change waits to appear in this node's copy of the owner's document, so that the next request sees it. */
const VISIBLE_WITHIN_MS = 2_000;

interface Removal {
  readonly isForced: boolean;
  readonly endsGrants: boolean;
}

/** The public procedures, on the node that the user is connected to. They find a device's node, which then decides. */
export class DevicesApi implements Service {
  readonly name = "devices API";
  readonly #components: DevicesApiComponents;
  readonly #feed: DeviceFeed;

  constructor(components: DevicesApiComponents) {
    this.#components = components;
    this.#feed = new DeviceFeed(components);
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.#feed.stop();
  }

  async list(
    filter: contract.DeviceFilter,
    { isFromOlderClient, requester }: CallContext,
  ): Promise<{ items: contract.Device[] }> {
    const { catalog } = this.#components;
    const kinds = isFromOlderClient === true ? "all" : "latest";
    const visible = visibleDevices(catalog, { ...filter, kinds }, { requester, verb: "list" });
    const links = ruleLinksOf(this.#components.ruleUses());
    const devices = await this.#withStates(visible);
    return { items: devices.map((device) => ({ ...device, ...links.get(device.name) })) };
  }

  async get(name: string): Promise<contract.Device> {
    const found = this.#components.catalog.all().get(name);
    const [device] = await this.#withStates(found === undefined ? [] : [found]);
    if (device === undefined) throw deviceNotFound(name);
    return device;
  }

  watch(query: contract.DeviceFilter & Poll, call: CallContext): Promise<Batch<contract.DeviceChange>> {
    return this.#feed.poll(query, call);
  }

  set(command: z.infer<typeof contract.setDevice.input>, call: CallContext): Promise<DeviceState> {
    const { node } = this.#resolve(command.name, command.node);
    return this.#components.calls.call(setAtOwner, { ...command, node }, call);
  }

  reset(request: z.infer<typeof contract.resetDevice.input>, call: CallContext): Promise<DeviceState> {
    const { node } = this.#resolve(request.name, request.node);
    return this.#components.calls.call(resetAtOwner, { ...request, node }, call);
  }

  lift(request: z.infer<typeof contract.liftBlocks.input>, call: CallContext): Promise<DeviceState> {
    const { node } = this.#resolve(request.name, request.node);
    return this.#components.calls.call(liftAtOwner, { ...request, node }, call);
  }

  report(report: z.infer<typeof contract.reportValues.input>, call: CallContext): Promise<DeviceState> {
    const { node, record } = this.#resolve(report.name, report.node);
    if (record.settings.source !== "api") throw deviceTakesNoReports(report.name);
    return this.#components.calls.call(reportAtOwner, { ...report, node }, call);
  }

  async create(
    { secrets, ...device }: z.infer<typeof contract.createDevice.input>,
    call: CallContext,
  ): Promise<contract.Device> {
    call.tell?.({ target: device.name });
    const after = { node: device.node, settings: device };
    demandEffects(this.#components, call.requester, { after: { ...after, name: device.name } });
    const startCommand = await prepareCommand(this.#components, { request: device, secrets, after }, call);
    const created = await this.#components.calls.call(createAtOwner, device, call);
    await startCommand().catch(async (error: unknown) => {
      await this.#takeBack(device.node, created, error, call);
      throw error;
    });
    return this.#shown(device.node, created);
  }

  async update(
    { secrets, ...request }: z.infer<typeof contract.updateDevice.input>,
    call: CallContext,
  ): Promise<contract.Device> {
    const { calls, catalog } = this.#components;
    const { name } = request;
    const named = catalog
      .all()
      .get(name)
      ?.find(({ node }) => node === request.node);
    const current = named ?? this.#resolve(name, undefined);
    const update =
      call.isFromOlderClient === true ? request : withExplicitRemovals(current.record.settings, request);
    const { node = current.node } = update;
    const settings = updatedSettings(current.record.settings, update);
    const before = this.#placed(current);
    const after = { name, node, settings: withStoredUnits(before.settings, settings, update) };
    demandEffects(this.#components, call.requester, { before, after, setsCount: setsCount(update) });
    const change = { request: update, secrets, before, after: { node, settings } };
    const updateCommand = await prepareCommand(this.#components, change, call);
    if (node === current.node) {
      const updated = await calls.call(updateAtOwner, { ...update, node }, call);
      await updateCommand();
      return this.#shown(node, updated);
    }
    const moved = await this.#move(current, change.after, call);
    await updateCommand();
    return this.#shown(node, moved);
  }

  async delete(
    { force, name, node }: z.infer<typeof contract.deleteDevice.input>,
    call: CallContext,
  ): Promise<void> {
    const entry = this.#resolve(name, node);
    const { catalog, endGrants, logger } = this.#components;
    const before = this.#placed(entry);
    checkRemoval(entry);
    demandEffects(this.#components, call.requester, { before });
    const endsGrants = catalog.all().get(name)?.length === 1;
    const removeCommand = await prepareCommand(this.#components, { request: { name }, before }, call);
    await this.#remove(entry, { isForced: force === true, endsGrants }, call);
    // They have ended already, unless the device's node runs a release before 0.3.0 or has not heard of a new grant yet.
    if (endsGrants)
      await endGrants?.(name).catch((error: unknown) =>
        logger.error({ device: name, error }, "Could not end the grants of a deleted device"),
      );
    await removeCommand();
  }

  #placed(entry: CatalogEntry): PlacedDevice {
    return { ...entry.record, node: entry.node, protection: this.#components.catalog.protectionOf(entry) };
  }

  async #move(
    current: CatalogEntry,
    { node, settings }: { readonly node: NodeId; readonly settings: contract.DeviceSettings },
    call: CallContext,
  ): Promise<OwnedDevice> {
    const { calls, catalog } = this.#components;
    const { name, tripsByDefault } = current.record;
    // Checked first, so that a move never ends halfway for lack of a right.
    demand(call.requester, { verb: "delete", resource: "devices", name });
    checkRemoval(current);
    const state = (await this.#statesOf(current.node))(name) ?? UNKNOWN;
    checkMove(name, state);
    // The blocks of a node that is down cannot be disabled first, so its device arrives tripped.
    const protection = state.status === "unknown" ? catalog.protectionOf(current) : undefined;
    const inherited = (protection !== undefined || tripsAtLimit({ settings, tripsByDefault })) && {
      original: { tripsByDefault, protection },
    };
    const values = catalog.valuesOf(current);
    const moved = await calls.call(
      createAtOwner,
      { ...settings, name, node, movedFrom: current.node, ...inherited, ...(values && { values }) },
      call,
    );
    await this.#remove(current, { isForced: true, endsGrants: false }, call).catch(async (error: unknown) => {
      const isStillThere = (await this.#statesOf(current.node))(name) !== undefined;
      if (isStillThere) await this.#takeBack(node, moved, error, call);
      throw error;
    });
    return moved;
  }

  /** Deletes a new device if a full disk has refused the rest of its request. After other errors, that may have taken effect. */
  async #takeBack(node: NodeId, { record }: OwnedDevice, refusal: unknown, call: CallContext): Promise<void> {
    if (!(refusal instanceof MeshError) || refusal.code !== "RESOURCE_EXHAUSTED") return;
    const entry = { node, record, info: infoOf(record, node) };
    await this.#remove(entry, { isForced: false, endsGrants: false }, call).catch((error: unknown) =>
      this.#components.logger.warn({ device: record.name, error }, "Could not take back a new device"),
    );
  }

  async #remove(entry: CatalogEntry, { endsGrants, isForced }: Removal, call: CallContext): Promise<void> {
    const { calls, membership } = this.#components;
    const { node, record } = entry;
    try {
      const target = { name: record.name, node };
      const options = { endsGrants, knowsProtections: true } as const;
      // Nodes up to 0.2.0 refuse the options, and their devices must still be removable.
      const isOlder = lacksCapability(membership, node, "features-0.3");
      await calls.call(deleteAtOwner, isOlder ? target : { ...target, ...options }, call);
    } catch (error) {
      // UNIMPLEMENTED: the node went back to a version without devices.
      const codes = ["UNAVAILABLE", "UNIMPLEMENTED"];
      if (!(error instanceof MeshError) || !codes.includes(error.code)) throw error;
      if (!isForced) {
        if (!isGone(membership, node)) throw error;
        const advice = "Use force to delete it anyway: the node then removes it when it is back";
        throw new MeshError(
          "UNAVAILABLE",
          `${record.name} is on ${membership.nameOf(node)}, which is down. ${advice}`,
          { manual: "concepts/failures" },
        );
      }
      // The node checks the deletion when it is back, and by then a right for this name alone has ended.
      if (endsGrants) demand(call.requester, { verb: "delete", resource: "devices" });
      await requestDeletion(this.#components, entry, call, async () => {
        if (endsGrants) await this.#components.endGrants?.(record.name);
      });
    }
    await this.#until(record.name, (namesakes) => !namesakes.some((each) => each.record.id === record.id));
  }

  /** @throws MeshError NOT_FOUND; FAILED_PRECONDITION if the name could mean devices on several nodes that are up */
  #resolve(name: string, node: NodeId | undefined): CatalogEntry {
    const { catalog, membership } = this.#components;
    const namesakes = catalog.all().get(name) ?? [];
    const candidates = namesakes.filter((each) => node === undefined || each.node === node);
    const [first] = candidates;
    if (first === undefined) throw deviceNotFound(name);
    const reachable = candidates.filter((each) => !isGone(membership, each.node));
    if (reachable.length <= 1) return first;
    const nodes = reachable.map((each) => membership.nameOf(each.node)).sort();
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${nodes.join(" and ")} each have a device called ${name}. Say which node you mean, and delete one of them`,
    );
  }

  /** Asks each node once, and all of them at the same time. */
  async #withStates(devices: readonly Namesakes[]): Promise<contract.Device[]> {
    const nodes = [...new Set(devices.map(([{ node }]) => node))];
    const readers = new Map(
      await Promise.all(nodes.map(async (node) => [node, await this.#statesOf(node)] as const)),
    );
    const alarms = this.#components.alarms.byDevice();
    return devices.map((each) =>
      withAlarms(
        viewOf(each, readers.get(each[0].node)?.(each[0].info.name) ?? UNKNOWN, this.#components),
        alarms,
      ),
    );
  }

  async #statesOf(node: NodeId): Promise<(name: string) => DeviceState | undefined> {
    const { directory, logger, network } = this.#components;
    if (node === network.self) return (name) => directory.stateOf(name);
    try {
      const states = new Map(
        (await requestStates(this.#components, node)).states.map(([name, { units: _units, ...state }]) => [
          name,
          state,
        ]),
      );
      return (name) => states.get(name);
    } catch (error) {
      logger.debug({ error, node }, "Failed to fetch device states from a node");
      return () => unreachableState(this.#components, node);
    }
  }

  async #shown(node: NodeId, { record, state }: OwnedDevice): Promise<contract.Device> {
    await this.#until(record.name, (namesakes) =>
      namesakes.some((each) => each.record.id === record.id && each.record.revision >= record.revision),
    );
    const view = viewOf([{ node, record, info: infoOf(record, node) }], state, this.#components);
    return withAlarms(view, this.#components.alarms.byDevice());
  }

  async #until(name: string, holds: (namesakes: readonly CatalogEntry[]) => boolean): Promise<void> {
    const { catalog, clock } = this.#components;
    const isDone = () => holds(catalog.all().get(name) ?? []);
    if (isDone()) return;
    await sleepUntilWoken(clock, VISIBLE_WITHIN_MS, (wake) =>
      catalog.observe(() => {
        if (isDone()) wake();
      }),
    );
  }
}

/** The device's node checks the same, but may be down, and a move must not end halfway. */
function checkRemoval({ record }: CatalogEntry): void {
  if (record.definedByRule !== undefined) throw deviceIsDefinedByRule(record.name, record.definedByRule);
}

/** Blocks, trips and the units of a formula's inputs are kept on a device's node, so a move would leave them behind. */
function checkMove(name: string, state: DeviceState | undefined): void {
  if (state?.problem?.startsWith(UNIT_PROBLEM_PREFIX) === true)
    throw new MeshError("FAILED_PRECONDITION", `${name} cannot be moved yet. ${state.problem}`, {
      manual: "guides/formulas",
    });
  const { rules = [], trip } = state?.protection ?? {};
  if (rules.length === 0 && trip === undefined) return;
  const message =
    trip === undefined
      ? `Moving ${name} would leave it unprotected. Disable its blocks first (${rules.join(", ")}), and save those rules again afterwards`
      : `${name} has tripped. Reset it before you move it`;
  throw new MeshError("FAILED_PRECONDITION", message, { manual: "guides/protections" });
}
