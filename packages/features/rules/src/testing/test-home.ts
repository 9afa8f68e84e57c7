// Two nodes' rules, with devices in memory. test/simulation/devices runs them with real outputs.

import type {
  Actor,
  Demand,
  DeviceDirectory,
  DeviceInfo,
  DeviceKind,
  DeviceState,
} from "@pi-controller/device-model";
import type { FeatureContext, SignedRecord } from "@pi-controller/feature";
import type { StateDisk, StoredText } from "@pi-controller/feature/state";
import { MemoryDisk, memoryState, type PeerParts, TestMesh } from "@pi-controller/feature/testing";
import type { CallContext } from "@pi-controller/procedures";
import { Emitter } from "@pi-controller/runtime";
import { type Access, MeshError } from "@pi-controller/schema";
import { createRule, getRule, type Rule, type RuleInput } from "../contract/index.ts";
import { type RulesFeature, rulesFeature } from "../feature.ts";
import { manifest } from "../manifest.ts";
import type { RulesComponents, RulesPorts } from "../ports.ts";
// The feature imports these on first use, which takes real time, during which the virtual clock would run away.
import "../engine/sequence-rule.ts";
import "../explain.ts";
import "../node/local-rules.ts";
import "../problems/published-rules.ts";
import "../registry.ts";

export const HOUSE = "node-house";
export const SHED = "node-shed";
export const MINUTE = 60_000;
export const EVENT_TYPES = ["cluster.node.failed", "jobs.run.failed", "devices.device.operated"];

const CHANNELS: Partial<Record<DeviceKind, string>> = {
  switch: "on",
  contact: "closed",
  sensor: "temperature",
};

function rethrow(error: unknown): never {
  throw error;
}

export function infoOf(name: string, kind: DeviceKind, node: string): DeviceInfo {
  const isSensor = kind === "sensor";
  const channel = { name: CHANNELS[kind] ?? "", unit: isSensor ? "°C" : "", decimals: isSensor ? 1 : 0 };
  return {
    name,
    displayName: name,
    node,
    kind,
    channels: [{ ...channel, type: isSensor ? "gauge" : "binary", ...(isSensor && { min: -40, max: 85 }) }],
    intervalSeconds: 10,
  };
}

export class TestHome extends TestMesh<typeof manifest, { readonly rules: RulesFeature }> {
  readonly infos = [
    infoOf("air", "sensor", HOUSE),
    infoOf("door", "contact", HOUSE),
    infoOf("heater", "switch", HOUSE),
    infoOf("lamp", "switch", HOUSE),
    infoOf("pump", "switch", SHED),
  ];
  readonly alerts: { title: string; text: string; at: string }[] = [];
  /** By output, whichever rule has made them. */
  readonly demands = new Map<string, Demand | undefined>();
  /** Sees each call that raises or clears an alarm, and can hold it up. */
  onAlarmCall: (call: { readonly key: string; readonly detail?: string | undefined }) => unknown = () => {};
  /** The messages about alarms that a channel would get. */
  readonly alarms: string[] = [];
  readonly endedGrants: string[] = [];
  /** For something that happens while a node checks a change. */
  readonly whileChecking: (() => Promise<unknown>)[] = [];
  readonly jobRuns: string[] = [];
  /** The text of each node's file of rules. */
  readonly disks = new Map<string, string>();
  /** The nodes that cannot write their rules. */
  readonly fullDisks = new Set<string>();
  /** The nodes whose file of rules was found damaged before their start. */
  readonly earlierDamage = new Set<string>();
  /** Can make the writes of rules take time. */
  beforeRulesWrite: (() => unknown) | undefined;
  jobError: MeshError | undefined;
  readonly #otherFiles = new Map<string, MemoryDisk>();
  readonly #raised = new Set<string>();
  readonly #definitions = new Emitter<ReadonlySet<string>>(rethrow);
  readonly #outageNews = new Emitter<void>(rethrow);
  #cause: "crash" | "old-card" = "crash";
  readonly #states = new Map<string, DeviceState>();
  readonly #changes = new Emitter<[string, DeviceState]>(rethrow);

