// The features that describe the mesh as a whole: its nodes, settings, links and problems.

import { manifests } from "@pi-controller/catalog/manifests";
import type { Feature } from "@pi-controller/feature";
import { type Conflict } from "@pi-controller/feature/conflicts";
import { flagsFeature } from "@pi-controller/flags";
import type { locksFeature } from "@pi-controller/locks";
import {
  type ClockFeature,
  clockFeature,
  type LocationFeature,
  locationFeature,
  type NodesFeature,
  nodesFeature,
  type PrepareRename,
  type TimeZoneFeature,
  timeZoneFeature,
} from "@pi-controller/nodes";
import type { PowerFeature } from "@pi-controller/power";
import { type ProblemsFeature, problemsFeature } from "@pi-controller/problems";
import { Subscriptions } from "@pi-controller/runtime";
import { linksFeature, topologyFeature } from "@pi-controller/topology";
import { type ContextFactory, endGrants, type Member } from "../member/feature-context.ts";
import type { CorePorts } from "../member/feature-ports.ts";
import { operationsFeature } from "../operations-feature.ts";
import { coreProblems } from "../problems/core-problems.ts";

interface MeshNeeds {
  readonly locks: ReturnType<typeof locksFeature>;
  readonly power: PowerFeature;
  readonly prepareRename: PrepareRename;
  /** Gives a conflict the present names of its devices. */
  readonly showConflict: (conflict: Conflict) => Conflict;
  /** Called only after the member is assembled. */
  readonly features: () => readonly Feature[];
  readonly featuresInUse: () => string[];
}

export interface MeshFeatures {
  readonly clock: ClockFeature;
  readonly coreProblems: Feature;
  readonly flags: Feature;
  readonly links: Feature;
  readonly location: LocationFeature;
  readonly nodes: NodesFeature;
  readonly operations: Feature;
  readonly problems: ProblemsFeature;
  readonly timeZone: TimeZoneFeature;
  readonly topology: Feature;
}

export function createMeshFeatures(
  member: Member,
  context: ContextFactory,
  { features, featuresInUse, locks, power, prepareRename, showConflict }: MeshNeeds,
): MeshFeatures {
  const flags = flagsFeature(context(manifests.flags), {
    endGrants: (...deleted) => endGrants(member, manifests.flags, ...deleted),
  });
  return {
    flags,
    timeZone: createTimeZone(member, context, features),
    clock: clockFeature(context(manifests.roster), member.time),
    location: locationFeature(context(manifests.roster)),
    operations: operationsFeature(context(manifests.operations)),
    nodes: createNodes(member, context, { featuresInUse, power, prepareRename }),
    topology: topologyFeature(context(manifests.topology), { flags, locks: locks.locks }),
    links: linksFeature(context(manifests.topology), {
      network: member.directNetwork,
      connector: member.connector,
    }),
    problems: problemsFeature(context(manifests.problems), {
      sources: () => features().flatMap((feature) => feature.problems ?? []),
      conflictSources: () =>
        features()
          .flatMap((feature) => feature.conflicts ?? [])
          .map((source) => async () => (await source()).map(showConflict)),
      deletions: async (requester) =>
        (await Promise.all(features().map(async (feature) => feature.deletions?.(requester) ?? []))).flat(),
      confirm: context(manifests.problems).confirm,
      observeEvents: (listener) => member.eventLog.observe(({ event }) => listener(event)),
      downtimeOf: power.downtimeOf,
    }),
    coreProblems: { problems: coreProblems(member, context(manifests.roster)) },
  };
}

export function placeOf({ location, timeZone }: MeshFeatures): CorePorts["place"] {
  return {
    timeZone: timeZone.current,
    location: location.current,
    observePlace(listener) {
      const subscriptions = new Subscriptions();
      subscriptions.add(timeZone.observe(listener), location.observe(listener));
      return () => subscriptions.end();
    },
  };
}

function createTimeZone(
  { procedures }: Member,
  context: ContextFactory,
  features: MeshNeeds["features"],
): TimeZoneFeature {
  return timeZoneFeature(context(manifests.roster), {
    features,
    zonedItems: async (call) => (await import("../member/zoned-items.ts")).zonedItems(procedures, call),
  });
}

function createNodes(
  member: Member,
  context: ContextFactory,
  { featuresInUse, power, prepareRename }: Pick<MeshNeeds, "featuresInUse" | "power" | "prepareRename">,
): NodesFeature {
  return nodesFeature(context(manifests.roster), {
    events: member.eventLog,
    wear: member.wear,
    activityOf: power.activityOf,
    featuresInUse,
    prepareRename,
  });
}
