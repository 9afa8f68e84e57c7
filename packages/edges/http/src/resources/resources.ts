// Everything that can be read and saved again. Procedures are given by name, so that this module loads no feature.
import { isDeepStrictEqual } from "node:util";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import { fieldError } from "@pi-controller/schema";
import { type Fields, isAsShown, isFields } from "./merge-patch.ts";

export interface Resource {
  /** For summaries and errors, such as "a device's settings". */
  readonly title: string;
  readonly read: string;
  /** It merges if it is bound to PATCH, and replaces if it is bound to PUT. The edge derives the other method. */
  readonly save: string;
  readonly create?: string;
  readonly remove?: string;
  /** Saving creates it. */
  readonly isCreated?: true;
  /** It is this field of what `read` returns, and the edge derives its GET. */
  readonly within?: string;
  /** GET shows its settings in this field, and a body may have them there or at the top. */
  readonly nested?: string;
  /** The field that GET shows as null while nothing is set. */
  readonly unsetBy?: string;
  /**
   * Translates the fields that GET shows differently from how they are saved. It is pure, and keeps null and unknown fields.
   *
   * @param body any part of what GET shows, or of the input
   * @param current what GET shows now; empty if the request has not needed it
   * @throws MeshError INVALID_ARGUMENT for an edit that would be lost
   */
  translate?(body: Fields, current: Fields): Fields;
  /** Whether `translate` needs the current state for this body of a PUT, which is otherwise not read. */
  readonly needsCurrent?: (body: Fields) => boolean;
  /** Drops the defaults that GET shows like settings. */
  withoutFilledIn?(body: Fields): Fields;
  /** @returns the input with which `read` finds the object that a request means, if that is another of the same name */
  namesakeIn?(sent: Fields, first: Fields): Fields | undefined;
  /** For a procedure that merges: the value that removes a field, if it is not null. With undefined, a PUT may leave the field out. */
  readonly cleared?: Fields;
  /** Instead of `cleared`: makes the procedure remove some fields. */
  remover?(this: void, input: Fields, names: readonly string[]): Fields;
  /** Instead of `cleared`: the fields that make the procedure replace. */
  readonly replacing?: Fields;
}

/** Those whose procedures are not the standard ones of a declared kind, or that show their settings in another shape. */
const LISTED: readonly Resource[] = [
  {
    title: "an alert channel",
    read: "alerts.get-channel",
    save: "alerts.update-channel",
    create: "alerts.create-channel",
    remove: "alerts.delete-channel",
    translate: channelFields,
    cleared: { delaySeconds: 60, paused: false },
  },
  { title: "the backup schedule", read: "backups.list", within: "schedule", save: "backups.schedule" },
  { title: "the clock's settings", read: "clock.get", save: "clock.after-boot" },
  {
    title: "a cluster's description",
    read: "clusters.get",
    save: "clusters.update",
    create: "clusters.create",
    remove: "clusters.delete",
  },
  {
    title: "the window for Debian's updates",
    read: "debian-updates.list",
    within: "window",
    save: "debian-updates.schedule",
    remove: "debian-updates.unschedule",
    isCreated: true,
  },
  {
    title: "a cluster app's backup policy",
    read: "deployments.backups",
    within: "policy",
    save: "deployments.set-backups",
  },
  {
    title: "a device's settings",
    read: "devices.get",
    save: "devices.update",
    create: "devices.create",
    remove: "devices.delete",
    namesakeIn: ({ node }, { duplicates }) =>
      Array.isArray(duplicates) && duplicates.includes(node) ? { node } : undefined,
    nested: "settings",
    translate: deviceFields,
    remover: (input, names) => ({ ...input, unset: [input["unset"] ?? [], names].flat() }),
    replacing: { replace: true },
  },
  {
    title: "a flag",
    read: "flags.get",
    save: "flags.set",
    remove: "flags.delete",
    isCreated: true,
    cleared: { type: undefined, value: undefined, description: "", overrides: [] },
  },
  {
    title: "the mesh's location",
    read: "location.get",
    save: "location.set",
    remove: "location.clear",
    unsetBy: "location",
    translate: locationFields,
  },
  {
    title: "the settings of log forwarding",
    read: "log-forwarding.get",
    save: "log-forwarding.set",
    remove: "log-forwarding.disable",
    nested: "settings",
    unsetBy: "settings",
  },
  {
    title: "the mesh's virtual address",
    read: "mesh-address.get",
    save: "mesh-address.set",
    remove: "mesh-address.remove",
    unsetBy: "address",
  },
  {
    title: "the MQTT connection",
    read: "mqtt.get",
    save: "mqtt.set",
    remove: "mqtt.delete",
    nested: "connection",
    unsetBy: "connection",
  },
  {
    title: "a node template",
    read: "node-templates.get",
    save: "node-templates.set",
    remove: "node-templates.delete",
    isCreated: true,
  },
  { title: "a node's boot levels", read: "nodes.boot-levels", save: "nodes.set-boot-levels" },
  {
    title: "a node's name and labels",
    read: "nodes.get",
    save: "nodes.update",
    create: "nodes.register",
    remove: "nodes.remove",
    cleared: { labels: {} },
  },
  {
    title: "the protection of a node's system partition",
    read: "nodes.protection",
    save: "nodes.protect",
    translate: protectionFields,
    needsCurrent: (body) => "afterRestart" in body,
  },
  { title: "the safety policy", read: "pin-policy.get", save: "pin-policy.set" },
  {
    title: "a namespace's pin quota",
    read: "pin-quotas.get",
    save: "pin-quotas.set",
    remove: "pin-quotas.remove",
    isCreated: true,
  },
  {
    title: "a node's protection from restarts",
    read: "power.protection",
    save: "power.protect",
    remove: "power.unprotect",
    isCreated: true,
  },
  {
    title: "a namespace's quota",
    read: "quotas.get",
    save: "quotas.set",
    remove: "quotas.delete",
    isCreated: true,
  },
  {
    title: "a role",
    read: "roles.get",
    save: "roles.put",
    remove: "roles.remove",
    isCreated: true,
    cleared: { description: "" },
  },
  {
    title: "a rule",
    read: "rules.get",
    save: "rules.update",
    create: "rules.create",
    remove: "rules.delete",
    withoutFilledIn: withoutDefaultOnStale,
  },
  { title: "the policy for second factors", read: "second-factor.get-policy", save: "second-factor.require" },
  {
    title: "the offer of a Service",
    read: "service-offers.get",
    save: "service-offers.set",
    remove: "service-offers.delete",
    isCreated: true,
    translate: offerFields,
  },
  { title: "the mesh's time zone", read: "time-zone.get", save: "time-zone.set", unsetBy: "timeZone" },
  {
    title: "automatic catching up",
    read: "upgrades.list",
    within: "catchUp",
    save: "upgrades.enable-catch-up",
    remove: "upgrades.disable-catch-up",
    isCreated: true,
  },
  {
    title: "a user's settings",
    read: "users.get",
    save: "users.update",
    create: "users.create",
    remove: "users.remove",
    cleared: { roles: [], disabled: false },
  },
];

