// How the changes of devices that did not take effect are shown to users, and restored.
import { nameOf } from "@pi-controller/device-model";
import { describeChanges } from "@pi-controller/feature/backup";
import type { Conflict, ConflictSide } from "@pi-controller/feature/conflicts";
import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import type { CallContext } from "@pi-controller/procedures";
import type { DeviceCatalog } from "../catalog.ts";
import {
  cancelDeviceChange,
  createDevice,
  deleteDevice,
  describePending,
  type PendingChange,
  renameDevice,
  updateDevice,
} from "../contract/index.ts";
import type { DevicesContext } from "../ports.ts";
import { deviceNotFound } from "../states.ts";
import {
  actionOf,
  describeChange,
  describeDevice,
  fingerprintOf,
  LABELS,
  partOf,
  replaces,
  rightToMake,
  type Version,
  wantedBy,
  withPart,
} from "./change.ts";
import type { NodeChange } from "./node-changes.ts";
import { type OpenChanges, unlistedPendingOf } from "./open-changes.ts";
import type { Change } from "./resource.ts";

export interface ConflictComponents extends Pick<DevicesContext, "calls" | "membership" | "names"> {
  readonly catalog: Pick<DeviceCatalog, "all" | "entries">;
}

/** What a conflict between two changes shows of each. */
export function present({ membership }: ConflictComponents, change: Change): object {
  return { ...wantedContentOf(change), node: membership.nameOf(change.node) };
}

/** The changes that a device's node has refused, because the device was edited there in the meantime. */
export function refusedChanges(components: ConflictComponents, open: OpenChanges): Conflict[] {
  const { name, node, published } = open;
  return overtaken(open).map((change) => ({
    kind: "device",
    key: `${change.wanted.stamp.digest} ${fingerprintOf(published, change.part)}`,
    lost: { description: describeChange(change, components.names), content: wantedContentOf(change) },
    current: {
      description: describeDevice(components.names.nameOf(name), { isDeleted: published === undefined }),
      content: contentOf(change, published),
    },
    page: `devices/${components.names.nameOf(name)}`,
    right: rightToMake(change),
    restore: (call) => restore(components, change, call),
    discard: async (call) => {
      await components.calls.call(cancelDeviceChange, { name, node }, call);
    },
  }));
}

/** Undefined if the change is listed as a conflict instead. */
export function problemOf(components: ConflictComponents, open: OpenChanges): Problem | undefined {
  if (overtaken(open).length === open.parts.length) return undefined;
  const { intended, name: id, node } = open;
  const name = components.names.nameOf(id);
  const pending = unlistedPendingOf(components, open);
  const hasFailed = pending.state === "failed";
  const advice = components.membership.all().includes(node)
    ? adviceFor(pending)
    : `Move the device with pictl devices update ${name} --node NODE, delete it`;
  const formerNodeRemedy = hasFailed
    ? "Remove the cause. Until then, its former node runs it too."
    : "Bring its former node back, or remove that node from the mesh.";
  return {
    key: `device change ${node} ${id}`,
    severity: "warning",
    title: `The device ${name} has ${hasFailed ? "a change that failed" : "a pending change"}`,
    text: describePending(pending, components.membership.nameOf(node)),
    remedy:
      pending.change === "move"
        ? formerNodeRemedy
        : `${advice}, or cancel the change with pictl devices cancel ${name}.`,
    page: intended === undefined ? "devices" : `devices/${name}`,
    right: { verb: "get", resource: "devices", name: id },
    sinceMs: Date.parse(pending.since),
    causes: hasFailed ? [] : [nodeProblemKey(node)],
    isMeshWide: true,
  };
}

/** Only a user can give them to the device on its new node. The problem ends with the next edit of its labels. */
export function lostLabelsProblem(
  { catalog, membership }: ConflictComponents,
  change: Change,
  lost: object | undefined,
): Problem | undefined {
  const { id, labelsSeen, node, text } = change;
  const carried = text === null ? labelsSeen : fingerprintOf(wantedBy(change), "labels");
  const moved = lost && catalog.entries().find(({ record }) => record.id === id);
  if (moved === undefined || fingerprintOf(moved.record, "labels") !== carried) return undefined;
  const [name, formerNode] = [nameOf(moved.info), membership.nameOf(node)];
  const unset = Object.fromEntries(LABELS.map((label) => [label, undefined]));
  const changes = describeChanges(moved.record.settings, { ...unset, ...lost });
  return {
    key: `lost labels ${moved.record.name}`,
    severity: "warning",
    title: `An edit of the device ${name} did not follow its move`,
    text: `It was edited on ${formerNode}, which had not heard of the move yet: ${changes}.`,
    remedy: "Make the edit again.",
    page: `devices/${name}`,
    right: { verb: "get", resource: "devices", name: moved.record.name },
  };
}

function adviceFor({ change, state }: PendingChange): string {
  if (state === "pending") return "Bring its node back";
  return change === "rename" || change === "move-in"
    ? "Remove the cause"
    : "Check the device and save it again";
}

/** A rename that has failed is a problem instead, because the rules that have followed it cannot be applied either. */
function overtaken({ parts, published }: OpenChanges): NodeChange[] {
  return parts
    .filter(
      ({ change, status }) =>
        status.state === "failed" && change.part !== "name" && !replaces(change, published),
    )
    .map(({ change }) => change);
}

function wantedContentOf(change: Change): ConflictSide["content"] {
  return change.part === "name" ? { name: change.name } : contentOf(change, wantedBy(change));
}

function contentOf(change: Change, version: Version | undefined): ConflictSide["content"] {
  if (version === undefined) return null;
  return actionOf(change) === "create" ? version.settings : partOf(version.settings, change.part);
}

/** The change is made again as an ordinary edit, so that it is checked again. */
export async function restore(
  { calls, catalog }: ConflictComponents,
  lost: Change,
  call: CallContext,
): Promise<unknown> {
  const { node, part } = lost;
  // The device may have been renamed since.
  const present = catalog.entries().find(({ record }) => record.id === lost.id);
  const name = present?.record.name ?? lost.name;
  if (part === "name") {
    if (present === undefined) throw deviceNotFound(lost.formerName ?? name);
    return calls.call(renameDevice, { name, newName: lost.name }, call);
  }
  const wanted = wantedBy(lost)?.settings;
  if (wanted === undefined) return calls.call(deleteDevice, { name, node, force: true }, call);
  const namesakes = catalog.all().get(name) ?? [];
  const current = namesakes.find((each) => each.node === node) ?? namesakes[0];
  if (current === undefined)
    return calls.call(createDevice, { ...wanted, name, node, allowPending: true }, call);
  const target = { name, node: lost.move === undefined ? current.node : node, allowPending: true };
  if (part === "labels") {
    // The published wiring could be forged, so it must not become part of the user's request.
    const unset = LABELS.filter((label) => wanted[label] === undefined);
    return calls.call(updateDevice, { ...partOf(wanted, part), ...target, unset }, call);
  }
  const settings = actionOf(lost) === "create" ? wanted : withPart(current.record.settings, part, wanted);
  return calls.call(updateDevice, { ...settings, ...target, replace: true }, call);
}
