// Two nodes' rules on a virtual clock, with devices in memory. test/simulation/devices runs them with real outputs.
import type {
  Actor,
  Demand,
  DeviceDirectory,
  DeviceInfo,
  DeviceKind,
  DeviceState,
} from "@pi-controller/device-model";
import { memoryCollection } from "@pi-controller/document/simulated";
import {
  type CallContext,
  demandRight,
  type Implementation,
  type Requester,
} from "@pi-controller/procedures";
import { Emitter, seededRandom, silentLogger, type TimeBasis } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { type Access, MeshError, type MeshEvent, parseInput } from "@pi-controller/schema";
import { createRule, getRule, type Rule, type RuleInput } from "../contract/index.ts";
import { LocalRules } from "../node/local-rules.ts";
import type { StoredRule } from "../node/rule-file.ts";
import type { RulesComponents } from "../ports.ts";
import { ruleProcedures } from "../procedures.ts";
import type { PublishedRule } from "../published.ts";
import { Registry } from "../registry.ts";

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

function infoOf(name: string, kind: DeviceKind, node: string): DeviceInfo {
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

export class TestHome {
  readonly clock: VirtualClock;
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
  readonly jobRuns: string[] = [];
  readonly emitted: string[] = [];
  readonly events = new Emitter<MeshEvent>(rethrow);
  readonly documents = new Map([HOUSE, SHED].map((node) => [node, memoryCollection<PublishedRule>()]));
  readonly disks = new Map<string, string>();
  /** Nodes that no request reaches, and whose documents nobody else sees while `isSplit`. */
  readonly down = new Set<string>();
  isSplit = false;
  isDiskFull = false;
  jobError: MeshError | undefined;
  timeBasis: TimeBasis = "mesh";
  /** By user. Everybody else may do anything. */
  readonly #denials = new Map<string, (access: Access) => boolean>();
  readonly #trust = new Emitter<void>(rethrow);
  readonly #definitions = new Emitter<void>(rethrow);
  readonly #states = new Map<string, DeviceState>();
  readonly #changes = new Emitter<[string, DeviceState]>(rethrow);
  readonly #peers = new Map<string, { rules: LocalRules; procedures: Implementation[] }>();
  #ids = 0;

  readonly devices: DeviceDirectory = {
    list: () => this.infos,
    get: (name) => this.infos.find((info) => info.name === name),
    observe: (listener) => this.#definitions.on(listener),
    stateOf: (name) => this.#states.get(name) ?? { status: "unknown", values: {} },
    watchLocal: (listener) => this.#changes.on((change) => listener(...change)),
    watch: (names, listener) => {
      for (const name of names) listener(name, this.devices.stateOf(name));
      return this.#changes.on(([name, state]) => void (names.includes(name) && listener(name, state)));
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
    catchUpOnOff: () => {},
    demand: (name, _rule, demand) => void this.demands.set(name, demand),
  };

  private constructor(at: string) {
    this.clock = new VirtualClock(Date.parse(at));
    for (const { kind, name } of this.infos) if (kind !== "sensor") this.report(name, 0);
  }

  static async start(at = "2026-01-05T00:00:00Z"): Promise<TestHome> {
    const home = new TestHome(at);
    for (const node of [HOUSE, SHED]) await home.boot(node);
    return home;
  }

  /** Starts a node's rules from its disk, after stopping the running ones. */
  async boot(node: string): Promise<void> {
    await this.#peers.get(node)?.rules.stop();
    const components = this.componentsOf(node);
    const rules = new LocalRules(
      { ...components, newerCopy: () => undefined },
      {
        read: async () => JSON.parse(this.disks.get(node) ?? "[]") as StoredRule[],
        write: async (stored) => {
          if (this.isDiskFull) throw new MeshError("UNAVAILABLE", "The disk is full");
          this.disks.set(node, JSON.stringify(stored));
        },
      },
    );
    const procedures = ruleProcedures(
      async () => new Registry(components),
      async () => rules,
    );
    this.#peers.set(node, { rules, procedures });
    await rules.start();
  }

  /** Calls procedures as a user who is connected to a node. */
  callsAt(from: string): RulesComponents["calls"] {
    return {
      call: async (definition, input, context) => {
        demandRight(definition, input, context);
        const parsed = parseInput(definition.input, input, "request");
        const node = definition.at?.(parsed) ?? from;
        if (node !== from && this.down.has(node)) throw new MeshError("UNAVAILABLE", "It is down");
        const handler = this.#peers
          .get(node)
          ?.procedures.find((each) => each.definition.name === definition.name);
        return definition.output.parse(await handler?.run(parsed, context));
      },
    };
  }

  as(userName: string): CallContext {
    return {
      requester: this.#requester(userName),
      correlationId: "request",
      idempotencyKey: undefined,
      timeoutMs: 10_000,
      evidence: async () => userName,
      signIntent: async (digest) => `${userName} ${digest}`,
    };
  }

  async create(rule: Omit<RuleInput, "name"> & { name?: string }, user = "ada", at = HOUSE): Promise<Rule> {
    const created = await this.callsAt(at).call(createRule, { name: "rule", ...rule }, this.as(user));
    await this.clock.advance(0);
    return created;
  }

  rule(name = "rule"): Promise<Rule> {
    return this.callsAt(HOUSE).call(getRule, { name }, this.as("ada"));
  }

  deny(user: string, isDenied: (access: Access) => boolean): void {
    this.#denials.set(user, isDenied);
    this.#trust.emit();
  }

  /** @returns a function that adds the device again */
  addDevice(info: DeviceInfo): void {
    this.infos.push(info);
    this.#definitions.emit();
  }

  deleteDevice(name: string): () => void {
    const deleted = this.infos.splice(
      this.infos.findIndex((info) => info.name === name),
      1,
    );
    this.#definitions.emit();
    return () => {
      this.infos.push(...deleted);
      this.#definitions.emit();
    };
  }

  /** What a thermostat or a fallback wants of an output. */
  wanted(name: string): string | undefined {
    const demand = this.demands.get(name);
    return demand !== undefined && "value" in demand ? demand.value : undefined;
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

  componentsOf(self: string): RulesComponents {
    const documentOf = (node: string) => ({
      collection: () =>
        (this.isSplit && node !== self
          ? memoryCollection<PublishedRule>()
          : this.documents.get(node)) as never,
    });
    const signerOf = (signature: string): Requester => this.#requester(signature.split(" ")[0] ?? "");
    return {
      clock: this.clock,
      logger: silentLogger,
      random: seededRandom(1),
      now: () => this.clock.now(),
      newId: () => String(this.#ids++),
      caughtUp: Promise.resolve(),
      calls: this.callsAt(self),
      nodes: {
        self,
        all: () => [...this.documents.keys()],
        nameOf: (node) => node.slice(5),
        isAlive: (node) => !this.down.has(node),
      },
      documents: { own: documentOf(self), node: documentOf },
      events: { emit: (type) => void this.emitted.push(type) },
      evidence: {
        verifyIntent: async (signature, digest) =>
          signature.endsWith(` ${digest}`)
            ? signerOf(signature)
            : rethrow(new MeshError("UNAUTHENTICATED", "Wrong signature")),
        recallIntent: (signature) => ({ signer: signerOf(signature), isNodeMember: true }),
      },
      trust: {
        clock: { status: () => ({ basis: this.timeBasis, behindByMs: 0 }) },
        observe: (listener) => this.#trust.on(listener),
      },
      devices: this.devices,
      alerts: {
        send: async (alert) =>
          void this.alerts.push({ ...alert, at: new Date(this.clock.now()).toISOString() }),
      },
      jobs: {
        grant: async (job, node) => `${job} on ${node}`,
        run: async (_job, grant) =>
          this.jobError === undefined ? this.jobRuns.push(grant) : rethrow(this.jobError),
      },
      eventLog: { types: () => EVENT_TYPES, observe: (listener) => this.events.on(listener) },
      rights: {
        seeing: (name) => ({ verb: "get", resource: "devices", name }),
        operating: (name) => ({ verb: "update", resource: "device-controls", name }),
        runningJobs: { verb: "create", resource: "job-execution" },
        sendingAlerts: { verb: "create", resource: "alert-messages" },
      },
    };
  }

  #requester(userName: string): Requester {
    const refusal = (access: Access) =>
      this.#denials.get(userName)?.(access) === true
        ? `${userName} has no right for ${access.resource}`
        : undefined;
    return { userName, userId: userName, refusal };
  }
}
