import { type Actor, actorName, type DeviceState } from "@pi-controller/device-model";
import { RateLimiter, SingleTimer } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { type DeviceCatalog } from "../catalog.ts";
import { MAX_DEVICES_PER_NODE } from "../contract/index.ts";
import { describeActor, describeCover, formatValue } from "../contract/text.ts";
import type { DevicesContext } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";

/** Per device. Every node stores each event, so a blinking lamp or a loose wire must not flood the mesh. */
const OPERATED = { burst: 20, perSecond: 1 / 60, maxSenders: MAX_DEVICES_PER_NODE };
const FAILED = { burst: 5, perSecond: 1 / 600, maxSenders: MAX_DEVICES_PER_NODE };

type Components = Pick<DevicesContext, "clock" | "events" | "names" | "network"> & {
  readonly catalog?: Pick<DeviceCatalog, "find">;
};
type Emit = (events: Components["events"], node: NodeId) => void;

/** Turns changes of this node's devices into events, which have the names that the devices had at the time. */
export class DeviceEvents {
  readonly #components: Components;
  readonly #operated = new RateLimiter(OPERATED);
  readonly #failed = new RateLimiter(FAILED);
  readonly #timedOut = new RateLimiter(FAILED);
  /** The ids of the devices whose failure was announced, and whose recovery has to be. */
  readonly #failing = new Set<string>();
  readonly #pending: Emit[] = [];
  readonly #timer: SingleTimer;

  constructor(components: Components) {
    this.#components = components;
    this.#timer = new SingleTimer(components.clock, () => this.flush());
  }

  configured(what: "created" | "updated" | "deleted", { id, name }: DeviceRecord, by: string): void {
    const { events, names, network } = this.#components;
    if (what === "deleted") this.#failing.delete(id);
    this.flush();
    events.emit(`devices.device.${what}`, { node: network.self, data: { name: names.nameOf(name), by } });
  }

  renamed({ name }: DeviceRecord, from: string, by: string): void {
    const { events, network } = this.#components;
    this.flush();
    events.emit("devices.device.renamed", { node: network.self, data: { name, from, by } });
  }

  stateChanged(
    { channels: [channel], id, name: device }: DeviceRecord,
    state: DeviceState,
    before: DeviceState,
  ): void {
    const { clock, names } = this.#components;
    const name = names.nameOf(device);
    const { changedBy, problem = "", status, warning } = state;
    if (status === "failed" && !this.#failing.has(id) && this.#failed.take(id, clock.monotonic()) === 0) {
      this.#failing.add(id);
      this.emitSoon((events, node) =>
        events.emit("devices.device.failed", { node, data: { name, problem } }),
      );
    }
    if (status === "failed" && warning !== undefined && before.warning === undefined) {
      this.emitSoon((events, node) =>
        events.emit("devices.device.unreliable", { node, data: { name, problem } }),
      );
    }
    if (status === "ok" && this.#failing.delete(id)) {
      this.emitSoon((events, node) => events.emit("devices.device.recovered", { node, data: { name } }));
    }
    if (status !== "ok" || before.status === "unknown" || changedBy === undefined || channel === undefined)
      return;
    // A fade is one event, whatever levels it passes.
    const valueOf = ({ fade, values }: DeviceState) => fade?.to ?? values[channel.name];
    const textOf = (each: DeviceState) => {
      const value = valueOf(each);
      return each.thermostat?.mode === "off"
        ? "off"
        : value === undefined
          ? undefined
          : formatValue(channel, value);
    };
    const to = state.cover === undefined ? textOf(state) : describeCover(state);
    const isSame =
      state.cover === undefined
        ? valueOf(state) === valueOf(before) && to === textOf(before)
        : to === describeCover(before);
    if (to === undefined || isSame || this.#isModulating(changedBy)) return;
    if (this.#operated.take(id, clock.monotonic()) > 0) return;
    const data = { name, to, by: describeActor({ ...changedBy, name: actorName(changedBy, names) }) };
    this.emitSoon((events, node) => events.emit("devices.device.operated", { node, data }));
  }

  /** A proportional thermostat changes its output all day long, which would crowd out all other events. */
  #isModulating({ isThermostat, name = "" }: Actor): boolean {
    return (
      isThermostat === true && this.#components.catalog?.find(name)?.info.thermostat?.isProportional === true
    );
  }

  /** An output has reached its longest time on, and does not trip. */
  timedOut({ id, name, settings }: DeviceRecord): void {
    if (this.#timedOut.take(id, this.#components.clock.monotonic()) > 0) return;
    const data = { name: this.#components.names.nameOf(name), seconds: settings.maxOnSeconds ?? 0 };
    this.emitSoon((events, node) => events.emit("devices.device.timed-out", { node, data }));
  }

  /** Emits the events that are still waiting. */
  flush(): void {
    const { events, network } = this.#components;
    this.#timer.cancel();
    for (const emit of this.#pending.splice(0)) emit(events, network.self);
  }

  /** Storing and signing an event takes time, which must not delay the rules that react to the same change. */
  emitSoon(emit: Emit): void {
    this.#pending.push(emit);
    this.#timer.ensure(0);
  }
}
