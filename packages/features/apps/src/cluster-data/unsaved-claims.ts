// Finds the claims whose data is on a node's disk, and in no backup. Only a cluster's servers may list them.
import type { Problem } from "@pi-controller/feature/problems";
import { MINUTE_MS } from "@pi-controller/schema";
import type { AppsComponents } from "../components.ts";
import { volumeNameSchema } from "../contract/index.ts";
import type { ClaimMetadata, DiskClaim } from "../ports.ts";
import { type VolumeRecord, volumesCollection } from "./volume-messages.ts";

const OPT_OUT_ANNOTATION = "pi-controller.io/backup";
/** On the claims of cluster apps, whose own backups cover them. */
const APP_LABEL = "apps.pi-controller.io/runtime";
/** Time for a node to find a new `local-path` volume. */
const GRACE_MS = 30 * MINUTE_MS;

export function exclusionOf({ annotations, labels }: ClaimMetadata): VolumeRecord["excludedBy"] {
  if (labels?.[APP_LABEL] !== undefined) return "app";
  return annotations?.[OPT_OUT_ANNOTATION] === "false" ? "annotation" : null;
}

export function unsavedClaims(
  { documents, nodes, now }: Pick<AppsComponents, "documents" | "nodes" | "now">,
  cluster: string,
  claims: readonly DiskClaim[],
): Problem[] {
  const isCovered = ({ createdAt, volume }: DiskClaim): boolean =>
    volumeNameSchema.safeParse(volume).success &&
    (now() - Date.parse(createdAt) < GRACE_MS ||
      nodes.all().some((node) => documents.node(node).collection(volumesCollection).get(volume)));
  return claims
    .filter((claim) => exclusionOf(claim) === null && !isCovered(claim))
    .map(({ name, namespace, path }) => ({
      key: `app backup volume claim ${cluster}/${namespace}/${name}`,
      severity: "warning",
      title: `The volume ${namespace}/${name} in cluster ${cluster} is not backed up`,
      text: `Its files are in ${path} on one node. Only local-path volumes on the mesh's nodes are backed up.`,
      remedy: `Move the files to a local-path claim. If you back them up yourself, or do not need them, run: kubectl annotate pvc ${name} --namespace ${namespace} ${OPT_OUT_ANNOTATION}=false`,
      page: `clusters/${cluster}`,
      manual: "guides/clusters#volumes",
      right: { verb: "get", resource: "clusters" },
      alert: { topic: "backups" },
    }));
}
