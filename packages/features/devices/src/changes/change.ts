// What a signed change of a device means.

import { hash } from "node:crypto";
import { type DeviceNames } from "@pi-controller/device-model";
import { canonicalJson } from "@pi-controller/document";
import { type Access, parseJson } from "@pi-controller/schema";
import { type DeviceSettings, deviceSchema } from "../contract/index.ts";
import type { DeviceRecord } from "../records.ts";
import { moveOf } from "./pending-move.ts";
import type { Change } from "./resource.ts";

export type Part = Change["part"];

/** As much of a device as a change decides. */
export type Version = Pick<DeviceRecord, "id" | "settings"> & { readonly name?: string };

/** The fingerprint of a device that does not exist. */
export const ABSENT = "none";

export const LABELS = ["confirm", "displayName", "icon", "room", "show"] as const;

const settingsSchema = deviceSchema.shape.settings.strict();

/** The settings that belong to one part. */
export function partOf(settings: DeviceSettings, part: Part): Partial<DeviceSettings> {
  return Object.fromEntries(
    Object.entries(settings).filter(
      ([name]) => LABELS.some((label) => label === name) === (part === "labels"),
    ),
  );
}

/** Takes one part from `source`, and the other from `settings`. */
export function withPart(settings: DeviceSettings, part: Part, source: DeviceSettings): DeviceSettings {
  const [wiring, labels] = part === "wiring" ? [source, settings] : [settings, source];
  return { ...partOf(wiring, "wiring"), ...partOf(labels, "labels"), kind: wiring.kind };
}

export function fingerprintOf(version: Version | undefined, part: Part): string {
  if (version === undefined) return ABSENT;
  if (part === "name") return fingerprintOfName(version);
  return hash("sha256", canonicalJson([version.id, partOf(version.settings, part)])).slice(0, 16);
}

export function fingerprintOfName({ id, name }: Pick<Version, "id" | "name">): string {
  return hash("sha256", `${id}/${name}`).slice(0, 16);
}

/** The device as the change's author wants it. Undefined for a deletion or a rename, and for settings of a later release. */
export function wantedBy({ id, text }: Pick<Change, "id" | "text">): Version | undefined {
  const settings = text === null ? undefined : settingsSchema.safeParse(parseJson(text)).data;
  return settings && { id, settings };
}

/** Whether the device comes back from elsewhere to a node that has not let go of it yet. That node keeps its copy, and brings it up to date. */
export function isReturn(change: Change): boolean {
  return change.replaces[0] !== ABSENT && (moveOf(change)?.from ?? change.node) !== change.node;
}

/** Whether a node that has this version of the device has nothing to do. The labels of a deleted device do not matter. */
export function isSatisfied(change: Change, held: Version | undefined): boolean {
  const { id, part, text } = change;
  // A cancelled rename asks for the name that the device had first, and has nothing to undo if the device is gone.
  if (part === "name")
    return held?.id === id ? held.name === change.name : change.replaces[0] === fingerprintOfName(change);
  if (part === "labels" && held?.id !== id) return true;
  if (held === undefined) return text === null;
  return !isReturn(change) && fingerprintOf(held, part) === fingerprintOf(wantedBy(change), part);
}

/** Whether the change's author has seen this version. If not, it was edited in the meantime, or what they saw was forged. */
export function replaces(change: Change, held: Version | undefined): boolean {
  return change.replaces.includes(fingerprintOf(held, change.part));
}

/** The labels of this version, if a deletion or a return drops them, and its author has seen others. */
export function labelsLostBy(change: Change, held: Version | undefined): Partial<DeviceSettings> | undefined {
  if (held === undefined || change.labelsSeen === undefined) return undefined;
  const known = [change.labelsSeen, fingerprintOf(outcomeOf(change, held), "labels")];
  return known.includes(fingerprintOf(held, "labels")) ? undefined : partOf(held.settings, "labels");
}

/** The device after the change. One that it creates also takes the other part from it, and so does a return with new labels. */
export function outcomeOf(change: Change, held: Version | undefined): Version | undefined {
  const wanted = wantedBy(change);
  if (wanted === undefined || held?.id !== wanted.id) return wanted;
  if (isReturn(change) && fingerprintOf(wanted, "labels") !== change.labelsSeen) return wanted;
  return { id: held.id, settings: withPart(held.settings, change.part, wanted.settings) };
}

export function actionOf(change: Change): "create" | "delete" | "update" {
  if (change.text === null) return "delete";
  return change.replaces[0] === ABSENT || isReturn(change) ? "create" : "update";
}

/** The device's node also checks the signer's rights with `demandEffects`. */
export function rightToMake(change: Change): Pick<Access, "name" | "resource" | "verb"> {
  // Rights for the former name end with the rename, so they cannot be what allows it.
  const verb = change.part === "name" ? "create" : actionOf(change);
  return { verb, resource: "devices", ...(verb !== "create" && { name: change.name }) };
}

/** What every node demands of a change's signer. */
export function rightsToSign(change: Change): Access[] {
  const { departures = [], name } = change;
  const toLeave = { verb: "delete", resource: "devices", name } as const;
  return [rightToMake(change), ...(departures.length > 0 || isReturn(change) ? [toLeave] : [])];
}

export function describeChange(
  { formerName, name, part, text }: Change,
  names: Pick<DeviceNames, "nameOf">,
): string {
  if (part === "name") return `Renaming of the device ${formerName} to ${name}`;
  return describeDevice(names.nameOf(name), { isDeleted: text === null });
}

export function describeDevice(name: string, { isDeleted }: { readonly isDeleted: boolean }): string {
  return isDeleted ? `Deletion of the device ${name}` : `Device ${name}`;
}
