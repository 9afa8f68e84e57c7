import type { BackupPart, PartRestoreRequest } from "@pi-controller/feature/backup";
import * as z from "zod";
import { devicesCollection, valuesCollection } from "./records.ts";
import {
  type BackupComponents,
  isOnNewCard,
  type SavedDevice,
  type StartingOutput,
  savedDeviceSchema,
  startingOutputSchema,
} from "./saved-device.ts";

const restoring = () => import("./restoring.ts");
const startingOutputs = () => import("./starting-outputs.ts");

/**
 * Saves the definitions of all devices, including those of nodes that are down, with their ids and protections, the totals of
 * counters, and the run-time values of virtual devices and thermostats.
 */
export function devicesBackupPart(components: BackupComponents): BackupPart<SavedDevice[]> {
  return {
    name: "devices",
    description: "Devices and their settings",
    stepTitle: "Restore device",
    shownNameOf: components.names.nameOf,
    schema: z.array(savedDeviceSchema),
    save: async () => (await restoring()).devicesToSave(components),
    async ofNode({ id }, earlier = []) {
      const gone = earlier.filter(({ name }) => components.catalog.find(name) === undefined);
      return [...(await (await restoring()).devicesOf(components, id)), ...gone];
    },
    remarks(saved, request) {
      const shown = saved.map((device) => ({ ...device, name: components.names.nameOf(device.name) }));
      return [...meterRemarks(shown), ...(isOnNewCard(request) ? readingRemarks(shown) : [])];
    },
    takeOver: async (saved) => (await restoring()).takeOverDevices(components, saved),
    compare: async (saved, request) => (await restoring()).compareDevices(components, saved, request),
    summarize(saved, name) {
      const device = saved.find((each) => each.name === name);
      return device && `${device.settings.kind} on ${device.nodeName}`;
    },
    fromNewerCopy(copy) {
      const { self: node } = components.network;
      const nodeName = components.membership.nameOf(node);
      const stored = copy.all(devicesCollection).filter(({ definedByRule }) => definedByRule === undefined);
      return stored.map(({ id, name, protection, settings, tripsByDefault }) => {
        const values = copy.all(valuesCollection).find((each) => each.id === id)?.values;
        return { id, name, node, nodeName, settings, protection, tripsByDefault, ...(values && { values }) };
      });
    },
  };
}

function meterRemarks(saved: readonly SavedDevice[]): string[] {
  return saved
    .filter(({ settings }) => settings.kind === "counter" && settings.meter !== undefined)
    .map(({ name, total }) => {
      const origin =
        total === undefined ? "its start count" : `its last known total, ${total.count} ${total.unit}`;
      return `The meter ${name} continues from ${origin}. If the real one shows more, choose Set count on its page.`;
    });
}

/**
 * No reading is restored, because a block must not trust the level that a tank had days ago. Most sensors soon send a new
 * one, but one that never goes stale may report only when its value changes.
 */
function readingRemarks(saved: readonly SavedDevice[]): string[] {
  const names = saved.filter(({ settings }) => settings.staleAfterSeconds === null).map(({ name }) => name);
  if (names.length === 0) return [];
  return [
    `These sensors have no value until they next report, and blocks that read them hold until then, so make them report: ${names.join(", ")}.`,
  ];
}

/** A restored output begins off. This part switches it on afterwards, when its rules and thermostats are back. */
export function outputsBackupPart(components: BackupComponents): BackupPart<StartingOutput[]> {
  return {
    name: "outputs",
    description: "Which outputs are switched on after a restore",
    stepTitle: "Switch on",
    shownNameOf: components.names.nameOf,
    schema: z.array(startingOutputSchema),
    async save() {
      const saved = (await startingOutputs()).outputsToStart(components);
      return saved.length === 0 ? undefined : saved;
    },
    async ofNode({ id }, earlier = []) {
      if (!components.membership.all().includes(id)) return earlier;
      return (await startingOutputs()).outputsToStart(components).filter(({ node }) => node === id);
    },
    compare: async (saved, request) =>
      (await startingOutputs()).compareOutputs(
        components,
        mayStart(request) ? saved.filter(startsOn) : [],
        request,
      ),
    remarks(saved, request) {
      const names = saved
        .filter((each) => !mayStart(request) || !startsOn(each))
        .map(({ name }) => components.names.nameOf(name));
      if (names.length === 0 || !isOnNewCard(request)) return [];
      return [`These outputs begin off. Switch on those that should run: ${names.join(", ")}.`];
    },
  };
}

function startsOn({ start }: StartingOutput): boolean {
  return start === "on";
}

/** The settings in a replacement come from the old node's own document, which a thief can change. */
function mayStart(request: PartRestoreRequest): boolean {
  return isOnNewCard(request) && !(request.stolen === true && request.occasion === "replacement");
}
