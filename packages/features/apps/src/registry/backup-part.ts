import type { BackupPart } from "@pi-controller/feature/backup";
import type { NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { policyInEffect } from "../backup/place.ts";
import type { AppsComponents } from "../components.ts";
import { storedAppSchema } from "../migrations/saved-apps.ts";
import { type AppRecord, copyOn, repositoriesCollection } from "../records.ts";
import type { SavedApp } from "./saved-app.ts";

/** Saves which apps there are, and where their backups are. Their files and data are only in those backups. */
export function appsBackupPart(components: AppsComponents): BackupPart<SavedApp[]> {
  const { documents, nodes, registry } = components;
  const repositoriesOf = (name: string) =>
    nodes
      .all()
      .flatMap((keeper) => documents.node(keeper).collection(repositoriesCollection).all())
      .flatMap(({ app, id, passwordDigest, target }) =>
        app === name && target !== null && passwordDigest !== undefined
          ? [{ id, target, passwordDigest }]
          : [],
      );
  const deployed = () => registry.all().filter(({ state }) => state !== "deleted");
  const nodesOf = (record: AppRecord): NodeId[] =>
    registry.withGuests(record).instances.map(({ node }) => node);
  const placeOf = (policy: AppRecord["backup"]): SavedApp["backup"] =>
    policy && { keeper: nodes.nameOf(policy.keeper), target: policy.target };
  const toSaved = (record: AppRecord, nodeIds: NodeId[]): SavedApp => ({
    name: record.name,
    nodes: nodeIds.map((node) => nodes.nameOf(node)),
    nodeIds,
    ...guestsAmong(nodeIds, record),
    isStopped: record.state === "stopped",
    backup: placeOf(policyInEffect(components, record)),
    repositories: repositoriesOf(record.name),
  });
  return {
    name: "apps",
    description: "Compose apps, whose files and data are in their own backups",
    stepTitle: "Restore and start app",
    signedKind: "app",
    schema: z.array(storedAppSchema),
    secrets: {
      neededBy: (saved) =>
        saved.flatMap(({ repositories = [] }) => repositories.map(({ passwordDigest }) => passwordDigest)),
      namesIn: (saved) => saved.map(({ name }) => `those of the app ${name}`),
    },

    save() {
      const saved = deployed().map((record) => toSaved(record, nodesOf(record)));
      return saved.length === 0 ? undefined : saved;
    },

    // An app's record outlasts the revocation of its node, but the node's lists of its copies and repositories do not.
    ofNode: ({ id, name }, earlier = []) =>
      deployed()
        .filter(
          (record) =>
            nodesOf(record).includes(id) ||
            earlier.some((app) => app.name === record.name && app.guestIds?.includes(id) === true),
        )
        .map((record) => ({
          ...toSaved(record, [id]),
          nodes: [name],
          repositories:
            earlier.find((app) => app.name === record.name)?.repositories ?? repositoriesOf(record.name),
        })),

    compare: async (saved, request) =>
      (await import("./recovery.ts")).compareApps(components, saved, request),
  };
}

function guestsAmong(nodeIds: readonly NodeId[], record: AppRecord): Pick<SavedApp, "guestIds"> {
  const guestIds = nodeIds.filter((node) => copyOn(record, node) === undefined);
  return guestIds.length === 0 ? {} : { guestIds };
}
