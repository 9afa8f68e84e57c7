import { isDeepStrictEqual } from "node:util";
import { SLOW_CALL } from "@pi-controller/apps/cli";
import { type Caller, plainText } from "@pi-controller/cli-kit";
import { createCluster } from "@pi-controller/clusters/contract";
import { clusters, type HomeCluster } from "./clusters.ts";
import type { Problems } from "./problems.ts";
import type { SectionPlan } from "./section-plan.ts";

/**
 * Has the mesh plan each new cluster, and records what would stop it.
 *
 * @returns what those plans do to the nodes, and how existing clusters stay different from the file
 */
export async function checkClusters(
  mesh: Caller,
  { saves, unchanged }: SectionPlan<HomeCluster>,
  problems: Problems,
): Promise<{ readonly text: string; readonly skipped: readonly string[] }> {
  const lines: string[] = [];
  const skipped: string[] = [];
  const stored = saves.length + unchanged.length === 0 ? [] : await clusters.load(mesh);
  for (const item of [...saves, ...unchanged]) {
    const { name, ...rest } = item.spec;
    const current = stored.find((each) => each.name === name);
    if (current !== undefined) {
      skipped.push(...differences(current, item.spec).map((text) => `Cluster ${name} keeps its ${text}.`));
      continue;
    }
    const request = { id: name, ...rest, dryRun: true };
    const planned = await problems.attempt(item, () => mesh.call(createCluster, request, SLOW_CALL));
    for (const node of planned?.nodes ?? []) {
      for (const { advice, kind, message } of node.findings) {
        const text = `${node.name}: ${message}.${advice === null ? "" : ` ${advice}`}`;
        if (kind === "problem") problems.addField(item, { field: "nodes", message: text });
        else lines.push(`Cluster ${name}: ${kind === "repair" ? "will be repaired on " : ""}${text}`);
      }
    }
    lines.push(...(planned?.operation.remarks ?? []).map((remark) => `Cluster ${name}: ${remark}`));
  }
  problems.throwIfAny();
  return { text: lines.map((line) => `${plainText(line)}\n`).join(""), skipped };
}

/** A setting that the file leaves to the plan may have any value. */
function differences(stored: HomeCluster, wanted: HomeCluster): string[] {
  const differs = (key: "interface" | "template" | "version") =>
    wanted[key] !== undefined && wanted[key] !== stored[key];
  const hasSameNodes =
    wanted.nodes.length === stored.nodes.length &&
    wanted.nodes.every(({ node, role }) =>
      stored.nodes.some((each) => each.node === node && each.role === (role ?? each.role)),
    );
  const { podCidr = stored.network.podCidr, serviceCidr = stored.network.serviceCidr } = wanted.network;
  // A template may replace the default backend.
  const flannelBackend = (stored.template === undefined ? wanted : stored).network.flannelBackend;
  const hasSameNetwork = isDeepStrictEqual(stored.network, { podCidr, serviceCidr, flannelBackend });
  const fixed = "Only a new cluster can have the file's";
  return [
    differs("version") && `version ${stored.version}. To change it, use pictl updates k3s install`,
    !hasSameNodes && "nodes and roles. To change them, use pictl clusters add-nodes and remove-node",
    differs("template") && "template. To change it, use pictl clusters set-template",
    (differs("interface") || !hasSameNetwork) && `network. ${fixed}`,
    stored.disable.toSorted().join() !== wanted.disable.toSorted().join() && `components. ${fixed}`,
  ].filter((text) => text !== false);
}
