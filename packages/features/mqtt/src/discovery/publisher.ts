import type { RuleAlarm } from "@pi-controller/device-model";
import type { Requester } from "@pi-controller/procedures";
import { repeat, SingleTimer, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import type { Access } from "@pi-controller/schema";
import type { BrokerMessage } from "../broker/broker.ts";
import type { MqttComponents } from "../ports.ts";
import { deviceOfTopicName, OFFLINE, ONLINE, type Subject, type Topics, topicNameOf } from "../topics.ts";
import { announceDevice, type DeviceAnnouncement } from "./device-entities.ts";
import { announceNode, type NodeFacts } from "./node-entities.ts";
import { announceAlarm, ruleOfSubject } from "./problem-entities.ts";
import { type RetainedConfig, RetainedMessages } from "./retained-messages.ts";

/** How often node metrics are published, and messages that somebody else has changed are put right. */
const REFRESH_MS = 15_000;
/** Changes within this time share one pass. */
const GATHER_MS = 100;
/** The time that Home Assistant gets to apply a changed discovery message, before the values are published again. */
const REPEAT_VALUES_MS = 2_000;
/** Bounds what a flood of refused commands costs. */
const REPEAT_STATE_MS = 500;
/** After this much of a session, a node that has just started knows which others are alive. */
const LOST_WILLS_AFTER_MS = 60_000;

/** What the publisher needs to know about the mesh. */
export interface MeshFacts {
  readonly self: string;
  ownNode(): NodeFacts | undefined;
  /** `removed` has left, was revoked, or was in the mesh before a restore. Undefined for a node of another mesh. */
  standingOf(node: string): "member" | "being-replaced" | "removed" | undefined;
  isAlive(node: string): boolean;
  /** Whether this node has received another's document, and so knows its devices. */
  knowsDevicesOf(node: string): boolean;
  /** Calls back when members or roles may have changed. */
  observe(listener: () => void): Unsubscribe;
}

export interface PublisherComponents
  extends Pick<
    MqttComponents,
    "alarms" | "clock" | "devices" | "logger" | "operating" | "seeing" | "seeingRule"
  > {
  readonly mesh: MeshFacts;
  readonly topics: Topics;
  readonly requester: Requester;
  /** Publishes a retained message. An empty one deletes it. */
  readonly publish: (topic: string, payload: string) => void;
}

/** Keeps the broker's retained messages about this node up to date for one session, and cleans up after nodes that cannot. */
export class Publisher {
  readonly #components: PublisherComponents;
  readonly #retained: RetainedMessages;
  readonly #subscriptions = new Subscriptions();
  readonly #pass: SingleTimer;
  readonly #repeatValues: SingleTimer;
  /** The status that the broker retains for each of our nodes. */
  readonly #statuses = new Map<string, string>();
  #published = new Map<string, Pick<DeviceAnnouncement, "fits" | "valuesOf">>();
  /** By rule: the mesh's alarms as of the last pass. */
  #alarms: ReadonlyMap<string, RuleAlarm> = new Map();
  #isStarted = false;

  constructor(components: PublisherComponents) {
    const { clock, logger, mesh } = components;
    this.#components = components;
    this.#retained = new RetainedMessages({
      ...components,
      isOurs: (node) => mesh.standingOf(node) !== undefined,
    });
    this.#pass = new SingleTimer(clock, () => {
      try {
        this.#reconcile();
      } catch (error) {
        logger.warn({ error }, "Could not publish to the MQTT broker");
      }
    });
    this.#repeatValues = new SingleTimer(clock, () => {
      this.#retained.forgetValues();
      this.#pass.set(0);
    });
  }

  get deviceCount(): number {
    return this.#published.size;
  }

  /** Call it once the broker has sent its retained messages. */
  start(): void {
    const { alarms, clock, devices, mesh } = this.#components;
    const schedule = () => this.#pass.ensure(GATHER_MS);
    const lostWills = new SingleTimer(clock, () => this.#publishLostWills());
    lostWills.set(LOST_WILLS_AFTER_MS);
    this.#isStarted = true;
    this.#subscriptions.add(
      this.#pass,
      this.#repeatValues,
      lostWills,
      devices.observe(schedule),
      alarms.observe(schedule),
      mesh.observe(schedule),
      repeat(clock, REFRESH_MS, schedule, () => undefined),
      devices.watchLocal((name, state) => {
        const published = this.#published.get(name);
        if (published === undefined) return;
        this.#retained.update(published.valuesOf(state));
        if (!published.fits(state)) schedule();
      }),
    );
    this.#pass.set(0);
  }

  stop(): void {
    this.#isStarted = false;
    this.#subscriptions.end();
  }

  onMessage(message: BrokerMessage): void {
    const { mesh, topics } = this.#components;
    const node = topics.nodeOfStatus(message.topic);
    if (node === undefined) return this.#retained.observe(message);
    const standing = mesh.standingOf(node);
    if (standing === undefined) return;
    // An old card that ran beside its successor has published its own values on the same topics.
    if (standing !== "member" && this.#isOnline(node) && message.payload !== ONLINE)
      this.#retained.forgetValues();
    if (message.payload === "") this.#statuses.delete(node);
    else this.#statuses.set(node, message.payload === ONLINE ? ONLINE : OFFLINE);
    if (this.#isStarted) this.#pass.ensure(GATHER_MS);
  }

  /** Publishes a device's state again, for clients that assumed that a refused command had worked. */
  repeatState(name: string): void {
    const values = this.#published.get(name)?.valuesOf(this.#components.devices.stateOf(name));
    if (values === undefined || !this.#isStarted) return;
    this.#retained.forget(values);
    this.#pass.ensure(REPEAT_STATE_MS);
  }

  /** Removes this node from the broker, and with it all nodes that are not connected. */
  withdrawAll(): void {
    const { mesh } = this.#components;
    this.#statuses.set(mesh.self, OFFLINE);
    const configs = this.#retained.configs().filter(({ owner }) => !this.#isOnline(owner));
    this.#withdraw(configs);
    this.#clearStatuses(() => true);
  }

  #reconcile(): void {
    const { devices, mesh, operating, publish, seeing, topics } = this.#components;
    const node = this.#may({ verb: "get", resource: "nodes", name: mesh.self }) ? mesh.ownNode() : undefined;
    const showsMetrics = this.#may({ verb: "get", resource: "metrics", name: mesh.self });
    if (node !== undefined) this.#retained.announce(announceNode(topics, node, { showsMetrics }));
    // Home Assistant finds a device on MQTT by itself.
    const own = devices
      .list()
      .filter((info) => info.node === mesh.self && info.mqtt !== true && this.#may(seeing(info.name)));
    this.#published = new Map();
    for (const info of own) {
      const exposure = { mayOperate: this.#may(operating(info.name)), showsNode: node !== undefined };
      const announced = this.#retained.entityKeys({ type: "device", id: topicNameOf(info) });
      const announcement = announceDevice(
        topics,
        { info, state: devices.stateOf(info.name) },
        exposure,
        announced,
      );
      this.#published.set(info.name, { fits: announcement.fits, valuesOf: announcement.valuesOf });
      if (this.#retained.announce(announcement)) this.#repeatValues.set(REPEAT_VALUES_MS);
    }
    this.#announceAlarms(node !== undefined);
    this.#withdraw(this.#retained.configs().filter((config) => this.#isObsolete(config)));
    this.#clearStatuses((each) => mesh.standingOf(each) === "removed");
    // Last, so that values from before an outage never count as current.
    if (!this.#isOnline(mesh.self)) publish(topics.status(mesh.self), ONLINE);
  }

  #announceAlarms(showsNode: boolean): void {
    const { alarms, mesh, seeing, seeingRule, topics } = this.#components;
    this.#alarms = alarms.byRule();
    for (const alarm of this.#alarms.values()) {
      if (alarm.node !== mesh.self || !this.#may(seeingRule(alarm.rule))) continue;
      const showsReadings = alarm.devices.every((name) => this.#may(seeing(name)));
      this.#retained.announce(announceAlarm(topics, alarm, { showsNode, showsReadings }));
    }
  }

  /**
   * A broker that loses power keeps its retained messages but not the last wills, so a node that went down with it would
   * stay online. This runs once per session, because a node that is only cut off from the mesh answers by reporting itself
   * online.
   */
  #publishLostWills(): void {
    const { mesh, publish, topics } = this.#components;
    for (const [node, status] of this.#statuses) {
      if (status === ONLINE && node !== mesh.self && !mesh.isAlive(node))
        publish(topics.status(node), OFFLINE);
    }
  }

  #isObsolete({ owner, subject }: RetainedConfig): boolean {
    const { mesh } = this.#components;
    if (owner === mesh.self) return !this.#isWanted(subject);
    // A connected node looks after its own messages, and may know of devices that we have not heard of yet.
    if (this.#isOnline(owner)) return false;
    // Home Assistant deletes the entities of a message that is cleared, and can lose what the user has customised.
    if (mesh.standingOf(owner) === "being-replaced") return false;
    const isKnown = mesh.standingOf(owner) === "removed" || mesh.knowsDevicesOf(owner);
    return isKnown && !this.#isWanted(subject);
  }

  /** A device or rule that has moved stays, because its new node replaces the message. */
  #isWanted({ id, type }: Subject): boolean {
    const { devices, mesh, seeing, seeingRule } = this.#components;
    const rule = ruleOfSubject({ id, type });
    if (rule !== undefined) return this.#alarms.has(rule) && this.#may(seeingRule(rule));
    const device = type === "device" ? deviceOfTopicName(devices, id) : undefined;
    if (device?.mqtt === true) return false;
    const node = type === "node" ? id : device?.node;
    const right: Access =
      type === "node" ? { verb: "get", resource: "nodes", name: id } : seeing(device?.name ?? id);
    return node !== undefined && mesh.standingOf(node) === "member" && this.#may(right);
  }

  /** Devices go before the nodes that they refer to. */
  #withdraw(configs: readonly RetainedConfig[]): void {
    const isNode = ({ subject }: RetainedConfig) => Number(subject.type === "node");
    for (const config of configs.toSorted((one, other) => isNode(one) - isNode(other))) {
      this.#retained.withdraw(config);
    }
  }

  #clearStatuses(isObsolete: (node: string) => boolean): void {
    const { publish, topics } = this.#components;
    for (const [node, status] of this.#statuses) {
      if (status === ONLINE || !isObsolete(node)) continue;
      this.#statuses.delete(node);
      publish(topics.status(node), "");
    }
  }

  #isOnline(node: string): boolean {
    return this.#statuses.get(node) === ONLINE;
  }

  #may(access: Access): boolean {
    return this.#components.requester.refusal(access) === undefined;
  }
}
