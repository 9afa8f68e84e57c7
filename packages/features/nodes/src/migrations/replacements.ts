// Reads the replacements that release 0.3.0 has stored. It had a handover `interfaces` in place of the backup part `buses`.
import { belongsTo, type Step } from "@pi-controller/feature/recovery";
import { boardSchema } from "@pi-controller/schema";
import type { FormerNode } from "../replacement/records.ts";

const INTERFACES = { name: "interfaces" };
/** The devices that the old node's kernel had. */
const interfacesSchema = boardSchema.pick({
  family: true,
  i2cBuses: true,
  pwmChips: true,
  spiDevices: true,
  uarts: true,
});

export function currentSteps(steps: readonly Step[]): Step[] {
  return steps.filter((step) => !belongsTo(INTERFACES, step));
}

/** The saved value of a handover that the record does not have under its present name. */
export function translatedValue({ name, node, saved }: FormerNode, handover: string): unknown {
  const board = handover === "buses" ? interfacesSchema.safeParse(saved[INTERFACES.name]).data : undefined;
  if (board === undefined) return undefined;
  const { family, i2cBuses, pwmChips, spiDevices, uarts = [] } = board;
  const isOn = { i2c: i2cBuses.includes(1), spi: spiDevices.includes("0.0"), uart: uarts.length > 0 };
  const enabled = Object.entries(isOn).flatMap(([bus, wasOn]) => (wasOn ? [bus] : []));
  const value = { enabled, board: { family, pwmChips: pwmChips.length } };
  return { data: [{ node, name, value }], doubts: [] };
}
