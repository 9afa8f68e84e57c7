// Follows `CmndPower`, `CmndTimedPower` and `ExecuteCommandPower` in Tasmota's source.
import type { Message } from "./broker.ts";
import { Connection, type Network } from "./connection.ts";
import { type Ending, type Part, repeat } from "./part.ts";
import { type Plug, Relay, type RelayOptions } from "./plug.ts";

const TELE_PERIOD_MS = 300_000;
const POWER_ON_STATES = { off: 0, on: 1, previous: 3 } as const;

/** The behaviour of all Tasmota devices. Without more, it can stand for a button. */
export class Tasmota implements Part {
  readonly name: string;
  readonly address: { readonly tasmota: string };
  /** The handler of each command, by its name in capitals and without an index. */
  readonly commands = new Map<string, (payload: string) => void>();
  readonly #connection: Connection;

  constructor(network: Network, name: string) {
    const will = { topic: `tele/${name}/LWT`, payload: "Offline", isRetained: true };
    this.name = name;
    this.address = { tasmota: name };
    this.#connection = new Connection(network, {
      will,
      filters: [`cmnd/${name}/+`],
      onMessage: (message) => this.#obey(message),
      onConnected: (isFirst) => {
        this.#connection.publish({ ...will, payload: "Online" });
        if (isFirst) this.announceStart();
      },
    });
  }

  get isReachable(): boolean {
    return this.#connection.isUp;
  }

  start(): void {
    this.#connection.open();
  }

  end(how: Ending): void {
    this.#connection.close(how);
  }

  publish(prefix: "stat" | "tele", last: string, content: string | object): void {
    const payload = typeof content === "string" ? content : JSON.stringify(content);
    this.#connection.publish({ topic: `${prefix}/${this.name}/${last}`, payload });
  }

  protected announceStart(): void {
    this.publish("tele", "INFO3", { Info3: { RestartReason: "Power On" } });
  }

  #obey({ payload, topic }: Message): void {
    const command = commandOf(topic);
    const handler = this.commands.get(command);
    if (handler === undefined) this.publish("stat", "RESULT", { Command: "Unknown", Input: command });
    else handler(payload);
  }
}

export class TasmotaRelay extends Tasmota implements Plug {
  readonly relay: Relay;
  readonly #network: Network;
  /** Old firmware lacks `TimedPower`, and a bare `POWER` cancels its running `PulseTime`. */
  readonly #isOld: boolean;
  #startedAtMs = 0;

  constructor(network: Network, options: RelayOptions) {
    super(network, options.name);
    this.#network = network;
    this.#isOld = network.random.next() < 0.2;
    this.relay = new Relay(network, options);
    this.relay.watchers.add((cause) => cause !== "command" && this.#showPower());
    this.commands
      .set("POWER", (payload) => this.#power(payload))
      .set("STATE", () => this.#answer(this.#state()))
      .set("PULSETIME", (payload) => this.#pulseTime(payload))
      .set("POWERONSTATE", (payload) => {
        if (payload === "0") this.relay.afterPowerCut = "off";
        this.#answer({ PowerOnState: POWER_ON_STATES[this.relay.afterPowerCut] });
      });
    if (!this.#isOld) this.commands.set("TIMEDPOWER", (payload) => this.#timedPower(payload));
    repeat(network.clock, TELE_PERIOD_MS, () => this.publish("tele", "STATE", this.#state()));
  }

  override start(): void {
    super.start();
    this.#startedAtMs = this.#network.clock.monotonic();
    this.relay.powerOn();
  }

  override end(how: Ending): void {
    super.end(how);
    this.relay.powerOff();
  }

  reportIn({ payload, topic }: Message): "on" | "off" | "started" | undefined {
    const [prefix, name, last] = topic.split("/");
    if (prefix === "cmnd" || name !== this.name) return undefined;
    if (last === "INFO3") return "started";
    if (/^ON$|"POWER":"ON"/.test(payload)) return "on";
    return /^OFF$|"POWER":"OFF"/.test(payload) ? "off" : undefined;
  }

  commandIn({ payload, topic }: Message): "on" | "off" | undefined {
    if (!topic.startsWith(`cmnd/${this.name}/`) || !commandOf(topic).endsWith("POWER") || payload === "")
      return undefined;
    return payload === "OFF" ? "off" : "on";
  }

  protected override announceStart(): void {
    super.announceStart();
    this.#showPower();
    this.publish("tele", "STATE", this.#state());
  }

  /** It leaves the timer of `TimedPower` running. */
  #power(payload: string): void {
    if (payload !== "") this.relay.set(payload === "ON", "command");
    else if (this.#isOld) this.relay.limit.cancel();
    this.#showPower();
  }

  #timedPower(payload: string): void {
    if (payload === "") this.relay.timer.cancel();
    else {
      this.relay.timer.set(Number(payload));
      this.#power("ON");
    }
    this.#answer({ TimedPower: "Done" });
  }

  /** It is set only to 0, or to whole seconds plus 100. */
  #pulseTime(payload: string): void {
    if (payload !== "") {
      this.relay.limitSeconds = payload === "0" ? undefined : Number(payload) - 100;
      this.relay.set(this.relay.isOn, "command");
    }
    const { limit, limitEndsMs, limitSeconds = 0 } = this.relay;
    const leftSeconds = limit.isSet ? (limitEndsMs - this.#network.clock.monotonic()) / 1_000 : 0;
    this.#answer({
      PulseTime1: { Set: toPulseTime(limitSeconds), Remaining: toPulseTime(leftSeconds) },
    });
  }

  #showPower(): void {
    this.#answer({ POWER: this.relay.word });
    this.publish("stat", "POWER", this.relay.word);
  }

  #state(): object {
    const uptimeMs = this.#network.clock.monotonic() - this.#startedAtMs;
    return { UptimeSec: Math.floor(uptimeMs / 1_000), POWER: this.relay.word };
  }

  #answer(result: object): void {
    this.publish("stat", "RESULT", result);
  }
}

function commandOf(topic: string): string {
  return topic.replaceAll(/^.*\/|\d$/g, "").toUpperCase();
}

/** Up to 111 it counts tenths of a second, and above that seconds plus 100. */
function toPulseTime(seconds: number): number {
  return Math.floor(seconds > 11.1 ? seconds + 100 : seconds * 10);
}
