import { writeFileSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { Daemon } from "../support/daemon.ts";
import { BROKER } from "../support/mosquitto.ts";
import type { Host } from "../support/namespaces.ts";
import type { Cleanup } from "../support/peer-process.ts";
import type { ZigbeeDevice } from "./devices.ts";
import { COORDINATOR_ADDRESS, type DeviceFrame, ieeeAddressOf, type Request } from "./frames.ts";

const MAIN = join(import.meta.dirname, "main.ts");
const HOME_AUTOMATION_PROFILE = 0x104;

interface Pairing {
  readonly name: string;
  readonly address: number;
  readonly device: ZigbeeDevice;
}

/** The real Zigbee2MQTT, with only its radio replaced. It connects to the `Mosquitto` of its network namespace. */
export class Zigbee2Mqtt extends Daemon {
  readonly #pairings: readonly Pairing[];
  #radio: Socket | undefined;
  #sequence = 0;

  /** @param devices the paired devices, by their friendly names */
  constructor(cleanup: Cleanup, host: Host, devices: Readonly<Record<string, ZigbeeDevice>>) {
    const directory = cleanup.temporaryDirectory();
    const socketPath = join(directory, "radio");
    // In a Git checkout, it would take the commit for a new version of itself, and try to build that.
    const environment = ["env", `--chdir=${directory}`, `ZIGBEE2MQTT_DATA=${directory}`];
    super([...host.wrapper, ...environment, process.execPath, MAIN, socketPath]);
    this.#pairings = Object.entries(devices).map(([name, device], index) => ({
      name,
      device,
      address: index + 1,
    }));
    writeFileSync(join(directory, "configuration.yaml"), JSON.stringify(configurationOf(this.#pairings)));
    writeFileSync(join(directory, "database.db"), databaseOf(this.#pairings));
    for (const pairing of this.#pairings) this.#listenTo(pairing);
    const server = createServer((socket) => this.#serve(socket)).listen(socketPath);
    cleanup.add(async () => {
      await this.kill();
      server.close();
    });
  }

  /** Resolves once it has published its cache. */
  run(): Promise<void> {
    return this.start((log) => log.includes("Zigbee2MQTT started!"));
  }

  /** How many messages it has published on a topic below `zigbee2mqtt/`, in all its runs. */
  countPublished(topic: string): number {
    return this.log.split(`MQTT publish: topic 'zigbee2mqtt/${topic}'`).length - 1;
  }

  #listenTo({ address, device }: Pairing): void {
    device.transmit = (notification) => {
      if (device.isInRange) this.#send({ ...notification, address, sequence: this.#sequence++ % 256 });
    };
  }

  #serve(socket: Socket): void {
    this.#radio = socket;
    createInterface({ input: socket })
      // A bridge that is killed resets the connection.
      .on("error", () => socket.destroy())
      .on("line", (line) => {
        const request = JSON.parse(line) as Request;
        const { address, sequence } = request;
        const attributes = this.#pairings.find((each) => each.address === address)?.device.receive(request);
        this.#send({ type: "answer", address, sequence, attributes });
      });
  }

  #send(frame: DeviceFrame): void {
    if (this.#radio?.writable) this.#radio.write(`${JSON.stringify(frame)}\n`);
  }
}

function configurationOf(pairings: readonly Pairing[]): object {
  const devices = pairings.map(({ address, name }) => [ieeeAddressOf(address), { friendly_name: name }]);
  return {
    version: 5,
    mqtt: {
      server: `mqtt://127.0.0.1:${BROKER.plainPort}`,
      user: BROKER.userName,
      password: BROKER.password,
    },
    homeassistant: { enabled: true },
    availability: { enabled: true },
    advanced: { log_output: ["console"] },
    devices: Object.fromEntries(devices),
  };
}

/** zigbee-herdsman's database, as pairing leaves it. */
function databaseOf(pairings: readonly Pairing[]): string {
  const coordinator = { ...entryOf(COORDINATOR_ADDRESS, []), type: "Coordinator" };
  const devices = pairings.map(({ address, device: { model } }) => ({
    ...entryOf(address, model.clusters),
    modelId: model.modelId,
    type: model.hasBattery ? "EndDevice" : "Router",
    powerSource: model.hasBattery ? "Battery" : "Mains (single phase)",
  }));
  return [coordinator, ...devices].map((entry) => JSON.stringify(entry)).join("\n");
}

function entryOf(address: number, inClusterList: readonly number[]): object {
  const endpoint = {
    epId: 1,
    profId: HOME_AUTOMATION_PROFILE,
    inClusterList,
    outClusterList: [],
    clusters: {},
  };
  return {
    id: address + 1,
    ieeeAddr: ieeeAddressOf(address),
    nwkAddr: address,
    endpoints: { 1: endpoint },
    interviewCompleted: true,
    lastSeen: Date.now(),
  };
}
