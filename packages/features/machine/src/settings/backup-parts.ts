import type { BackupPart } from "@pi-controller/feature/backup";
import { nodeSettingPart } from "@pi-controller/feature/node-settings";
import * as z from "zod";
import { headerInterfaces } from "../contract/interface-types.ts";
import {
  bootLevelsCollection,
  busesOf,
  type RestartPort,
  readOnlyCollection,
  recordOf,
  type SettingsContext,
  savedBusesSchema,
} from "./saved-settings.ts";

const restoring = () => import("./restoring.ts");

export function busesPart(context: SettingsContext, restart: RestartPort): BackupPart {
  return nodeSettingPart(context.nodes, {
    name: "buses",
    description: "Each node's I2C, SPI, hardware PWM, 1-Wire and UART",
    stepTitle: "Turn on the interfaces of",
    needsPassword: true,
    outlastsMesh: true,
    schema: savedBusesSchema,
    valueOf(node) {
      const buses = busesOf(context, node);
      return buses?.enabled.length === 0 && buses.board === undefined ? undefined : buses;
    },
    describe: ({ enabled }) =>
      `Turn on ${enabled.map((name) => headerInterfaces[name].label).join(", ") || "its interfaces"}`,
    restorationOf: async (...given) => (await restoring()).restoreBuses({ ...context, restart }, ...given),
  });
}

export function bootLevelsPart(context: SettingsContext): BackupPart {
  return nodeSettingPart(context.nodes, {
    name: "boot-levels",
    description: "Which nodes switch their outputs off at boot",
    stepTitle: "Turn on the boot levels of",
    needsPassword: true,
    schema: z.literal(true),
    valueOf: (node) => recordOf(context, bootLevelsCollection, node)?.isOn || undefined,
    describe: () => "Have the firmware switch its outputs off at boot",
    restorationOf: async (_, node, request) => (await restoring()).restoreBootLevels(context, node, request),
  });
}

export function readOnlyPart(context: SettingsContext): BackupPart {
  return nodeSettingPart(context.nodes, {
    name: "read-only-system",
    description: "Which nodes have a read-only system",
    stepTitle: "Turn on the read-only system of",
    needsPassword: true,
    outlastsMesh: true,
    schema: readOnlyCollection.schema,
    valueOf(node) {
      const record = recordOf(context, readOnlyCollection, node);
      return record?.isOn === true ? record : undefined;
    },
    describe: () => "Make its system read-only",
    restorationOf: async (...given) => (await restoring()).restoreReadOnly(context, ...given),
  });
}
