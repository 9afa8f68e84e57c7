import type { DeviceInfo } from "@pi-controller/device-model";
import { errorMessage, type Logger, limitedLogger, RateLimiter } from "@pi-controller/runtime";
import { MeshError, requireNoWait } from "@pi-controller/schema";
import type { BrokerMessage } from "./broker/broker.ts";
import { MAX_COMMAND_AGE_MS } from "./broker/heartbeat.ts";
import type { BridgeStatus } from "./contract/index.ts";
import type { CommandCaller, MqttComponents } from "./ports.ts";

/** For each device, so that one runaway automation cannot block the commands to others. Each command is an audit record. */
const COMMAND_RATE = { perSecond: 20, burst: 200, maxSenders: 1_024 };
const LOG_EVERY_MS = 60_000;

export interface CommandsComponents extends Pick<MqttComponents, "clock" | "logger" | "now" | "runCommand"> {
  readonly devices: Pick<MqttComponents["devices"], "get" | "operate">;
  readonly self: string;
  readonly caller: CommandCaller;
}

/** Runs the commands that arrive for this node's devices. */
export class Commands {
  readonly #components: CommandsComponents;
  readonly #rate = new RateLimiter(COMMAND_RATE);
  readonly #logger: Logger;
  #lastRefusal: BridgeStatus["lastRefusal"] = null;

  constructor(components: CommandsComponents) {
    this.#components = components;
    this.#logger = limitedLogger(components, LOG_EVERY_MS);
  }

  get lastRefusal(): BridgeStatus["lastRefusal"] {
    return this.#lastRefusal;
  }

  /** Never rejects. @param isFresh whether the message is known to be recent */
  async handle(name: string, { isRetained, payload }: BrokerMessage, isFresh: boolean): Promise<void> {
    const { caller, clock, devices, now, runCommand, self } = this.#components;
    const device = devices.get(name);
    // An empty message is how somebody deletes a retained command.
    if (device?.node !== self || payload === "") return;
    try {
      if (isRetained) throw new MeshError("FAILED_PRECONDITION", "Retained commands are ignored");
      if (!isFresh) {
        const limit = `${MAX_COMMAND_AGE_MS / 1_000} seconds`;
        throw new MeshError(
          "DEADLINE_EXCEEDED",
          `The connection had stalled, so it may be over ${limit} old`,
        );
      }
      requireNoWait(this.#rate.take(name, clock.monotonic()), "Too many commands for this device");
      await runCommand(caller, name, async () =>
        devices.operate(name, { value: commandValue(device, payload) }, { type: "mqtt" }),
      );
    } catch (error) {
      const reason = errorMessage(error).slice(0, 500);
      this.#lastRefusal = { at: new Date(now()).toISOString(), device: name, reason };
      this.#logger.warn({ device: name, reason }, "An MQTT command was refused");
    }
  }
}

/** The device checks the range. @throws MeshError INVALID_ARGUMENT, without quoting the payload */
function commandValue({ channels, kind }: DeviceInfo, payload: string): number {
  const text = payload.trim().toUpperCase();
  if (/^\d{1,9}(\.\d{1,20})?$/.test(text)) return Number(text);
  if (kind === "servo") throw new MeshError("INVALID_ARGUMENT", "The payload must be an angle");
  if (text === "ON") return channels[0]?.max ?? 1;
  if (text === "OFF") return 0;
  throw new MeshError("INVALID_ARGUMENT", "The payload must be ON, OFF or a number");
}
