// A volume is a folder on one node, so it ties its function to that node, and its deployment to that cluster.
import { type DeploymentRequest, type FunctionSpec, hasVolumes } from "../registry/model.ts";
import { claimName } from "../runtime/names.ts";
import type { Findings, PlanCluster, PlanFacts } from "./facts.ts";
import { listed, mebibytes } from "./wording.ts";

const START_AGAIN = "or delete the app with --delete-volumes to start without the data";

/** The nodes that have the function's volumes; empty until its first replica has been scheduled. */
export function volumeNodes({ name }: DeploymentRequest, spec: FunctionSpec, cluster: PlanCluster): string[] {
  const claims = claimsOf(name, spec);
  const existing = (cluster.inspection?.volumes ?? []).filter(({ claim }) => claims.includes(claim));
  return [...new Set(existing.flatMap(({ node }) => node ?? []))];
}

/** The clusters that have data for this request, which a deleted deployment of the same name may have left. */
export function volumeHolders({ clusters, previous, request }: PlanFacts): string[] {
  const claims = request.functions.flatMap((spec) => claimsOf(request.name, spec));
  const used = previous?.request.functions.some(hasVolumes) ? previous.plan.units : [];
  return clusters
    .filter(({ id, inspection }) =>
      inspection === undefined
        ? used.some(({ cluster }) => cluster === id)
        : inspection.volumes.some(({ claim }) => claims.includes(claim)),
    )
    .map(({ id }) => id);
}

/** The total size of the function's volumes that are still to be created on its node. */
export function newVolumeBytes(
  request: DeploymentRequest,
  { key, volumes = [] }: FunctionSpec,
  { inspection }: PlanCluster,
): number {
  if (inspection?.hasOtherStorage) return 0;
  const existing = new Set(inspection?.volumes.map(({ claim }) => claim));
  return volumes
    .filter(({ name }) => !existing.has(claimName(request.name, key, name)))
    .reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

/** @param nodes from `volumeNodes` */
export function volumeSentences({ volumes = [] }: FunctionSpec, nodes: readonly string[]): string[] {
  if (volumes.length === 0) return [];
  const mounts = volumes.map(({ name, path, sizeBytes }) => `${name} at ${path} (${mebibytes(sizeBytes)})`);
  const place =
    nodes.length > 0
      ? `They are on ${listed(nodes)}, so the replica runs there.`
      : "They stay on the node where the replica first runs.";
  return [`Volumes: ${listed(mounts)}. ${place} An update stops the replica before it starts the new one.`];
}

/** @param clusters those that the deployment is planned on */
export function planVolumes(facts: PlanFacts, clusters: readonly PlanCluster[]): Findings {
  const { request } = facts;
  const warnings = changeWarnings(facts);
  if (!request.functions.some(hasVolumes)) return { warnings };
  const [cluster, ...others] = clusters;
  if (cluster === undefined || others.length > 0)
    return {
      obstacles: ["An app with volumes runs in one cluster, because they are not replicated. Name only one."],
    };
  const holders = volumeHolders(facts);
  if (holders.length > 0 && !holders.includes(cluster.id))
    return {
      obstacles: [`The volumes are in ${listed(holders)}, and cannot move. Deploy there, ${START_AGAIN}.`],
    };
  const unchecked = facts.clusters.filter((each) => each !== cluster && each.inspection === undefined);
  if (holders.length === 0 && unchecked.length > 0)
    warnings.push(
      `Could not check ${listed(unchecked.map(({ id }) => id))} for volumes of an earlier app with this name.`,
    );
  return {
    warnings: [...warnings, ...sharingWarnings(request)],
    obstacles: clusterObstacles(request, cluster),
  };
}

function clusterObstacles(request: DeploymentRequest, cluster: PlanCluster): string[] {
  const { id, inspection } = cluster;
  if (inspection === undefined)
    return [
      `No server of ${id} answers, so the location of the volumes is unknown. Try again when one is back.`,
    ];
  const isComplete = request.functions
    .flatMap((spec) => claimsOf(request.name, spec))
    .every((wanted) => inspection.volumes.some(({ claim }) => claim === wanted));
  if (!isComplete && !inspection.hasDefaultStorageClass)
    return [
      `Cluster ${id} has no default storage class. Install one, or use a cluster that includes local-storage.`,
    ];
  return request.functions.flatMap((spec) => {
    const nodes = volumeNodes(request, spec, cluster);
    const subject = `The volumes of function ${spec.key} are on ${listed(nodes)}`;
    if (nodes.length > 1)
      return [`${subject}, and one replica cannot reach them all. Give those of one node new names.`];
    const isGone = nodes.some((node) => !cluster.nodes.some(({ name }) => name === node));
    return isGone
      ? [
          `${subject}, which has left ${id}. Add that node again, restore them with "pictl apps restore", ${START_AGAIN}.`,
        ]
      : [];
  });
}

function changeWarnings({ previous, request }: PlanFacts): string[] {
  return (previous?.request.functions ?? []).flatMap(({ key, volumes = [] }) =>
    volumes.flatMap(({ name, sizeBytes }) => {
      const next = request.functions
        .find((spec) => spec.key === key)
        ?.volumes?.find((each) => each.name === name);
      const subject = `Volume ${name} of function ${key}`;
      if (next === undefined)
        return [`${subject} is no longer mounted. Its data is kept, and returns if you list it again.`];
      return next.sizeBytes === sizeBytes ? [] : [`${subject} keeps the size that it was created with.`];
    }),
  );
}

/** In Compose, services that name the same volume share it. */
function sharingWarnings({ functions }: DeploymentRequest): string[] {
  const names = functions.flatMap(({ volumes = [] }) => volumes.map(({ name }) => name));
  const repeated = new Set(names.filter((name, index) => names.indexOf(name) < index));
  return [...repeated].map(
    (name) => `Several functions have a volume called ${name}. Each gets its own; they share no files.`,
  );
}

function claimsOf(deployment: string, { key, volumes = [] }: FunctionSpec): string[] {
  return volumes.map(({ name }) => claimName(deployment, key, name));
}
