import type { FeatureContext } from "@pi-controller/feature";
import { isBeingReplaced, type PartRestoreRequest } from "@pi-controller/feature/backup";
import {
  type BackupOptions,
  type PlanContext,
  type RestorePlan,
  secretDigestOf,
} from "@pi-controller/feature/resources";
import type { TargetSpec } from "../contract/target.ts";
import { formerSettingsIn } from "../migrations/targets.ts";
import { targetsCollection } from "../records.ts";
import type { TargetSettings } from "./copy-target.ts";
import { adoptTarget } from "./procedures.ts";
import type { TargetStore } from "./target-store.ts";
import type { Targets } from "./targets.ts";

interface Components extends Pick<FeatureContext, "calls" | "documents" | "nodes"> {
  readonly targetStore: TargetStore;
  readonly targets: Pick<Targets, "all" | "atHome">;
}

/** Backups save where they are copied to, so that the copies go on after a card has died. */
export function targetsBackup(components: Components): BackupOptions<TargetSpec> {
  const { calls, documents, nodes, targets, targetStore: store } = components;
  return {
    list: () => savedTargets(components, targets.atHome()),
    labelOf: ({ node, place }, nodeNames) => `${nodeNames[node]}:${place}`,
    secrets: {
      ...store.logins.inBackups(),
      namesIn: ({ resources }) =>
        resources.filter(secretDigestOf).map(({ place }) => `the backup target ${place}`),
    },
    ofNode({ id, name }, earlier) {
      // A standby lists a target too, once it has taken over.
      const homeOf = (target: string) => nodes.all().find((node) => node === store.homeOf(target)) ?? id;
      const listings = () =>
        documents
          .node(id)
          .collection(targetsCollection)
          .all()
          .map((record) => ({ ...record, node: homeOf(record.id) }));
      const saved = nodes.all().includes(id)
        ? savedTargets(components, listings())
        : (earlier?.resources ?? []);
      const resources = saved.filter((target) => target.node === id && !isRemoved(store, target));
      return { resources, nodeNames: { [id]: name } };
    },
    isSkipped: needsNewLogin,
    planFor: (target, context) => planFor(components, target, context),
    async afterRestore({ id }, { context }) {
      const { spec, version } = store.resources.require(id);
      await calls.call(adoptTarget, { node: spec.node, id, isRestored: true, version }, context);
    },
    remarks: ({ nodeNames, resources }, request) =>
      resources.flatMap((target) => remarksOn(target, nodeNames[target.node], request)),
  };
}

/** @param listings count only for the targets that have no signed settings, because any member can write one */
function savedTargets(
  { nodes, targetStore: store }: Components,
  listings: ReturnType<Targets["atHome"]>,
): TargetSpec[] {
  const signed = store.resources.all().flatMap(({ spec }) => {
    if (spec.kind === undefined) return [];
    // A server's target outlives its node, but a user has approved it only there.
    const node = store.nodesOf(spec).find((each) => nodes.all().includes(each)) ?? spec.node;
    return { ...spec, node, standbys: [], isApproved: spec.isApproved && node === spec.node };
  });
  const unsigned = listings.flatMap(({ id, kind, mountPoint, node, place, secretDigest = null }) => {
    const approval = store.resources.find(id)?.spec;
    if (approval?.kind !== undefined) return [];
    return {
      ...{ id, kind, node, place, secretDigest: store.digestOf(id) ?? secretDigest },
      ...(mountPoint !== undefined && { mountPoint }),
      standbys: [],
      isApproved: approval?.isApproved === true && approval.node === node && approval.place === place,
    };
  });
  return [...signed, ...unsigned].filter((target) => !isRemoved(store, target));
}

function isRemoved(store: TargetStore, target: TargetSpec): boolean {
  return store.isObsolete({ id: target.id, secretDigest: secretDigestOf(target) ?? "" });
}

/** A target that exists keeps its present credentials. */
function planFor(
  components: Components,
  target: TargetSpec,
  context: PlanContext<TargetSpec>,
): RestorePlan<TargetSpec> {
  const { request } = context;
  if (isListed(components, target)) return undefined;
  const plan = planToAdd(components, target, context);
  // Apps reach a target through their own node, so a replacement gets it even if a standby makes the copies.
  if (request.occasion === "replacement" && "spec" in plan) return plan;
  const copier = components.targets.all().find(({ id }) => id === target.id)?.node;
  return copier === undefined || isBeingReplaced(copier, request) ? plan : undefined;
}

function planToAdd(
  { nodes, targetStore: store }: Components,
  target: TargetSpec,
  { backup, request }: PlanContext<TargetSpec>,
): NonNullable<RestorePlan<TargetSpec>> {
  const change = "Copy backups to it again";
  if (!nodes.all().includes(target.node))
    return { change, problem: `${backup.nodeNames[target.node]} is no longer in the mesh` };
  if (request.stolen === true && request.occasion === "replacement")
    return { change, problem: "Only the stolen node vouches for this target. Add it again if it is yours" };
  const login = target.kind === "folder" ? null : loginOf(store, target, request);
  if (login !== null && login?.place !== target.place)
    return { change, problem: "The target's password or key was not saved. Add the target again" };
  const standbys = login === null ? [] : store.standbysFor(target);
  return { change, spec: { ...store.logins.conceal(target), login, standbys } };
}

/** The plan of a replacement has no secrets yet. */
function loginOf(
  store: TargetStore,
  target: TargetSpec,
  { secrets = [] }: PartRestoreRequest,
): TargetSettings | undefined {
  const { kind = "folder", place } = target;
  const copies = secrets.filter(({ digest }) => digest === secretDigestOf(target));
  if (copies.some(({ content }) => content === null)) return { kind, place };
  const login = store.logins.valueAmong(copies, target) as TargetSettings | undefined;
  return login ?? copies.map(formerSettingsIn).find(Boolean);
}

/** The owner may have added the same place by hand meanwhile. */
function isListed({ documents, nodes }: Components, { id, kind, node, place }: TargetSpec): boolean {
  const records = nodes.all().includes(node) ? documents.node(node).collection(targetsCollection).all() : [];
  return records.some((each) => each.id === id || (each.kind === kind && each.place === place));
}

function remarksOn(target: TargetSpec, nodeName: string | undefined, request: PartRestoreRequest): string[] {
  const { place } = target;
  if (needsNewLogin(request, target))
    return [
      `Change the password or key of the backup target ${place}, which the thief may know. Then add the target again (it was on ${nodeName}).`,
    ];
  if (request.occasion !== "restore") return [];
  return [
    `The old mesh's backups stay in ${place}, but are no longer listed, and do not expire. Delete them there when you like.`,
  ];
}

/** No secret carries over to a mesh with new keys. */
function needsNewLogin({ occasion }: PartRestoreRequest, { kind }: TargetSpec): boolean {
  return occasion === "new-keys" && kind !== "folder";
}
