import type { DeviceInfo } from "@pi-controller/device-model";
import { errorMessage, type Logger, limitedLogger, RateLimiter, SingleTimer } from "@pi-controller/runtime";
import { MeshError, requireNoWait } from "@pi-controller/schema";
import type { BrokerMessage } from "./broker/broker.ts";
import { MAX_COMMAND_AGE_MS } from "./broker/heartbeat.ts";
import { isOff, requireValue } from "./command-values.ts";
import type { BridgeStatus } from "./contract/index.ts";
import type { CommandCaller, MqttComponents } from "./ports.ts";
import { deviceOfTopicName } from "./topics.ts";

/** For each device, so that one runaway automation cannot block the commands to others. Each command is an audit record. */
export const COMMAND_RATE = { perSecond: 20, burst: 200, maxSenders: 1_024 };
const HOLD_OFF_MS = 1_000 / COMMAND_RATE.perSecond;
const LOG_EVERY_MS = 60_000;

export interface CommandHandlerComponents
  extends Pick<MqttComponents, "clock" | "logger" | "now" | "runCommand"> {
  readonly devices: Pick<MqttComponents["devices"], "get" | "list" | "operate">;
  /** Until then, the connection may be one that was removed or restricted while this node was off. */
  readonly isCaughtUp: () => boolean;
  readonly self: string;
  readonly caller: CommandCaller;
  readonly onRefused: (device: string) => void;
}

/** Runs the commands that arrive for this node's devices. */
export class CommandHandler {
  readonly #components: CommandHandlerComponents;
  readonly #rate = new RateLimiter(COMMAND_RATE);
  readonly #logger: Logger;
  /** By device: an OFF, or a cover's STOP, that came over the limit, and waits for its turn. */
  readonly #heldOffs = new Map<string, SingleTimer>();
  #lastRefusal: BridgeStatus["lastRefusal"] = null;

  constructor(components: CommandHandlerComponents) {
    this.#components = components;
    this.#logger = limitedLogger(components, LOG_EVERY_MS);
  }

  get lastRefusal(): BridgeStatus["lastRefusal"] {
    return this.#lastRefusal;
  }

  /** Never rejects. @param isFresh whether the message is known to be recent */
  async handle(topicName: string, { isRetained, payload }: BrokerMessage, isFresh: boolean): Promise<void> {
    const { clock, devices, isCaughtUp, self } = this.#components;
    const device = deviceOfTopicName(devices, topicName);
    // An empty message is how somebody deletes a retained command.
    if (device?.node !== self || payload === "") return;
    const { name } = device;
    try {
      if (isRetained) throw new MeshError("FAILED_PRECONDITION", "Retained commands are ignored");
      if (!isFresh) {
        const limit = `${MAX_COMMAND_AGE_MS / 1_000} seconds`;
        throw new MeshError(
          "DEADLINE_EXCEEDED",
          `The connection stalled, so the command may be more than ${limit} old`,
        );
      }
      if (!isCaughtUp() && !isOff(device, payload))
        throw new MeshError(
          "UNAVAILABLE",
          "This node has just started, and is still catching up with the mesh",
        );
      const waitMs = this.#rate.take(name, clock.monotonic());
      if (waitMs > 0 && isOff(device, payload)) return this.#holdOff(device);
      requireNoWait(waitMs, "Too many commands for this device");
      this.#releaseOff(device);
      await this.#run(device, payload);
    } catch (error) {
      this.#refuse(name, error);
    }
  }

  /** Refusing it would leave the output on after a flood. All that arrive during the wait become one command. */
  #holdOff(device: DeviceInfo): void {
    if (this.#heldOffs.has(device.name)) return;
    const timer = new SingleTimer(this.#components.clock, () => this.#releaseOff(device));
    this.#heldOffs.set(device.name, timer);
    timer.set(HOLD_OFF_MS);
  }

  /** Also called before a later command runs, which a held OFF must not undo. */
  #releaseOff(device: DeviceInfo): void {
    const { name } = device;
    this.#heldOffs.get(name)?.cancel();
    if (this.#heldOffs.delete(name))
      this.#run(device, device.kind === "cover" ? "STOP" : "OFF").catch((error: unknown) =>
        this.#refuse(name, error),
      );
  }

  async #run(device: DeviceInfo, payload: string): Promise<void> {
    const { caller, devices, runCommand } = this.#components;
    await runCommand(caller, device.name, async () =>
      devices.operate(device.name, { value: requireValue(device, payload) }, { type: "mqtt" }),
    );
  }

  #refuse(name: string, error: unknown): void {
    const reason = errorMessage(error).slice(0, 500);
    const device = this.#components.devices.get(name)?.renamedTo ?? name;
    this.#lastRefusal = { at: new Date(this.#components.now()).toISOString(), device, reason };
    this.#logger.warn({ device, reason }, "Rejected an MQTT command");
    this.#components.onRefused(name);
  }
}
