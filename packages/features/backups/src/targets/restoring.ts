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
import type { Approvals } from "./approvals.ts";
import type { TargetSettings } from "./copy-target.ts";
import { adoptTarget } from "./procedures.ts";
import type { TargetStore } from "./target-store.ts";
import type { Targets } from "./targets.ts";

interface Components extends Pick<FeatureContext, "calls" | "documents" | "nodes"> {
  readonly approvals: Pick<Approvals, "has">;
  readonly targetStore: TargetStore;
  readonly targets: Pick<Targets, "all" | "atHome">;
}

/** Backups save where they are copied to, so that the copies go on after a card has died. */
export function targetsBackup(components: Components): BackupOptions<TargetSpec> {
  const { calls, nodes, targetStore: store } = components;
  const list = (): TargetSpec[] => savedTargets(components);
  return {
    list,
    labelOf: ({ node, place }, nodeNames) => `${nodeNames[node]}:${place}`,
    secrets: {
      ...store.logins.inBackups(),
      namesIn: ({ resources }) =>
        resources.filter(secretDigestOf).map(({ place }) => `the backup target ${place}`),
    },
    ofNode({ id, name }, earlier) {
      const saved = nodes.all().includes(id) ? list() : (earlier?.resources ?? []);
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

/** What the nodes list wins over a record, because it also has the targets without one, and a node for those whose own has left. */
function savedTargets({ approvals, targets, targetStore: store }: Components): TargetSpec[] {
  const signed = store.resources.all().flatMap(({ spec }) => (spec.kind === undefined ? [] : spec));
  const listed = targets.atHome().map(({ id, kind, mountPoint, node, place, secretDigest = null }) => ({
    ...{ id, kind, node, place, secretDigest },
    ...(mountPoint !== undefined && { mountPoint }),
    standbys: [],
    isApproved: approvals.has({ id, node }),
  }));
  const byId = new Map([...signed, ...listed].map((target) => [target.id, target]));
  return [...byId.values()].filter((target) => !isRemoved(store, target));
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
  if (request.occasion === "replacement" && plan !== undefined && "spec" in plan) return plan;
  const copier = components.targets.all().find(({ id }) => id === target.id)?.node;
  return copier === undefined || isBeingReplaced(copier, request) ? plan : undefined;
}

function planToAdd(
  { nodes, targetStore: store }: Components,
  target: TargetSpec,
  { backup, request, standard }: PlanContext<TargetSpec>,
): RestorePlan<TargetSpec> {
  const change = "Copy backups to it again";
  if (!nodes.all().includes(target.node))
    return { change, problem: `${backup.nodeNames[target.node]} is no longer in the mesh` };
  if (request.stolen === true && request.occasion === "replacement")
    return { change, problem: "Only the stolen node vouches for this target. Add it again if it is yours" };
  const login = target.kind === "folder" ? null : loginOf(store, target, request);
  if (login !== null && login?.place !== target.place)
    return { change, problem: "The target's password or key was not saved. Add the target again" };
  const standbys = login === null ? [] : store.standbysFor(target);
  const plan = standard({ ...store.logins.conceal(target), login, standbys });
  return plan && { ...plan, change };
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
