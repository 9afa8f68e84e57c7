// What happens in the house: people switch things, doors open, and the weather changes.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setDevice } from "@pi-controller/devices/contract";
import { BASE_TOPIC } from "../house/install.ts";
import { INPUT_GPIOS, RUNNING_WATER } from "../house/rooms.ts";
import type { Turn } from "./workload.ts";

const OUTPUTS = ["hall-light", "holiday", "pump", "valve", "reading-lamp"];
/** Turns between two changes of the weather. */
const SPELL = 10;
/** These are on opposite sides of each rule's and thermostat's threshold. */
const COLD_NIGHT = ["bme280 temperature=2", "sht3x temperature=-20", "bh1750 illuminance=0"];
const HOT_DAY = ["bme280 temperature=33", "sht3x temperature=-5", "bh1750 illuminance=20000"];

export function toggleOutput({ anyMember, number }: Turn): Promise<unknown> {
  return anyMember().client.call(setDevice, {
    name: OUTPUTS[number % OUTPUTS.length] ?? "",
    value: "toggle",
  });
}

/** The inputs count the turns in binary, so the door opens often and the cellar floods seldom. */
export async function changeInputs({ mesh, number }: Turn): Promise<void> {
  const levels = INPUT_GPIOS.map((gpio, bit) => `GPIO${gpio} ${(number >> bit) % 2 === 0 ? "high" : "low"}`);
  const weather = Math.floor(number / SPELL) % 2 === 0 ? COLD_NIGHT : HOT_DAY;
  for (const { dataDirectory } of mesh.members) {
    writeFileSync(join(dataDirectory, "simulated-pins"), [...levels, RUNNING_WATER].join("\n"));
    writeFileSync(join(dataDirectory, "simulated-sensors"), weather.join("\n"));
  }
}

/** Dims a lamp as Home Assistant would. */
export function commandByMqtt({ mesh: { house }, number }: Turn): Promise<void> {
  return house.broker.publish(`${BASE_TOPIC}/devices/reading-lamp/set`, String(number % 101));
}
