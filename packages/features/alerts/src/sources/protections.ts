import { activeBlocks, type DeviceInfo, type DeviceState } from "@pi-controller/device-model";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { AlertsContext, AlertsPorts } from "../ports.ts";
import type { Condition } from "./conditions.ts";
import { Debouncer } from "./debouncer.ts";
import type { LastingAlarms } from "./lasting-alarms.ts";

/** Just over the five minutes after which a rule with an alarm reports this itself. */
const UNKNOWN_FOR_MS = 5 * 60_000 + 15_000;
/** Without thermostats, which only show the protection of their outputs. */
const PROTECTED_KINDS: readonly DeviceInfo["kind"][] = ["switch", "dimmer", "servo", "cover"];

export interface ProtectionsComponents
  extends Pick<AlertsContext, "clock" | "nodes" | "now">,
    Pick<AlertsPorts, "devices"> {
  readonly lasting: Pick<LastingAlarms, "isReportedUnchecked">;
}

/** The trips of this node's devices, and the blocks that apply only because their conditions cannot be checked. */
export class Protections {
  readonly #components: ProtectionsComponents;
  readonly #unknownAges: Debouncer;

  constructor(components: ProtectionsComponents) {
    this.#components = components;
    this.#unknownAges = new Debouncer(components.clock);
  }

  /** Calls back when a device trips or is reset. Polling would miss a reset that a new trip follows at once. */
  observeTrips(listener: () => void): Unsubscribe {
    const { devices } = this.#components;
    const tripped = new Set(
      this.#own()
        .filter(({ state }) => state.protection?.trip)
        .map(({ info }) => info.name),
    );
    return devices.watchLocal((name, { protection }) => {
      if (tripped.has(name) === (protection?.trip !== undefined)) return;
      if (!tripped.delete(name)) tripped.add(name);
      listener();
    });
  }

  conditions(): Condition[] {
    const own = this.#own();
    const ages = this.#unknownAges.observe(
      own.filter(({ state }) => hasUnknownBlock(state)).map(({ info }) => info.name),
    );
    return own.flatMap(({ info, state }) => [
      this.#trip(info, state),
      this.#unknownBlock(info, state, ages.get(info.name)),
    ]);
  }

  #own(): { info: DeviceInfo; state: DeviceState }[] {
    const { devices, nodes } = this.#components;
    return devices
      .list()
      .filter(({ kind, node }) => node === nodes.self && PROTECTED_KINDS.includes(kind))
      .map((info) => ({ info, state: devices.stateOf(info.name) }));
  }

  #trip({ displayName, kind, name, node }: DeviceInfo, state: DeviceState): Condition {
    const { nodes, now } = this.#components;
    const trip = state.protection?.trip;
    const effect = kind === "cover" ? "It is held in place" : "It stays off";
    return {
      key: `trip ${name}`,
      topic: "stops",
      severity: "critical",
      isBad: trip !== undefined || (isKnown(state) ? false : undefined),
      title: `${displayName} on ${nodes.nameOf(node)} has tripped`,
      text: `It was ${trip?.text}. ${effect} until you reset it on its page, or with: pictl devices reset ${name}`,
      page: `devices/${name}`,
      recoveryTitle: `${displayName} is no longer tripped`,
      confirmedMs: trip === undefined ? now() : Date.parse(trip.since),
    };
  }

  #unknownBlock({ displayName, kind, name, node }: DeviceInfo, state: DeviceState, ageMs = 0): Condition {
    const { lasting, nodes, now } = this.#components;
    const untold = activeBlocks(state.protection).filter(
      ({ isUnknown, rule }) => isUnknown && !lasting.isReportedUnchecked(rule),
    );
    // A trip has had its own alert.
    const isDue = ageMs >= UNKNOWN_FOR_MS && untold.length > 0 && state.protection?.trip === undefined;
    const effect = kind === "cover" ? "held in place" : "kept off";
    return {
      key: `unknown block ${name}`,
      topic: "rules",
      severity: "warning",
      isBad: isDue || (isKnown(state) && !hasUnknownBlock(state) ? false : undefined),
      title: `${displayName} on ${nodes.nameOf(node)} is ${effect} by a rule that cannot be checked`,
      text: untold.map(({ text }) => `It is ${text}.`).join("\n"),
      page: `devices/${name}`,
      recoveryTitle: `${displayName} is no longer ${effect} by a rule that cannot be checked`,
      ...(isDue && { confirmedMs: now() }),
    };
  }
}

function hasUnknownBlock({ protection }: DeviceState): boolean {
  return protection?.blocks.some(({ isUnknown }) => isUnknown) === true;
}

/** A device that is starting, or could not start, may not show its protection. */
function isKnown({ protection, status }: DeviceState): boolean {
  return status !== "unknown" && (status !== "failed" || protection !== undefined);
}
