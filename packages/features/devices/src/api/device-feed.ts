import { createHash } from "node:crypto";
import type { DeviceInfo, MeshAlarms } from "@pi-controller/device-model";
import { type Batch, type CallContext, type Poll, pollState } from "@pi-controller/procedures";
import { Emitter, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import type { DeviceCatalog, Namesakes } from "../catalog.ts";
import type { DeviceChange, DeviceFilter } from "../contract/index.ts";
import type { MeshDirectory } from "../directory.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";
import {
  nodeViewOf,
  type RuleLinks,
  ruleLinksOf,
  viewOf,
  visibleDevices,
  visibleNodes,
  withAlarms,
} from "./views.ts";

export interface DeviceFeedComponents
  extends Pick<DevicesContext, "boardOf" | "clock" | "logger" | "membership" | "newId">,
    Pick<DevicesPorts, "ruleUses"> {
  readonly alarms: MeshAlarms;
  readonly catalog: DeviceCatalog;
  readonly directory: MeshDirectory;
}

/** How long the states are still followed after a poll has begun. Clients poll at least every few seconds. */
const LINGER_MS = 15_000;
/** Reading all rules for each change of a state would delay it. */
const REREAD_RULES_MS = 3_000;

/** Answers the polls of `devices.watch`. A cursor says which list and which changes a client has, so nothing is kept per client. */
export class DeviceFeed {
  readonly #components: DeviceFeedComponents;
  readonly #changed: Emitter<void>;
  readonly #subscriptions = new Subscriptions();
  readonly #idle: SingleTimer;
  /** The number of each device's latest change. */
  readonly #versions = new Map<string, number>();
  #latest = 0;
  #rules: { readonly links: RuleLinks; readonly readAtMs: number } | undefined;
  /** Set while the states are followed. */
  #session: string | undefined;
  #followsNodes = false;

  constructor(components: DeviceFeedComponents) {
    this.#components = components;
    this.#changed = new Emitter((error) => components.logger.error({ error }, "Failed to notify a watcher"));
    this.#idle = new SingleTimer(components.clock, () => this.stop());
  }

  async poll(query: DeviceFilter & Poll, { requester, signal }: CallContext): Promise<Batch<DeviceChange>> {
    const { alarms, catalog, clock, directory } = this.#components;
    // A client that resumes may have been away for so long that the states were no longer followed.
    const isNew = query.cursor === undefined || this.#session === undefined;
    if (query.includeNodes === true) await directory.loadNodeStates();
    this.#follow(query);
    if (isNew || clock.monotonic() - (this.#rules?.readAtMs ?? 0) > REREAD_RULES_MS) this.#rules = undefined;
    // Otherwise a page would first show the devices of other nodes as unknown.
    if (isNew) await directory.settled();
    const viewer = { requester, verb: "watch" } as const;
    const read = async (cursor: string | undefined) =>
      this.#read(visibleDevices(catalog, query, viewer), visibleNodes(catalog, query, viewer), cursor);
    const observe = (listener: () => void) => {
      const subscriptions = new Subscriptions();
      subscriptions.add(this.#changed.on(listener), alarms.observe(listener));
      return () => subscriptions.end();
    };
    return pollState({ read, observe }, query, { clock, signal });
  }

  stop(): void {
    this.#idle.cancel();
    this.#subscriptions.end();
    this.#versions.clear();
    this.#rules = undefined;
    this.#session = undefined;
    this.#followsNodes = false;
  }

  #follow({ includeNodes = false }: DeviceFilter): void {
    const { catalog, directory, newId } = this.#components;
    this.#idle.set(LINGER_MS);
    const noteChange = (name: string): void => {
      if (directory.get(name) === undefined) this.#versions.delete(name);
      else this.#versions.set(name, ++this.#latest);
      this.#changed.emit();
    };
    if (includeNodes && !this.#followsNodes) this.#subscriptions.add(directory.watch("nodes", noteChange));
    this.#followsNodes ||= includeNodes;
    if (this.#session !== undefined) return;
    this.#session = newId();
    this.#subscriptions.add(
      directory.watch("all", noteChange),
      catalog.observe(() => this.#changed.emit()),
    );
  }

  #read(
    devices: readonly Namesakes[],
    nodes: readonly DeviceInfo[],
    cursor = "",
  ): { cursor: string; change: DeviceChange } {
    const { clock, directory, ruleUses } = this.#components;
    this.#rules ??= { links: ruleLinksOf(ruleUses()), readAtMs: clock.monotonic() };
    const { links } = this.#rules;
    const names = [...devices.map(([{ info }]) => info), ...nodes].map(({ name }) => name);
    const versionOf = (name: string) => this.#versions.get(name) ?? 0;
    const alarms = this.#components.alarms.byDevice();
    const list = this.#fingerprintOf(devices, [
      ...names.map((name) => [alarms.get(name), links.get(name)]),
      ...nodes.map(({ name, node }) => [name, node]),
    ]);
    const next = `${list}.${names.reduce((latest, name) => Math.max(latest, versionOf(name)), 0)}`;
    const [seenList, seenVersion] = cursor.split(".");
    if (seenList !== list) {
      const views = devices.map((each) =>
        viewOf(each, directory.stateOf(each[0].info.name), this.#components),
      );
      const ofNodes = nodes.map((info) => nodeViewOf(info, directory.stateOf(info.name), this.#components));
      const linked = [...views, ...ofNodes].map((view) => ({
        ...withAlarms(view, alarms),
        ...links.get(view.name),
      }));
      return { cursor: next, change: { devices: linked, states: {} } };
    }
    const changed = names.filter((name) => versionOf(name) > Number(seenVersion));
    const states = Object.fromEntries(changed.map((name) => [name, directory.stateOf(name)]));
    return { cursor: next, change: { states } };
  }

  #fingerprintOf(devices: readonly Namesakes[], otherFacts: unknown): string {
    const { boardOf, membership } = this.#components;
    const parts = devices
      .flat()
      .map(({ info, node, pending, record }) => [
        info.renamedTo,
        record.id,
        record.revision,
        pending && [pending, record.settings],
        membership.nameOf(node),
        boardOf(node)?.simulated,
      ]);
    return createHash("sha256")
      .update(JSON.stringify([this.#session, parts, otherFacts]))
      .digest("base64url");
  }
}
