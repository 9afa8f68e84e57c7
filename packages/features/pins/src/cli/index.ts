import { type BackgroundWork, command, type FeatureCli } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import {
  clearStop,
  clearStopOfAll,
  getPinQuotaHistory,
  getReservation,
  listPinQuotas,
  listStops,
  removePinQuota,
  reservePin,
  scanI2c,
  setPinMode,
  setPinPolicy,
  setPinQuota,
  stopAllPins,
  stopPins,
  transferI2c,
  transferPin,
  transferSpi,
  undoPinQuota,
  watchPins,
  writePin,
  writePins,
} from "../contract/index.ts";
import { readPinCommand, togglePinCommand } from "./pin-commands.ts";
import { tables } from "./tables.ts";

// For pictl's argument parser, which accepts a reservation as a node and its pin.
export { reservationNames, reservedPins } from "./completion.ts";
export { isPinOfNode, type Reservation, Reservations } from "./reservations.ts";

const queue: BackgroundWork<z.infer<typeof reservePin.output>> = {
  what: "the pin",
  async poll(client, started) {
    if (started.state !== "waiting") return { output: started };
    const reservation = await client.call(getReservation, { id: started.id }).catch((error: unknown) => {
      if (!(error instanceof MeshError) || error.code !== "NOT_FOUND") throw error;
      throw new MeshError(
        "ABORTED",
        `${started.resource} of ${started.nodeName} did not become free in time`,
      );
    });
    return reservation.state === "waiting" ? undefined : { output: reservation };
  },
};

export const cli: FeatureCli = {
  nouns: { "pin-policy": "pins policy", "pin-quotas": "pins quotas" },
  catalogs: {
    quota: {
      sample: "garden",
      list: async (client) =>
        (await client.call(listPinQuotas, {})).items.map(({ namespace }) => ({ id: namespace })),
    },
  },
  references: {
    "pin-quotas namespace": "quota",
  },
  customCommands: {
    "pins read": readPinCommand,
    "pins toggle": togglePinCommand,
  },
  commands: [
    ...tables,
    command(reservePin, { example: "kitchen GPIO17 output --ttl 30s", waitFor: queue }),
    command(setPinMode, { example: "kitchen GPIO17 input,pull=up" }),
    command(transferPin, { example: "kitchen GPIO17 mona" }),
    command(writePin, { name: "pins set" }),
    command(writePins, {
      name: "pins set-batch",
      example: "kitchen/GPIO17,value=high porch/GPIO17,value=low",
      problems: ({ results }) =>
        results.flatMap(({ error }, index) =>
          error === null ? [] : [`Write ${index + 1}: ${error.detail}`],
        ),
    }),
    command(watchPins, { example: "--node kitchen" }),
    command(scanI2c, { example: "kitchen 1" }),
    command(transferI2c, { example: "kitchen i2c-1:0x48 read,length=2" }),
    command(transferSpi, { example: "kitchen spi-0.0 0x01,0x80,0x00" }),
    command(listStops, { emptyText: "No emergency stop is active" }),
    command(stopAllPins, { example: "--reason 'Water leak'", problems: stopProblems }),
    command([stopPins, clearStop], { problems: stopProblems }),
    command(clearStopOfAll, { name: "pins clear-stop-all", problems: stopProblems }),
    command(setPinPolicy, { example: "--on-over-temperature stop" }),
    command(setPinQuota, { example: "garden --pins 4" }),
    command(removePinQuota, { name: "pins quotas delete" }),
    command(getPinQuotaHistory, { example: "garden" }),
    command(undoPinQuota, { example: "garden" }),
  ],
};

function stopProblems({ unconfirmed, unsafe = [] }: z.infer<typeof stopAllPins.output>): readonly string[] {
  return [
    ...unsafe.map((node) => `${node} keeps trying to make its outputs safe. Check its hardware`),
    ...unconfirmed.map(
      (node) => `${node} has not confirmed this. It will apply the change as soon as it reconnects`,
    ),
  ];
}
