import { type DeviceInfo, type DeviceState, nameOf } from "@pi-controller/device-model";
import type { Batch, CallContext, Poll } from "@pi-controller/procedures";
import type { Service } from "@pi-controller/runtime";
import type * as z from "zod";
import type { Namesakes } from "../catalog.ts";
import { ChangeEditor } from "../changes/editor.ts";
import type * as contract from "../contract/index.ts";
import { liftAtOwner, reportAtOwner, resetAtOwner, setAtOwner } from "../owner-procedures.ts";
import { deviceNotFound, deviceTakesNoReports, UNKNOWN } from "../states.ts";
import type { EditComponents } from "./components.ts";
import { DeviceFeed } from "./device-feed.ts";
import { DeviceEdits } from "./edits.ts";
import { Lookup, type LookupComponents } from "./lookup.ts";
import {
  nodeViewOf,
  revisionOf,
  ruleLinksOf,
  viewOf,
  visibleDevices,
  visibleNodes,
  withAlarms,
} from "./views.ts";

export type DevicesApiComponents = LookupComponents & Omit<EditComponents, "changeEditor" | "lookup">;

/** The public procedures, on the node that the user is connected to. They find a device's node, which then decides. */
export class DevicesApi implements Service {
  readonly name = "devices API";
  readonly edits: DeviceEdits;
  readonly #components: DevicesApiComponents;
  readonly #feed: DeviceFeed;
  readonly lookup: Lookup;

  constructor(components: DevicesApiComponents) {
    this.#components = components;
    this.#feed = new DeviceFeed(components);
    this.lookup = new Lookup(components);
    this.edits = new DeviceEdits({
      ...components,
      changeEditor: new ChangeEditor(components),
      lookup: this.lookup,
    });
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.#feed.stop();
  }

  async list(
    filter: contract.DeviceFilter,
    { requester }: CallContext,
  ): Promise<z.infer<typeof contract.listDevices.output>> {
    const { catalog, changes } = this.#components;
    const visible = visibleDevices(catalog, filter, { requester, verb: "list" });
    const links = ruleLinksOf(this.#components.ruleUses());
    const devices = await this.#withStates(visible);
    const nodes = await this.#nodesWithStates(visibleNodes(catalog, filter, { requester, verb: "list" }));
    const unlisted = changes
      .unlisted(filter.node)
      .filter(
        ({ name }) =>
          filter.room === undefined &&
          (filter.name ?? name) === name &&
          requester.refusal({ verb: "list", resource: "devices", name }) === undefined,
      );
    return {
      items: [...devices.map((device) => ({ ...device, ...links.get(device.name) })), ...nodes],
      ...(unlisted.length > 0 && { unlisted }),
    };
  }

  async get(
    { name, node }: z.infer<typeof contract.getDevice.input>,
    call: CallContext,
  ): Promise<contract.Device> {
    const namesakes = this.#components.catalog.all().get(name) ?? [];
    const found = namesakes.find((each) => node === undefined || each.node === node);
    const others = namesakes.filter((each) => each !== found);
    const ofNode = this.#components.catalog.nodeDevices().get(name);
    const [device] =
      ofNode !== undefined && (node ?? ofNode.node) === ofNode.node
        ? await this.#nodesWithStates([ofNode])
        : await this.#withStates(found === undefined ? [] : [[found, ...others]]);
    if (device === undefined) throw deviceNotFound(name);
    call.tell?.({ revision: revisionOf(device) });
    return device;
  }

  watch(query: contract.DeviceFilter & Poll, call: CallContext): Promise<Batch<contract.DeviceChange>> {
    return this.#feed.poll(query, call);
  }

  set(command: z.infer<typeof contract.setDevice.input>, call: CallContext): Promise<DeviceState> {
    const { node } = this.lookup.resolve(command.name, command.node);
    return this.#components.calls.call(setAtOwner, { ...command, node }, call);
  }

  reset(request: z.infer<typeof contract.resetDevice.input>, call: CallContext): Promise<DeviceState> {
    const { node } = this.lookup.resolve(request.name, request.node);
    return this.#components.calls.call(resetAtOwner, { ...request, node }, call);
  }

  lift(request: z.infer<typeof contract.liftBlocks.input>, call: CallContext): Promise<DeviceState> {
    const { node } = this.lookup.resolve(request.name, request.node);
    return this.#components.calls.call(liftAtOwner, { ...request, node }, call);
  }

  report(report: z.infer<typeof contract.reportValues.input>, call: CallContext): Promise<DeviceState> {
    const { info, node, record } = this.lookup.resolve(report.name, report.node);
    if (record.settings.source !== "api") throw deviceTakesNoReports(nameOf(info));
    return this.#components.calls.call(reportAtOwner, { ...report, node }, call);
  }

  async #nodesWithStates(nodes: readonly DeviceInfo[]): Promise<contract.Device[]> {
    const { alarms, directory } = this.#components;
    if (nodes.length === 0) return [];
    await directory.loadNodeStates();
    const raised = alarms.byDevice();
    return nodes.map((info) =>
      withAlarms(nodeViewOf(info, directory.stateOf(info.name), this.#components), raised),
    );
  }

  /** Asks each node once, and all of them at the same time. */
  async #withStates(devices: readonly Namesakes[]): Promise<contract.Device[]> {
    const nodes = [...new Set(devices.map(([{ node }]) => node))];
    const readers = new Map(
      await Promise.all(nodes.map(async (node) => [node, await this.lookup.statesOf(node)] as const)),
    );
    const alarms = this.#components.alarms.byDevice();
    return devices.map((each) =>
      withAlarms(viewOf(each, readers.get(each[0].node)?.(each[0]) ?? UNKNOWN, this.#components), alarms),
    );
  }
}
