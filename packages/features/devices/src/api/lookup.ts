import { type DeviceState, nameOf } from "@pi-controller/device-model";
import { isGone } from "@pi-controller/procedures";
import { sleepUntilWoken } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { CatalogEntry } from "../catalog.ts";
import type { Device } from "../contract/index.ts";
import { shownInfoOf } from "../device-info.ts";
import type { PlacedDevice } from "../effects.ts";
import type { OwnedDevice } from "../owner-procedures.ts";
import type { DevicesContext } from "../ports.ts";
import { type LastKnownComponents, rememberStates, withLastKnown } from "../remote/last-known.ts";
import { requestStates, unreachableState } from "../remote/protocol.ts";
import { deviceNotFound, UNKNOWN } from "../states.ts";
import type { DeviceFeedComponents } from "./device-feed.ts";
import { viewOf, withAlarms } from "./views.ts";

export type LookupComponents = DevicesContext & DeviceFeedComponents & LastKnownComponents;

/** How long a change waits to appear in this node's copy of the owner's document, so that the next request sees it. */
const VISIBLE_WITHIN_MS = 2_000;

/** Finds devices and their states, for the node that the user is connected to. */
export class Lookup {
  readonly #components: LookupComponents;

  constructor(components: LookupComponents) {
    this.#components = components;
  }

  /** @throws MeshError NOT_FOUND; FAILED_PRECONDITION if the name could mean devices on several nodes that are up */
  resolve(name: string, node?: NodeId): CatalogEntry {
    const { catalog, membership } = this.#components;
    const namesakes = catalog.all().get(name) ?? [];
    const candidates = namesakes.filter((each) => node === undefined || each.node === node);
    const [first] = candidates;
    if (first === undefined && catalog.nodeDevices().has(name))
      throw new MeshError("NOT_FOUND", `${name} is a node, so as a device it can only be read`);
    if (first === undefined) throw deviceNotFound(name);
    const reachable = candidates.filter((each) => !isGone(membership, each.node));
    if (reachable.length <= 1) return first;
    const nodes = reachable.map((each) => membership.nameOf(each.node)).sort();
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${nodes.join(" and ")} each have a device called ${nameOf(first.info)}. Say which node you mean, and delete one of them`,
    );
  }

  placed(entry: CatalogEntry): PlacedDevice {
    return { ...entry.record, node: entry.node, protection: this.#components.catalog.protectionOf(entry) };
  }

  /** Asks a node for the states of all its devices. Never rejects. */
  async statesOf(node: NodeId): Promise<(device: CatalogEntry) => DeviceState | undefined> {
    const { directory, logger, network } = this.#components;
    if (node === network.self) return ({ info }) => directory.stateOf(info.name);
    try {
      const states = new Map((await requestStates(this.#components, node)).states);
      rememberStates(this.#components, node, states);
      return ({ info }) => {
        const { units: _units, ...state } = states.get(info.name) ?? {};
        return "status" in state ? state : undefined;
      };
    } catch (error) {
      logger.debug({ error, node }, "Failed to fetch device states from a node");
      return (device) => withLastKnown(this.#components, device, unreachableState(this.#components, node));
    }
  }

  /** Tells a node that is out of reach from one that has refused a request. */
  async answers(node: NodeId): Promise<boolean> {
    if (node === this.#components.network.self) return true;
    return requestStates(this.#components, node).then(
      () => true,
      () => false,
    );
  }

  async stateOf(device: CatalogEntry): Promise<DeviceState> {
    return (await this.statesOf(device.node))(device) ?? UNKNOWN;
  }

  /** The view of a device that its node has just saved. */
  async viewOnceVisible(node: NodeId, { record, state }: OwnedDevice): Promise<Device> {
    await this.until(record.name, (namesakes) =>
      namesakes.some(
        (each) =>
          each.node === node && each.record.id === record.id && each.record.revision >= record.revision,
      ),
    );
    return this.viewOf({ node, record, info: shownInfoOf(record, node, this.#components.names) }, state);
  }

  viewOf(device: CatalogEntry, state: DeviceState): Device {
    return withAlarms(viewOf([device], state, this.#components), this.#components.alarms.byDevice());
  }

  /** Waits a moment for a change to arrive. */
  async until(name: string, holds: (namesakes: readonly CatalogEntry[]) => boolean): Promise<void> {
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
