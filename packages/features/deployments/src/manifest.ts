import { defineManifest, eventText, localEvent, meshEvent, readableByAll } from "@pi-controller/schema";
import * as z from "zod";

const unit = { deployment: z.string(), cluster: z.string() };
const unitRevision = { ...unit, revision: z.int() };
const backup = { deployment: z.string(), data: z.string(), cluster: z.string().optional() };
/** The clusters that a change of a deployment affects. Old entries of the event log lack them. */
const clusters = z.array(z.string()).optional();
const scaling = { ...unit, function: z.string(), from: z.int(), to: z.int(), reason: z.string() };

export const manifest = defineManifest({
  name: "deployments",
  // A deployment runs any container on the clusters, so only admins and custom roles may change packages and deployments.
  resources: {
    packages: readableByAll,
    deployments: readableByAll,
    calls: { operator: ["*"] },
    objects: { operator: ["*"] },
  },
  settings: [
    {
      key: "prometheus-url",
      placeholder: "URL",
      // It may contain a password.
      secret: true,
      help: "Prometheus server from which scaling reads its measurements, instead of from the gateway",
      schema: z.union(
        [z.literal(""), z.url({ protocol: /^https?$/ })],
        "must be a URL such as http://prometheus.local:9090",
      ),
      defaultValue: "",
    },
  ],
  events: {
    "deployments.deployment.applied": meshEvent(
      { deployment: z.string(), revision: z.int(), by: z.string(), clusters },
      ({ by, deployment, revision }) =>
        eventText.info(`accepted revision ${revision} of ${deployment} from ${by}`),
    ),
    "deployments.deployment.deleted": meshEvent(
      {
        deployment: z.string(),
        deletesObjects: z.boolean(),
        deletesVolumes: z.boolean().optional(),
        by: z.string(),
        clusters,
      },
      ({ by, deletesObjects, deletesVolumes, deployment }) =>
        eventText.info(
          `deleted ${deployment}${deletesObjects ? " and its objects" : ""}${deletesVolumes ? " and its volumes" : ""} for ${by}`,
        ),
    ),
    "deployments.change.overruled": localEvent(
      { deployment: z.string(), revision: z.int(), isDeletion: z.boolean(), by: z.string(), clusters },
      ({ by, deployment, isDeletion, revision }) =>
        eventText.warning(
          `discarded ${isDeletion ? "the deletion" : `revision ${revision}`} of ${deployment} by ${by}, because a concurrent change overruled it`,
        ),
    ),
    "deployments.revision.started": meshEvent(unitRevision, ({ cluster, deployment, revision }) =>
      eventText.info(`started revision ${revision} of ${deployment} in cluster ${cluster}`),
    ),
    "deployments.revision.failed": meshEvent(
      { ...unitRevision, message: z.string() },
      ({ cluster, deployment, message, revision }) =>
        eventText.bad(
          `reports that revision ${revision} of ${deployment} failed in cluster ${cluster}: ${message}`,
        ),
    ),
    "deployments.revision.rolled-back": meshEvent(
      { ...unitRevision, from: z.int() },
      ({ cluster, deployment, from, revision }) =>
        eventText.warning(
          `rolled ${deployment} back from revision ${from} to ${revision} in cluster ${cluster}`,
        ),
    ),
    "deployments.state.changed": meshEvent(
      { ...unitRevision, state: z.string(), message: z.string() },
      ({ cluster, deployment, message, state }) => {
        const text = `reports that ${deployment} is ${state} in cluster ${cluster}${message && `: ${message}`}`;
        if (state === "Degraded") return eventText.bad(text);
        return state === "Available" ? eventText.good(text) : eventText.info(text);
      },
    ),
    "deployments.scaling.decided": meshEvent(
      scaling,
      ({ cluster, deployment, from, function: key, reason, to }) =>
        eventText.info(
          `scaled ${key} of ${deployment} in cluster ${cluster} from ${from} to ${to}. ${reason}`,
        ),
    ),
    "deployments.scaling.recommended": meshEvent(
      scaling,
      ({ cluster, deployment, function: key, reason, to }) =>
        eventText.info(
          `recommends scaling ${key} of ${deployment} in cluster ${cluster} to ${to}. ${reason}`,
        ),
    ),
    "deployments.scaling.limited": meshEvent(scaling, ({ cluster, deployment, function: key, reason }) =>
      eventText.warning(
        `cannot meet a requirement of ${deployment} by scaling ${key} in cluster ${cluster}. ${reason}`,
      ),
    ),
    "deployments.backup.succeeded": meshEvent(backup, ({ data, deployment }) =>
      eventText.good(`backed up ${deployment} (${data})`),
    ),
    "deployments.backup.failed": meshEvent(
      { ...backup, reason: z.string() },
      ({ data, deployment, reason }) => eventText.bad(`failed to back up ${deployment} (${data}): ${reason}`),
    ),
    "deployments.unit.restored": meshEvent(unit, ({ cluster, deployment }) =>
      eventText.warning(
        `restored the changed or deleted ClassRuntime of ${deployment} in cluster ${cluster}`,
      ),
    ),
    "deployments.unit.removed": meshEvent(unit, ({ cluster, deployment }) =>
      eventText.info(`removed ${deployment} from cluster ${cluster}`),
    ),
  },
});
