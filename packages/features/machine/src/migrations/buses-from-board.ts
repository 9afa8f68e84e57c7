// A node of release 0.3.0 or earlier published no interfaces, but its board lists the devices that its kernel has.
// Its document stays that way if it dies before its upgrade, and so does a backup of that time.
import { type Board, boardSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { InterfaceName } from "../contract/interface-types.ts";

/** Hardware PWM shows only in the number of a board's PWM chips. */
export const pwmHintSchema = boardSchema.pick({ family: true }).extend({ pwmChips: z.int() });

interface Buses {
  readonly enabled: InterfaceName[];
  readonly board?: z.infer<typeof pwmHintSchema> | undefined;
}

export function busesFromBoard({ family, i2cBuses, pwmChips, spiDevices, uarts = [] }: Board): Buses {
  const isOn = { i2c: i2cBuses.includes(1), spi: spiDevices.includes("0.0"), uart: uarts.length > 0 };
  return {
    enabled: (["i2c", "spi", "uart"] as const).filter((name) => isOn[name]),
    ...(pwmChips.length > 0 && { board: { family, pwmChips: pwmChips.length } }),
  };
}

/** The interfaces to turn on, on a node with that board. Some models have a PWM chip for their fan. */
export function savedInterfaces(saved: Buses, board: Board | undefined): readonly InterfaceName[] {
  const isSameModel = saved.board?.family === board?.family;
  const hadPwm = isSameModel && (saved.board?.pwmChips ?? 0) > (board?.pwmChips.length ?? 0);
  return hadPwm ? [...saved.enabled, "pwm"] : saved.enabled;
}
