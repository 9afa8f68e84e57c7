// What must hold once the mesh has settled after churn.
import { isDeepStrictEqual } from "node:util";
import type { Template } from "@pi-controller/templates/contract";
import type { Home } from "../bad-days/home.ts";
import type { Pi } from "../bad-days/pi.ts";
import { type Edit, firstNameOf } from "./churn.ts";

type Fields = Readonly<Record<string, unknown>>;
type Item = Fields & { readonly name: string };

/** What one node lists. */
interface Listing {
  /** With the keys of `Edit`. */
  readonly resources: readonly (readonly [key: string, fields: Fields])[];
  readonly heldPins: readonly string[];
  /** The conflicts and failed changes, as JSON. Each waits for a person. */
  readonly undecided: readonly string[];
}

/** @returns a line for each violation */
export async function violationsAfter(home: Home, edits: readonly Edit[]): Promise<string[]> {
  const [listing, ...others] = (await Promise.all(home.pis.map(listingAt))) as [Listing, ...Listing[]];
  const { heldPins, resources } = listing;
  const differences = others.flatMap((other) => {
    const [first, second] = [texts(resources), texts(other.resources)];
    return [...first, ...second].filter((text) => !first.includes(text) || !second.includes(text));
  });
  return [
    ...differences.map((text) => `not on every node: ${text}`),
    ...repeated(resources.map(([key]) => key)).map((key) => `twice: ${key}`),
    ...repeated(heldPins).map((pin) => `two holders: ${pin}`),
    ...texts(resources.filter(([, { pending }]) => pending && !hasFailed(pending))).map(
      (text) => `pending: ${text}`,
    ),
    ...brokenRules(listing, edits),
    ...edits.flatMap((edit) => lossesOf(edit, edits, listing)),
    ...edits.filter(({ outcome }) => outcome === "internal error").map(({ key }) => `internal error: ${key}`),
  ];
}

async function listingAt(pi: Pi): Promise<Listing> {
  const itemsOf = async <Each = Item>(path: string) =>
    (await pi.send<{ items: Each[] }>(`GET ${path}`)).items;
  const { items: devices, unlisted = [] } = await pi.send<{ items: Item[]; unlisted?: Item[] }>(
    "GET devices",
  );
  const rules = await itemsOf("rules");
  const templates = await itemsOf<Template>("node-templates");
  const pins = await itemsOf<{ node: string; resource: string; state: string }>("pins");
  const resources: Listing["resources"] = [
    ...devices.map(
      ({ displayName, name, node, pending, room }) =>
        [`device ${firstNameOf(name)}`, { name, node, displayName, room, pending }] as const,
    ),
    ...unlisted.map((pending) => [`change ${JSON.stringify(pending)}`, { pending }] as const),
    ...rules.map(
      ({ actions, displayName, enabled, name, pending }) =>
        [`rule ${name}`, { displayName, enabled, actions, pending }] as const,
    ),
    // No node has a reason to fail at a template, so any other state than `applied` counts as pending.
    ...templates.map(({ devices: [pump], name, nodes }) => {
      const behind = nodes.filter(({ state }) => state !== "applied");
      return [
        `template ${name}`,
        { room: pump?.["room"], pending: behind.length > 0 && JSON.stringify(behind) },
      ] as const;
    }),
  ];
  return {
    resources,
    heldPins: pins
      .filter(({ state }) => state === "granted")
      .map(({ node, resource }) => `${node} ${resource}`),
    undecided: [
      ...(await itemsOf("conflicts")).map((conflict) => JSON.stringify(conflict)),
      ...texts(resources.filter(([, { pending }]) => hasFailed(pending))),
    ],
  };
}

function hasFailed(pending: unknown): boolean {
  return typeof pending === "object" && /"problem":"/.test(JSON.stringify(pending));
}

/** A rule keeps its device through renames and moves. */
function brokenRules({ resources }: Listing, edits: readonly Edit[]): string[] {
  const names = resources.map(([, { name }]) => name);
  return resources.flatMap(([key, { actions = [] }]) =>
    (actions as { device: string }[])
      .filter(
        ({ device }) =>
          !names.includes(device) && !mayBeAbsent(`device ${firstNameOf(device)}`, edits, resources),
      )
      .map(({ device }) => `${key} has lost ${device}`),
  );
}

/** Whether a device is gone, and somebody has deleted it or its creation has failed. */
function mayBeAbsent(key: string, edits: readonly Edit[], resources: Listing["resources"]): boolean {
  const isDeleted = edits.some(
    (edit) => edit.key === key && edit.sets["exists"] === false && edit.outcome !== "refused",
  );
  const hasFailedChange = resources.some(([each]) => each.startsWith("change") && mentions(each, key));
  return !resources.some(([each]) => each === key) && (isDeleted || hasFailedChange);
}

/** An acknowledged edit is in effect, unless one that may have come later has replaced it, or a person has to decide. */
function lossesOf(edit: Edit, edits: readonly Edit[], { resources, undecided }: Listing): string[] {
  const { key, outcome, sets, startMs } = edit;
  if (outcome !== "done" || undecided.some((text) => mentions(text, key))) return [];
  const rivals = edits.filter((other) => other !== edit && other.key === key && other.outcome !== "refused");
  const found = resources.find(([each]) => each === key)?.[1];
  const actual: Fields = { ...found, exists: found !== undefined };
  const isMoved = rivals.some((other) => "node" in other.sets && !("exists" in other.sets));
  const isExcused = (field: string): boolean =>
    rivals.some((other) => other.endMs >= startMs && (field in other.sets || "exists" in other.sets)) ||
    (field !== "exists" && key.startsWith("device") && mayBeAbsent(key, edits, resources)) ||
    (isMoved && ["displayName", "room"].includes(field));
  return Object.entries(sets)
    .filter(([field, value]) => !isDeepStrictEqual(actual[field], value) && !isExcused(field))
    .map(([field, value]) => `lost: ${key} ${field}=${String(value)}; it has ${JSON.stringify(actual)}`);
}

function mentions(text: string, key: string): boolean {
  return new RegExp(`\\b${key.split(" ")[1]}\\b`).test(text);
}

function texts(resources: Listing["resources"]): string[] {
  return resources.map(([key, fields]) => `${key} ${JSON.stringify(fields)}`);
}

function repeated(all: readonly string[]): string[] {
  return all.filter((each, index) => all.indexOf(each) !== index);
}
