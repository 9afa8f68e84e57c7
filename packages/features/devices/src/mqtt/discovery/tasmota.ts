// Reads the messages of Tasmota's xdrv_12_discovery.ino.
import { parsePayload } from "@pi-controller/schema/payload";
import * as z from "zod";
import type { DeviceSettings, MqttAddress } from "../../contract/index.ts";
import { within } from "../dialects/dialect.ts";
import { probePathOf } from "../dialects/tasmota-probes.ts";
import { type Candidate, type Heard, jsonOn, LAMP, type Quantity, sensorWith, titled } from "./found.ts";

const numbers = z.array(z.number()).max(64).default([]);
const configSchema = z.object({
  dn: z.string(),
  fn: z.array(z.string().nullable()).default([]),
  md: z.string().default(""),
  hn: z.string().default(""),
  mac: z.string().default(""),
  t: z.string(),
  ft: z.string().default("%prefix%/%topic%/"),
  rl: numbers,
  swc: numbers,
  swn: z.array(z.string().nullable()).default([]),
  btn: numbers,
  sho: numbers,
  state: z.array(z.string()).default([]),
  lt_st: z.number().default(0),
  dslp: z.number().default(0),
});
type Config = z.infer<typeof configSchema>;

/** The values of `rl`. A shutter has two relays. */
const [RELAY, LIGHT, SHUTTER] = [1, 2, 3];
/** The bit of `sho` that `ShutterInvert` sets. */
const INVERTED = 1;
/** Energy, pulse counters, and the registers of a smart meter by their usual names or OBIS codes. */
const TOTAL = /^COUNTER\.|\.(total(_in|_out)?|ExportActive|[12][_.]8[_.]\d)(\.\d+)?$/i;
const UNITS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    Power: "W",
    Total: "kWh",
    ExportActive: "kWh",
    Voltage: "V",
    Current: "A",
    Humidity: "%",
    Illuminance: "lx",
    CarbonDioxide: "ppm",
    Distance: "cm",
  }),
);

export function findTasmota(heard: Heard): Candidate[] {
  return jsonOn(heard, /^(tasmota\/discovery\/[^/]+)\/config$/).flatMap(([parent, json]) => {
    const config = configSchema.safeParse(json).data;
    if (config === undefined) return [];
    const { dn, dslp, ft, hn, mac, md, t } = config;
    const fullTopic = ft.replace("%topic%", t).replace("%hostname%", hn).replace("%id%", mac.slice(-6));
    const mqtt = { tasmota: fullTopic.replace(/^%prefix%\//, "").replace(/\/$/, "") };
    const sensors = [...quantitiesOf(heard.get(`${parent}/sensors`) ?? "")].flatMap(([chip, quantities]) =>
      sensorWith(quantities, {
        displayName: titled(dn, chip),
        mqtt: { ...mqtt, ...(dslp === 1 && { sleeps: true }) },
      }),
    );
    return [...partsOf(config, mqtt), ...sensors].map((settings) => ({
      description: titled("Tasmota", md),
      settings,
    }));
  });
}

function partsOf(
  { btn, dn, fn, lt_st: lightType, rl, sho, state, swc, swn }: Config,
  address: MqttAddress,
): DeviceSettings[] {
  const at = (index: number): MqttAddress => (index === 0 ? address : { ...address, part: index + 1 });
  const words = stateWordsOf(state);
  const relays = rl.flatMap((type, index): DeviceSettings[] => {
    const place = {
      displayName: titled(fn[index] || titled(dn, index + 1)),
      mqtt: { ...at(index), ...words },
    };
    if (type === LIGHT) return [{ kind: lightType > 0 ? "dimmer" : "switch", ...place, ...LAMP }];
    return type === RELAY ? [{ kind: "switch", ...place }] : [];
  });
  const shutters = Array.from(
    { length: rl.filter((type) => type === SHUTTER).length / 2 },
    (_, index): DeviceSettings => ({
      kind: "cover",
      displayName: titled(dn, "shutter", index + 1),
      mqtt: at(index),
      ...(((sho[index] ?? 0) & INVERTED) !== 0 && { invertPosition: true }),
    }),
  );
  const contacts = swc.flatMap((mode, index): DeviceSettings[] => {
    const field = swn[index] ?? `Switch${index + 1}`;
    return mode < 0
      ? []
      : [{ kind: "contact", displayName: titled(dn, field), mqtt: { ...address, field, ...words } }];
  });
  const buttons = btn.flatMap((isUsed, index): DeviceSettings[] =>
    isUsed === 1 ? [{ kind: "button", displayName: titled(dn, "button", index + 1), mqtt: at(index) }] : [],
  );
  return [...relays, ...shutters, ...contacts, ...buttons];
}

/** `StateText` changes the words in its reports. */
function stateWordsOf([stateOff = "OFF", stateOn = "ON"]: readonly string[]): MqttAddress {
  return stateOff === "OFF" && stateOn === "ON" ? {} : { stateOn, stateOff };
}

/** By chip. */
function quantitiesOf(payload: string): Map<string, Quantity[]> {
  const fields = within(parsePayload(payload), "sn");
  const degrees = `°${fields["TempUnit"] ?? "C"}`;
  const units = new Map([
    ...UNITS,
    ["Temperature", degrees],
    ["DewPoint", degrees],
    ["Pressure", String(fields["PressureUnit"] ?? "hPa")],
  ]);
  const quantities = Object.entries(fields).flatMap(([path, value]) => {
    const [chip = "", quantity, ...indexes] = path.split(".");
    if (typeof value !== "number" || quantity === undefined || chip.startsWith("Shutter")) return [];
    if (chip === "ENERGY" && !units.has(quantity)) return [];
    return {
      chip,
      name: [quantity, ...indexes].join("_"),
      path: probePathOf(path, fields) ?? path,
      unit: units.get(quantity),
      isTotal: TOTAL.test(path),
    };
  });
  return Map.groupBy(
    quantities.toSorted((one, other) => Number(one.isTotal) - Number(other.isTotal)),
    ({ chip }) => chip,
  );
}
