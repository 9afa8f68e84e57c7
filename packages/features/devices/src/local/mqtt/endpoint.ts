import type { BrokerClient, DeviceBroker, DeviceState } from "@pi-controller/device-model";
import { type Clock, SingleTimer, unlessLate } from "@pi-controller/runtime";
import { yesOrNo } from "@pi-controller/schema";
import { type PayloadFields, parsePayload } from "@pi-controller/schema/payload";
import type { DeviceSettings } from "../../contract/index.ts";
import type { Dialect, Message, Notice, Origin, Report } from "../../mqtt/dialects/dialect.ts";
import { dialectOf, topicsOf } from "../../mqtt/dialects/index.ts";
import { problemOf } from "../driver.ts";
import { BridgeCache } from "./bridge-cache.ts";
import { WillGrace } from "./will-grace.ts";

/** A broker that restarts within this time causes no alert. */
const RECONNECTS_WITHIN_MS = 30_000;
/** A thermostat switches off when its sensor fails, so a sensor waits about as long as a plug's own timer does. */
const SENSOR_RECONNECTS_WITHIN_MS = 50_000;
/** A device that is said to be offline is still asked, since its "online" can get lost. */
const PROBE_EVERY_MS = 10_000;
/** A message that follows an "offline" this closely may have been sent before it. */
const STRAGGLES_WITHIN_MS = 2_000;
/** A Zigbee device that is silent for this long after a connection may have been renamed while nobody was listening. */
const LOOK_UP_AFTER_MS = 5_000;

export type BridgeLookup = (baseTopic: string) => Promise<ReadonlySet<string> | undefined>;

interface Components {
  readonly broker: DeviceBroker;
  readonly clock: Clock;
  readonly namesAtBridge: BridgeLookup;
}

interface Age extends Pick<Received, "isOld"> {
  readonly isRetained: boolean;
}

/** The message behind a report. */
export interface Received {
  readonly fields: PayloadFields;
  /** Whether the broker has stored it, or it has come too late to count. */
  readonly isOld: boolean;
}

export interface EndpointListener {
  onReport(report: Report, origin: Origin, message: Received): void;
  /** The device has booted or reconnected, so it may have lost its state and its timer. It is asked for its state next. */
  onStart?(): void;
  /** `outage` may have changed. */
  onStatus(): void;
}

/** One device on the broker: its messages, and whether it can be reached. It outlasts edits of the device's other settings. */
export class Endpoint {
  readonly dialect: Dialect;
  readonly #clock: Clock;
  readonly #client: BrokerClient;
  readonly #listener: EndpointListener;
  readonly #patience: SingleTimer;
  readonly #patienceMs: number;
  /** Only for inputs, since an output that cannot be switched off has failed at once. */
  readonly #grace: WillGrace | undefined;
  readonly #probe: SingleTimer;
  readonly #lookup: SingleTimer;
  readonly #connected = Promise.withResolvers<void>();
  /** The availability topics that say offline, and since when, by the monotonic clock. */
  readonly #offline = new Map<string, number>();
  readonly #cache: BridgeCache | undefined;
  /** Why the address no longer leads to the device. Any sign of life ends that. */
  #gone: string | undefined;
  #isOverdue = false;
  #isNameInDoubt = false;