  readonly devices: DeviceDirectory = {
    list: () => this.infos,
    get: (name) => this.infos.find((info) => info.name === name),
    nameOf: (id) => id,
    heatingRefusalOf: async () => undefined,
    observe: (listener) => this.#definitions.on(listener),
    stateOf: (name) => this.#states.get(name) ?? { status: "unknown", values: {} },
    watchLocal: (listener) => this.#changes.on((change) => listener(...change)),
    watch: (names, listener) => {
      for (const name of names) listener(name, this.devices.stateOf(name));
      return this.#changes.on(([name, state]) => {
        if (names.includes(name)) listener(name, state);
      });
    },
    operate: async (name, { forSeconds, value }, actor) => {
      await Promise.resolve();
      if (this.devices.stateOf(name).status !== "ok")
        throw new MeshError("FAILED_PRECONDITION", "It is not ready");
      const isOn = value === "toggle" ? !this.isOn(name) : value === "on" || value === 1;
      if (isOn !== this.isOn(name)) this.report(name, Number(isOn), actor);
      if (forSeconds !== undefined)
        this.clock.setTimer(() => this.report(name, 0, { type: "timer" }), forSeconds * 1_000);
      return this.devices.stateOf(name);
    },
    snapshots: {
      keep: () => () => {},
      changed() {},
      retake() {},
      distrustCard: () => {
        this.#cause = "old-card";
        this.#outageNews.emit();
      },
      stamp: (data) => ({
        data,
        clockOffsetMs: 0,
        at: { wallMs: this.clock.now(), bootId: "first", uptimeMs: this.clock.monotonic() },
      }),
      open: ({ at, data }) => ({
        data,
        shiftMs: () => 0,
        outage: () => ({ cause: this.#cause, lengthMs: this.clock.now() - at.wallMs, wasStopped: false }),
        observe: (listener) => this.#outageNews.on(listener),
      }),
      inherited: () => undefined,
    },
    handOver: {
      classOf: () => "hazardous",
      expectOff() {},
      settled: async () => {},
      wasKept: () => false,
      canThermostatsWait: async () => false,
      hasWiredOutputs: () => true,
      lastStopMs: async () => 0,
      afterWrites: (record) => void this.clock.setTimer(record, 0),
      freeze() {},
    },
    catchUpOnOff: () => {},
    lastCommandOf: () => undefined,
    defineThermostats: () => {},
    defineSequences: () => {},
    reportSequence: () => {},
    blocks: { set: () => {}, saved: async () => {} },
    attachRegulator: () => {},
    demand: (name, _rule, demand) => void this.demands.set(name, demand),
  };

  private constructor(at: string) {
    super({
      manifests: [manifest],
      startMs: Date.parse(at),
      links: { latencyMs: 0 },
      features: (context, peer) => ({
        rules: rulesFeature({ ...context, state: this.#stateOf(peer.node.id, context) }, this.#portsOf(peer)),
      }),
    });
    for (const { kind, name } of this.infos) if (kind !== "sensor") this.report(name, 0);
  }

  static async start(
    at = "2026-01-05T00:00:00Z",
    nodes: readonly (string | { readonly name: string; readonly id: string })[] = [
      { name: "house", id: HOUSE },
      { name: "shed", id: SHED },
    ],
  ): Promise<TestHome> {
    const home = new TestHome(at);
    await home.add(...nodes);
    return home;
  }

  /** The types of the events that rules have emitted. */
  get emitted(): string[] {
    return this.events.map(({ type }) => type).filter((type) => type.startsWith("rules."));
  }

  /** Calls procedures on a node, for code that brings its own context. */
  callsAt(at: string): RulesComponents["calls"] {
    return { call: (definition, input, context) => this.call(definition, input, { at, context }) };
  }

  as(user: string): CallContext {
    return this.caller({ user });
  }

  async create(
    rule: Omit<RuleInput, "name"> & { name?: string; password?: string },
    user = "ada",
    at = HOUSE,
  ): Promise<Rule> {
    const created = await this.call(createRule, { name: "rule", ...rule }, { at, user });
    await this.clock.advance(0);
    return created;
  }

  rule(name = "rule"): Promise<Rule> {
    return this.call(getRule, { name }, { at: HOUSE });
  }

  async signedRecords(kind: string, node = HOUSE): Promise<readonly SignedRecord[]> {
    const { signedRecords = [] } = this.peer(node).features.rules;
    return (await signedRecords.find((source) => source.kind === kind)?.list()) ?? [];
  }

  deny(user: string, isDenied: (access: Access) => boolean): void {
    this.users.setRights(user, (access) => !isDenied(access));
  }

  addDevice(info: DeviceInfo): void {
    this.infos.push(info);
    this.#definitions.emit(new Set([info.name]));
  }

  addMotionSensor(name: string): void {
    this.addDevice({ ...infoOf(name, "contact", HOUSE), class: "motion" });
    this.report(name, 0);
  }

  /** @returns a function that adds the device again */
  deleteDevice(name: string): () => void {
    const deleted = this.infos.splice(
      this.infos.findIndex((info) => info.name === name),
      1,
    );
    this.#definitions.emit(new Set([name]));
    return () => {
      this.infos.push(...deleted);
      this.#definitions.emit(new Set([name]));
    };
  }

  /** The demand of a thermostat or a fallback on an output. */
  wanted(name: string): string | undefined {
    const demand = this.demands.get(name);
    return demand !== undefined && "value" in demand ? String(demand.value) : undefined;
  }

  isOn(name: string): boolean {
    return this.devices.stateOf(name).values["on"] === 1;
  }

  report(name: string, value: number, changedBy?: Actor): void {
    const at = new Date(this.clock.now()).toISOString();
    const values = { [this.devices.get(name)?.channels[0]?.name ?? ""]: value };
    this.setState(name, { status: "ok", values, at, ...(changedBy && { changedBy, changedAt: at }) });
  }

  setState(name: string, state: DeviceState): void {
    this.#states.set(name, state);
    this.#changes.emit([name, state]);
  }

  /** Reports each value in turn, a second apart. */
  async feed(name: string, ...values: number[]): Promise<void> {
    for (const value of values) {
      this.report(name, value);
      await this.clock.advance(1_000);
    }
  }

  /** Reports the same temperature every second. */
  hold(celsius: number, seconds: number): Promise<void> {
    return this.feed("air", ...Array.from({ length: seconds }, () => celsius));
  }

  async fail(name: string): Promise<void> {
    this.setState(name, { status: "failed", values: {}, problem: "check its wiring" });
    await this.clock.advance(0);
  }

  /** The components that a running node's rules are built from. */
  componentsOf(node: string): FeatureContext<typeof manifest> & RulesPorts {
    const peer = this.peer(node);
    return { ...peer.contextOf(manifest), ...this.#portsOf(peer) };
  }

  /** Like `TestNode.copyCard`, with the files that are in memory. */
  copyCard(name: string): () => void {
    const node = this.node(name);
    const restoreDocuments = node.copyCard();
    const rules = this.disks.get(node.id);
    const { texts } = this.otherFilesOf(node.id);
    const copy = new Map(texts);
    return () => {
      restoreDocuments();
      if (rules === undefined) this.disks.delete(node.id);
      else this.disks.set(node.id, rules);
      texts.clear();
      for (const [file, text] of copy) texts.set(file, text);
    };
  }

  #stateOf(node: string, components: Parameters<typeof memoryState>[2]) {
    const state = memoryState(manifest, this.#diskOf(node), components);
    return this.earlierDamage.has(node) ? { ...state, damageKeys: () => ["damaged rules.json"] } : state;
  }

  #diskOf(node: string): StateDisk {
    const requireSpace = (): void => {
      if (this.fullDisks.has(node)) throw new MeshError("UNAVAILABLE", "The disk is full");
    };
    const file: StoredText = {
      exists: () => this.disks.has(node),
      read: async () => this.disks.get(node),
      write: async (text) => {
        if (this.beforeRulesWrite !== undefined) await this.beforeRulesWrite();
        requireSpace();
        this.disks.set(node, text);
      },
      remove: async () => {
        requireSpace();
        this.disks.delete(node);
      },
      checkWritable: async () => {
        await this.whileChecking.shift()?.();
        requireSpace();
      },
      copyAside: async () => requireSpace(),
    };
    const others = this.otherFilesOf(node);
    const isRules = ({ name }: { readonly name: string }) => name === manifest.stateFiles.rules.name;
    return { open: (each) => (isRules(each) ? file : others.open(each)), list: async () => [] };
  }

  /** Has all state files but that of the rules. */
  otherFilesOf(node: string): MemoryDisk {
    const disk = this.#otherFiles.get(node) ?? new MemoryDisk();
    this.#otherFiles.set(node, disk);
    return disk;
  }

  #portsOf({ eventLog, node }: PeerParts): RulesPorts {
    return {
      devices: this.devices,
      power: { confirm: async () => {}, run: async () => {} },
      endGrants: async (kind, name) => void this.endedGrants.push(`${kind}/${name}`),
      alerts: {
        send: async (alert) =>
          void this.alerts.push({ ...alert, at: new Date(this.clock.now()).toISOString() }),
        raise: async (alarm) => {
          const { key, text, title } = alarm;
          await this.onAlarmCall(alarm);
          if (this.#raised.has(key)) return;
          this.#raised.add(key);
          this.alarms.push(`${title}: ${text}`);
        },
        clear: async (key, reason, detail) => {
          await this.onAlarmCall({ key, detail });
          if (this.#raised.delete(key))
            this.alarms.push(reason === undefined ? "All clear" : `Ended: ${reason}`);
        },
        raisedKeys: async () => (node.id === HOUSE ? [...this.#raised] : []),
      },
      jobs: {
        grant: async (job, node) => `${job} on ${node}`,
        run: async (_job, grant) =>
          this.jobError === undefined ? this.jobRuns.push(grant) : rethrow(this.jobError),
      },
      eventLog: {
        types: () => EVENT_TYPES,
        observe: (listener) => eventLog.observe(({ event }) => listener(event)),
      },
      rights: {
        seeing: (name) => ({ verb: "get", resource: "devices", name }),
        operating: (name) => ({ verb: "update", resource: "device-controls", name }),
        lifting: (name) => ({ verb: "update", resource: "device-blocks", name }),
        runningJobs: { verb: "create", resource: "job-execution" },
        sendingAlerts: { verb: "create", resource: "alert-messages" },
      },
    };
  }
}
