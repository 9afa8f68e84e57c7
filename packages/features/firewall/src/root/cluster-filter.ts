// The filter for the pod network and offered Services. It needs no trial, because it closes no port by which people reach the node.
import { type RootAccess, removeUnit, runChecked } from "@pi-controller/hosts";
import { parseInput } from "@pi-controller/schema";
import { type ClusterFilter, clusterFilterSchema } from "../contract/rules.ts";
import { checkRules, loadAtBoot, startScript } from "./loading.ts";
import { clusterFilterText } from "./nft-rules.ts";

/** K3s opens the ports after a boot even if the peer does not start, so the filter is stored. Readable by everybody. */
const FOLDER = "/var/lib/pi-controller-cluster-filter";
const STORED = `${FOLDER}/filter.json`;
const UNIT = "pi-controller-cluster-filter.service";
const DRAFT = "/run/pi-controller-cluster-filter.nft";

export async function storedClusterFilter(access: Pick<RootAccess, "read">): Promise<ClusterFilter | null> {
  const text = await access.read(STORED);
  return text === undefined ? null : parseInput(clusterFilterSchema, JSON.parse(text), STORED);
}

export async function filterCluster(access: RootAccess, filter: ClusterFilter): Promise<void> {
  await apply(access, filter);
  const files = [
    [STORED, `${JSON.stringify(filter)}\n`, 0o644],
    [`${FOLDER}/rules.nft`, clusterFilterText(filter), 0o644],
    [`${FOLDER}/start.sh`, startScript(FOLDER), 0o755],
  ] as const;
  for (const [path, text, mode] of files)
    if ((await access.read(path)) !== text) await access.write(path, text, mode);
  await loadAtBoot(access, {
    unit: UNIT,
    description: "Pi-Controller's filter for the ports of Kubernetes",
    folder: FOLDER,
  });
}

export async function removeClusterFilter(access: RootAccess): Promise<void> {
  await removeUnit(access, UNIT);
  await apply(access, null);
  await access.remove(FOLDER);
}

async function apply(access: RootAccess, filter: ClusterFilter | null): Promise<void> {
  await access.write(DRAFT, clusterFilterText(filter), 0o644);
  try {
    await checkRules(access, DRAFT);
    await runChecked(access, "nft", ["--file", DRAFT]);
  } finally {
    await access.remove(DRAFT);
  }
}