/** The listed resources, and those of the declared kinds among these procedures. */
export function resourcesAmong(
  definitions: readonly Pick<ProcedureDefinition, "name" | "saves">[],
): Resource[] {
  const unlisted = definitions.filter(({ name }) => !LISTED.some(({ save }) => save === name));
  return [...LISTED, ...unlisted.flatMap(({ name, saves }) => (saves ? [{ ...saves, save: name }] : []))];
}

/** What a resource's operations and SDK methods are named by: `alerts` and `Channel` make `alertsSaveChannel`. */
export function namesOfResource({ read, within = "" }: Resource): { noun: string; part: string } {
  const [noun = "", verb = ""] = read.split(".");
  const camelCase = (text: string) => text.replace(/-+(.?)/g, (_all, letter: string) => letter.toUpperCase());
  return { noun: camelCase(noun), part: camelCase(`-${verb.replace(/^(get|list)/, "")}-${within}`) };
}

/** These take a dry run too, although GET does not show all that they save. */
export const otherDryRuns: readonly string[] = [
  "apps.delete",
  "apps.up",
  "jobs.delete",
  "jobs.submit",
  "updates.disable",
  "updates.enable",
];

/** Otherwise a PATCH could not make the default explicit. */
function withoutDefaultOnStale(body: Fields): Fields {
  const { defaultOnStale, onStale, ...others } = body;
  return defaultOnStale !== undefined && defaultOnStale === onStale ? others : body;
}

/** What is saved applies after a restart. GET shows it as `afterRestart`, and the present state as `protected`. */
function protectionFields(body: Fields, current: Fields): Fields {
  const isEdited = "protected" in body && body["protected"] !== current["protected"];
  return "afterRestart" in body && !isEdited ? { ...body, protected: body["afterRestart"] } : body;
}

/** GET shows null for an offer without a network, which a PUT leaves out. */
function offerFields(body: Fields): Fields {
  const { network, ...others } = body;
  return network === null && "host" in body ? others : body;
}

/** A device shows these both at the top and in its settings, and either may be edited. */
const MIRRORED = ["displayName", "room", "class", "confirm"];
/** The other settings that a device also shows at the top, where they are read-only, and some have another shape. */
const SUMMARISED = [
  "kind",
  "channels",
  "interlock",
  "meter",
  "source",
  "formula",
  "intervalSeconds",
  "virtual",
  "mqtt",
];

function deviceFields(body: Fields, current: Fields): Fields {
  const { settings } = body;
  if (!isFields(settings)) return body;
  const isRepeated = (name: string) =>
    [current[name], settings[name]].some((value) => isAsShown(body[name], value));
  const lost = SUMMARISED.find((name) => name in body && !isRepeated(name));
  if (lost !== undefined)
    throw fieldError(`Invalid body: ${lost}`, lost, "is read-only beside settings: edit it in settings");
  const before = isFields(current["settings"]) ? current["settings"] : {};
  const isEdit = (name: string) =>
    body[name] !== current[name] && [before[name], undefined].includes(settings[name]);
  const isKept = (name: string) => (MIRRORED.includes(name) ? isEdit(name) : !SUMMARISED.includes(name));
  return Object.fromEntries(Object.entries(body).filter(([name]) => isKept(name)));
}

/** The fields of a destination that GET hides. With any of them, a body replaces the whole destination. */
const SECRET = ["url", "host"];

function channelFields({ format, to, ...body }: Fields, current: Fields): Fields {
  const isNew = SECRET.some((name) => name in body);
  const isGiven = (name: string, value: unknown) =>
    ![undefined, null].includes(value as null) &&
    !isDeepStrictEqual(value, []) &&
    (isNew || !isDeepStrictEqual(value, current[name]));
  return {
    ...body,
    ...(isGiven("format", format) && { format }),
    ...(isGiven("to", to) && { to }),
  };
}

function locationFields(body: Fields, current: Fields): Fields {
  const { location } = body;
  if (!isFields(location)) return body;
  const { latitude, longitude, ...unknown } = { ...(current["location"] as Fields | null), ...location };
  return Object.keys(unknown).length > 0 ? body : { ...body, location: [latitude, longitude].join(", ") };
}
