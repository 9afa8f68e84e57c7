import { errorMessage, SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { DEFAULT_ONE_WIRE_GPIO, type ResolvedSensor } from "../chips/describe.ts";
import type { SensorsPorts } from "../ports.ts";
import type { SensorRoot } from "../root/index.ts";
import { configLine, type Overlay } from "../root/overlays.ts";
import { attributesOf, hasOneWireBus } from "./sysfs.ts";

export interface BindingsComponents extends SensorsPorts {
  readonly root: SensorRoot;
}

/** Has the root helper bind and unbind kernel drivers. */
export class Bindings {
  readonly #components: BindingsComponents;
  /** One for each I2C address, and one for all overlays, whose indexes shift when one is removed. */
  readonly #queues = new Map<string, SerialQueue>();

  constructor(components: BindingsComponents) {
    this.#components = components;
  }

  /** @throws MeshError with advice for the user */
  async bind({ claim, location, row, source }: ResolvedSensor): Promise<void> {
    const { root } = this.#components;
    switch (claim.type) {
      case "i2c":
        return this.#inTurn(location, () =>
          root.bindI2cSensor({ chip: row.id, bus: claim.bus, address: claim.address }),
        );
      case "spi":
        return this.#load(overlayOf(claim));
      case "gpio":
        await this.#expectFree(claim.gpio, row.title);
        return this.#load(overlayOf(claim));
      case "1-wire":
        await this.startOneWire(source.gpio);
    }
  }

  async unbind(sensor: ResolvedSensor): Promise<void> {
    const { root } = this.#components;
    const { claim, location, row } = sensor;
    // Other sensors share a 1-Wire bus.
    if (claim.type === "1-wire") return;
    await this.#inTurn(claim.type === "i2c" ? location : "overlays", async () => {
      if ((await attributesOf(sensor)) === undefined) return;
      if (claim.type === "i2c")
        await root.unbindI2cSensor({ chip: row.id, bus: claim.bus, address: claim.address });
      else await root.removeSensorOverlay(overlayOf(claim));
    });
  }

  /**
   * @param given without it, any bus will do
   * @returns whether a bus had to be started
   * @throws MeshError FAILED_PRECONDITION
   */
  async startOneWire(given: number | undefined): Promise<boolean> {
    if (await hasOneWireBus(given)) return false;
    const gpio = given ?? DEFAULT_ONE_WIRE_GPIO;
    await this.#expectFree(gpio, "1-Wire");
    await this.#load({ name: "w1-gpio", gpio });
    return true;
  }

  /** An overlay would turn somebody's output into an input. */
  async #expectFree(gpio: number, user: string): Promise<void> {
    const { header } = await (await this.#components.pins()).describe();
    if (header.some((pin) => pin.gpio === gpio && pin.reservation !== null)) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `${user} needs GPIO${gpio}, which is reserved. Choose another GPIO`,
        { reason: "PIN_RESERVED" },
      );
    }
  }

  async #load(overlay: Overlay): Promise<void> {
    try {
      await this.#inTurn("overlays", () => this.#components.root.loadSensorOverlay(overlay));
    } catch (cause) {
      const advice = `Add the line "${configLine(overlay)}" to /boot/firmware/config.txt, and restart the node`;
      throw new MeshError("FAILED_PRECONDITION", `${errorMessage(cause).replace(/\.$/, "")}. ${advice}`, {
        cause,
      });
    }
  }

  #inTurn(key: string, task: () => Promise<void>): Promise<void> {
    const queue = this.#queues.get(key) ?? new SerialQueue();
    this.#queues.set(key, queue);
    return queue.run(task);
  }
}

function overlayOf(claim: Extract<ResolvedSensor["claim"], { type: "gpio" | "spi" }>): Overlay {
  return claim.type === "gpio"
    ? { name: "dht11", gpio: claim.gpio }
    : { name: "mcp3008", bus: claim.bus, chipSelect: claim.chipSelect };
}