  constructor(
    { broker, clock, namesAtBridge }: Components,
    settings: DeviceSettings,
    listener: EndpointListener,
  ) {
    this.dialect = dialectOf(settings);
    this.#clock = clock;
    this.#listener = listener;
    const isContact = settings.kind === "contact";
    this.#cache = this.dialect.bridge && new BridgeCache(clock, this.dialect.bridge.echoedField);
    this.#patienceMs = settings.kind === "sensor" ? SENSOR_RECONNECTS_WITHIN_MS : RECONNECTS_WITHIN_MS;
    this.#patience = new SingleTimer(clock, () => {
      this.#isOverdue = true;
      this.#grace?.cancel();
      listener.onStatus();
    });
    if (isContact || settings.kind === "button" || settings.kind === "sensor")
      this.#grace = new WillGrace(clock, () => listener.onStatus());
    this.#probe = new SingleTimer(clock, () => this.#onProbe());
    this.#lookup = new SingleTimer(clock, () => void this.#checkName(namesAtBridge));
    this.#client = broker.open(topicsOf(settings), {
      // A leak that is reported late is still news, unlike a reading or a press.
      onMessage: (topic, payload, isOld, isRetained = isOld) =>
        this.#onMessage(topic, payload, { isOld: isContact ? isRetained : isOld, isRetained }),
      onStatus: () => {
        this.#followConnection();
        listener.onStatus();
      },
    });
    this.#followConnection();
  }

  get hasBroker(): boolean {
    return this.#client.problem === undefined;
  }

  /** Whether the device itself has dropped out, and not just the broker or its bridge. */
  get isDeviceOffline(): boolean {
    const topics = [...this.#offline.keys()];
    return this.hasBroker && topics.length > 0 && !topics.some(isOfBridge);
  }

  /** The device's state while it cannot be reached. */
  get outage(): (DeviceState & { readonly problem: string }) | undefined {
    const { problem } = this.#client;
    if (problem !== undefined) {
      const status = problem.isPermanent || this.#isOverdue ? "failed" : "unknown";
      return { status, values: {}, problem: problemOf(problem.text) };
    }
    if (this.#gone !== undefined) return { status: "failed", values: {}, problem: problemOf(this.#gone) };
    const topics = [...this.#offline.keys()];
    if (topics.length === 0) return undefined;
    const isAwaited = this.#grace?.isActive === true && topics.every((topic) => this.#isWill(topic));
    const status = isAwaited ? "unknown" : "failed";
    return { status, values: {}, problem: `It is offline, according to ${topics[0]}` };
  }

  /** The device's state until its first report. */
  get silence(): DeviceState {
    return {
      status: "unknown",
      values: {},
      problem: problemOf(`It has reported no state on ${this.dialect.topics[0]} yet`),
    };
  }

  /** Resolves once the broker is connected or cannot be, or the time is up. */
  connected(withinMs: number): Promise<void> {
    return unlessLate(this.#clock, withinMs, this.#connected.promise, async () => undefined);
  }

  send(messages: readonly Message[]): void {
    for (const message of messages) {
      this.#cache?.onSent(message);
      this.#client.publish(...message);
    }
  }

  query(): void {
    this.send([...(this.dialect.traitQueries ?? []), ...this.dialect.queries]);
  }

  close(): void {
    this.#trustName();
    this.#probe.cancel();
    this.#grace?.cancel();
    this.#patience.cancel();
    this.#connected.resolve();
    this.#client.close();
  }

  #followConnection(): void {
    const { problem } = this.#client;
    if (problem?.isPermanent !== false) this.#connected.resolve();
    if (problem !== undefined) {
      this.#grace?.onBrokerLost();
      return this.#patience.ensure(this.#patienceMs);
    }
    this.#grace?.onBrokerBack();
    this.#patience.cancel();
    this.#isOverdue = false;
    this.#cache?.onReconnect();
    this.#doubtName();
    this.query();
  }

  #doubtName(): void {
    this.#isNameInDoubt = true;
    if (this.dialect.bridge !== undefined) this.#lookup.set(LOOK_UP_AFTER_MS);
  }

  #trustName(): void {
    this.#isNameInDoubt = false;
    this.#lookup.cancel();
  }

  async #checkName(namesAtBridge: BridgeLookup): Promise<void> {
    const { baseTopic = "", friendlyName = "" } = this.dialect.bridge ?? {};
    const names = await namesAtBridge(baseTopic);
    if (names === undefined || !this.#isNameInDoubt) return;
    const problem = `Zigbee2MQTT has no device called "${friendlyName}". If it was renamed, put its new name in mqtt.zigbee2mqtt`;
    this.#setGone(names.has(friendlyName) ? undefined : (this.#gone ?? problem));
  }

  #onMessage(topic: string, payload: string, { isOld, isRetained }: Age): void {
    // An empty message deletes a retained one.
    const fields = payload === "" ? undefined : parsePayload(payload);
    // A start or a replay has its effects even if the notice comes late.
    const notice = isRetained ? undefined : this.dialect.notice?.(topic, fields);
    if (notice !== undefined) this.#onNotice(notice);
    if (this.dialect.availability.includes(topic)) this.#onAvailability(topic, fields, isOld);
    if (fields !== undefined && this.dialect.topics.includes(topic)) this.#onReport(topic, fields, isOld);
  }

  #onReport(topic: string, fields: PayloadFields, isOld: boolean): void {
    // A bridge that speaks has started, and begins with its cache.
    if (!isOld && this.#endOffline(isOfBridge)) this.#cache?.expectReplay(0);
    const origin = this.#cache?.classify(fields, isOld) ?? (isOld ? "replay" : "measurement");
    if (origin === "measurement") this.#endOffline(() => true);
    if (!isOld) {
      this.#grace?.onSignOfLife();
      this.#trustName();
      this.#setGone(undefined);
    }
    this.#listener.onReport(this.dialect.read(topic, fields), origin, { fields, isOld });
  }

  #onProbe(): void {
    if (this.#offline.size === 0) return;
    this.#probe.set(PROBE_EVERY_MS);
    this.send(this.dialect.queries);
  }

  /** @returns whether any of the availability topics that match was wrong about being offline */
  #endOffline(matches: (topic: string) => boolean): boolean {
    const beforeMs = this.#clock.monotonic() - STRAGGLES_WITHIN_MS;
    const outdated = [...this.#offline].filter(([topic, sinceMs]) => matches(topic) && sinceMs < beforeMs);
    for (const [topic] of outdated) this.#offline.delete(topic);
    if (outdated.length > 0) this.#listener.onStatus();
    return outdated.length > 0;
  }

  #onNotice(notice: Notice): void {
    if (notice.type === "replay") return this.#cache?.expectReplay(notice.afterMs);
    this.#setGone(notice.type === "gone" ? notice.problem : undefined);
    if (notice.type === "started") this.#listener.onStart?.();
    this.query();
  }

  #setGone(problem: string | undefined): void {
    if (problem === this.#gone) return;
    this.#gone = problem;
    this.#listener.onStatus();
  }

  /** The availability of a device behind a bridge comes from that bridge, and not from the broker. */
  #isWill(availabilityTopic: string): boolean {
    return this.dialect.bridge === undefined || isOfBridge(availabilityTopic);
  }

  #onAvailability(topic: string, fields: PayloadFields | undefined, isOld: boolean): void {
    const word = String(fields?.["state"] ?? fields?.["value"]);
    if (/^(offline|lost|disconnected)$/i.test(word) || yesOrNo(word) === false) {
      if (this.#isWill(topic) && !this.#offline.has(topic))
        this.#grace?.onWill({ isOfBridge: isOfBridge(topic), isOld });
      this.#offline.set(topic, this.#clock.monotonic());
      this.#probe.ensure(PROBE_EVERY_MS);
    } else if (this.#offline.delete(topic) || !isOld) {
      // Its configuration file may have been edited while it was down.
      if (isOfBridge(topic)) this.#doubtName();
      // A bridge also says "online" for devices that were never away.
      if (!isOld && fields !== undefined && this.#cache === undefined) this.#listener.onStart?.();
      this.query();
    }
    this.#listener.onStatus();
  }
}

function isOfBridge(availabilityTopic: string): boolean {
  return availabilityTopic.endsWith("/bridge/state");
}

/** A report's state as text. Undefined if it has none, for which Zigbee2MQTT sends `null` or empty text. */
export function wordOf({ state }: Report): string | undefined {
  return String(state ?? "").trim() || undefined;
}
