// Zigbee devices that follow the Zigbee Cluster Library. They live in the test's process, so they outlast the bridge.
import type { Attributes, Notification, Request } from "./frames.ts";

/** Zigbee2MQTT's record of a paired device. */
interface Model {
  readonly modelId: string;
  readonly hasBattery: boolean;
  readonly clusters: readonly number[];
}

const CLUSTERS = { power: 0x1, onOff: 0x6, covering: 0x102, temperature: 0x402, alarmZone: 0x500 };

export abstract class ZigbeeDevice {
  abstract readonly model: Model;
  /** While false, the radio loses every frame to and from the device. */
  isInRange = true;
  /** The radio loses the next command of each of these names. */
  readonly losesNext = new Set<string>();
  /** Set by the bridge that it is paired with. */
  transmit: (notification: Notification) => void = () => {};

  /** Takes a frame from the radio. @returns its attributes, or undefined if the frame is lost */
  receive(request: Request): Attributes | undefined {
    if (!this.isInRange || this.losesNext.delete(request.command)) return undefined;
    // The acknowledgement goes out before any report that the command causes.
    queueMicrotask(() => this.obey?.(request));
    return this.attributes?.() ?? {};
  }

  protected attributes?(): Attributes;
  protected obey?(request: Request): void;
}

/** Sonoff's S26R2ZB, set to be on after a power cut. */
export class Plug extends ZigbeeDevice {
  readonly model = { modelId: "S26R2ZB", hasBattery: false, clusters: [CLUSTERS.onOff] };
  isOn: boolean;
  /** How often it has been told to switch off. */
  offCommands = 0;

  constructor(state: "on" | "off") {
    super();
    this.isOn = state === "on";
  }

  returnFromPowerCut(): void {
    this.isOn = true;
    this.transmit({ type: "announce" });
  }

  protected override attributes(): Attributes {
    return { onOff: Number(this.isOn) };
  }

  protected override obey({ command }: Request): void {
    if (command === "off") this.offCommands++;
    if (command !== (this.isOn ? "off" : "on")) return;
    this.isOn = !this.isOn;
    this.transmit({ type: "report", cluster: "genOnOff", attributes: this.attributes() });
  }
}

/** Somfy's Sonesse2 40, which reports its position on the way, but never whether it moves. */
export class Motor extends ZigbeeDevice {
  readonly model = { modelId: "Sonesse2 40 Zigbee Roller", hasBattery: false, clusters: [CLUSTERS.covering] };
  /** 100 is open. Zigbee counts the other way. */
  position = 100;
  readonly #msPerPercent: number;
  #run: NodeJS.Timeout | undefined;

  constructor(travelMs: number) {
    super();
    this.#msPerPercent = travelMs / 100;
  }

  get isMoving(): boolean {
    return this.#run !== undefined;
  }

  /** As its own remote does. */
  moveTo(target: number): void {
    this.#halt();
    if (target === this.position) return;
    this.#run = setInterval(() => {
      this.position += Math.sign(target - this.position);
      if (this.position === target) this.#halt();
      this.transmit({ type: "report", cluster: "closuresWindowCovering", attributes: this.attributes() });
    }, this.#msPerPercent).unref();
  }

  protected override attributes(): Attributes {
    return { currentPositionLiftPercentage: 100 - this.position };
  }

  protected override obey({ command, payload }: Request): void {
    if (command === "stop") this.#halt();
    if (command === "upOpen") this.moveTo(100);
    if (command === "downClose") this.moveTo(0);
    if (command === "goToLiftPercentage") this.moveTo(100 - Number(payload["percentageliftvalue"]));
  }

  #halt(): void {
    clearInterval(this.#run);
    this.#run = undefined;
  }
}

/** Sonoff's SNZB-05P. */
export class LeakSensor extends ZigbeeDevice {
  readonly model = { modelId: "SNZB-05P", hasBattery: true, clusters: [CLUSTERS.power, CLUSTERS.alarmZone] };

  report(state: "wet" | "dry"): void {
    const payload = { zonestatus: Number(state === "wet"), extendedstatus: 0, zoneID: 0, delay: 0 };
    this.transmit({ type: "command", cluster: "ssIasZone", command: "statusChangeNotification", payload });
  }
}

/** Sonoff's SNZB-02. */
export class Thermometer extends ZigbeeDevice {
  readonly model = { modelId: "TH01", hasBattery: true, clusters: [CLUSTERS.power, CLUSTERS.temperature] };

  report(celsius: number): void {
    const attributes = { measuredValue: celsius * 100 };
    this.transmit({ type: "report", cluster: "msTemperatureMeasurement", attributes });
  }
}

/** Sonoff's SNZB-01. */
export class Button extends ZigbeeDevice {
  readonly model = { modelId: "WB01", hasBattery: true, clusters: [CLUSTERS.power] };

  press(gesture: "short" | "double" | "long"): void {
    const command = { short: "toggle", double: "on", long: "off" }[gesture];
    this.transmit({ type: "command", cluster: "genOnOff", command, payload: {} });
  }

  reportBattery(percent: number): void {
    const attributes = { batteryPercentageRemaining: percent * 2 };
    this.transmit({ type: "report", cluster: "genPowerCfg", attributes });
  }
}
