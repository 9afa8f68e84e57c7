import {
  ageText,
  type Completions,
  command,
  type FeatureCli,
  idsOnly,
  type Mesh,
  marked,
  plainText,
} from "@pi-controller/cli-kit";
import {
  addClusterNodes,
  adoptCluster,
  type ClusterUsage,
  clusterKubeconfig,
  cordonNode,
  createCluster,
  deleteCluster,
  detachCluster,
  drainClusterNode,
  kubeconfigWarning,
  listAdoptableClusters,
  listClusterNodes,
  listClusters,
  listReleases,
  listTemplates,
  NO_TEMPLATE,
  recoverCluster,
  removeClusterNode,
  removeUnknownNode,
  restoreCluster,
  rotateClusterTokens,
  setClusterTemplate,
  uncordonNode,
  updateCluster,
  upgradeCluster,
} from "../contract/index.ts";
import { planText, volumesText } from "./plan-text.ts";
import { releaseCommands, SAMPLE_VERSION } from "./releases.ts";
import { customTemplateCommands, templateCommands } from "./templates.ts";

export const cli: FeatureCli = {
  nouns: { "cluster-templates": "clusters templates", "k3s-releases": "updates k3s" },
  catalogs: {
    cluster: {
      sample: "home",
      list: async (client) => idsOnly((await client.call(listClusters, {})).items),
    },
    "cluster template": {
      sample: "small-pi",
      list: async (client) => (await client.call(listTemplates, {})).items.map(({ name }) => ({ id: name })),
    },
    "K3s release": {
      sample: SAMPLE_VERSION,
      list: async (client) =>
        (await client.call(listReleases, {})).items.map(({ version }) => ({ id: version })),
    },
  },
  references: {
    "clusters id": "cluster",
    "clusters.create id": null,
    "clusters.adopt id": null,
    "clusters.adopt from": "node",
    "clusters.recover from": "node",
    "clusters.restore backup": "cluster backup",
    "cluster-templates name": "cluster template",
    "k3s-releases.confirm version": "K3s release",
    "k3s-releases.delete version": "K3s release",
  },
  customCommands: customTemplateCommands,
  commands: [
    ...releaseCommands,
    ...templateCommands,
    command(listClusters, {
      rows: ({ items }) => items,
      columns: [
        { title: "Name", of: ({ id }) => id },
        {
          title: "State",
          of: ({ nodes, state }) =>
            marked(
              state,
              nodes.some(({ simulated }) => simulated),
            ),
        },
        {
          title: "Nodes",
          of: ({ adoption, nodes }) => nodes.length + (adoption?.nodesWithoutPeer.length ?? 0),
        },
        { title: "Version", of: ({ version }) => version },
        { title: "Age", of: ({ createdAt }) => ageText(createdAt) },
        {
          title: "CPU",
          of: ({ usage }) => usage && `${usage.cpu.usedCores.toFixed(1)}/${usage.cpu.totalCores}`,
        },
        { title: "Memory", of: ({ usage }) => usage && usageText(usage.memory) },
        { title: "Storage", of: ({ usage }) => usage && usageText(usage.storage) },
        { title: "Template", isWide: true, of: ({ template }) => template?.name },
        {
          title: "Data in",
          isWide: true,
          of: ({ adoption, datastore }) => (adoption?.hasExternalDatastore ? "external" : datastore),
        },
        { title: "API", isWide: true, of: ({ apiUrls }) => apiUrls[0] },
        { title: "Description", isWide: true, of: ({ description }) => description },
      ],
    }),
    command(listClusterNodes, {
      rows: ({ items }) => items,
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "Role", of: ({ role }) => role },
        { title: "State", of: ({ simulated, state }) => marked(state, simulated) },
        { title: "Version", of: ({ version }) => version },
        {
          title: "Certificates expire",
          isWide: true,
          of: ({ certificateExpiresAt }) => certificateExpiresAt,
        },
        { title: "Drift", of: ({ drift }) => drift.join("; ") },
      ],
    }),
    command(
      [
        createCluster,
        restoreCluster,
        upgradeCluster,
        setClusterTemplate,
        deleteCluster,
        addClusterNodes,
        removeClusterNode,
        drainClusterNode,
      ],
      {
        text: planText,
        affectedData: ({ volumes }) => volumesText(volumes),
        problems: startProblems,
      },
    ),
    command([deleteCluster, removeClusterNode, drainClusterNode], {
      affectedData: async ({ operation, volumes }) => remarksText(operation) + (await volumesText(volumes)),
    }),
    command([createCluster, restoreCluster, addClusterNodes, adoptCluster], { showsRemarks: true }),
    command(adoptCluster, { text: planText, problems: startProblems, example: "home --dry-run" }),
    command(listAdoptableClusters, {
      rows: ({ items }) => items,
      columns: [
        { title: "Authority", of: ({ authority }) => authority.slice(0, 12) },
        { title: "Adopted as", of: ({ cluster }) => cluster },
        { title: "Nodes", of: ({ nodes }) => nodes.map(({ name, role }) => `${name} (${role})`).join(", ") },
      ],
    }),
    command(createCluster, { example: "home kitchen porch garden --dry-run" }),
    command([detachCluster, recoverCluster, removeUnknownNode, rotateClusterTokens], {
      problems: startProblems,
      text: planText,
      affectedData: async ({ operation }) => remarksText(operation),
    }),
    command(removeUnknownNode, { example: "home old-laptop" }),
    command(recoverCluster, { example: "home --dry-run" }),
    command(updateCluster, { example: "home 'Home automation'" }),
    command(upgradeCluster, { name: "updates k3s install", example: `home ${SAMPLE_VERSION}` }),
    command(setClusterTemplate, { example: "home small-pi --dry-run", complete: completeTemplate }),
    command(clusterKubeconfig, {
      example: "home > ~/.kube/config",
      call: async (client, input) => (await import("./kubeconfig.ts")).downloadKubeconfig(client, input),
      note: (text) => kubeconfigWarning(text) ?? null,
    }),
    command([removeClusterNode, drainClusterNode], { complete: completeNode }),
    command([cordonNode, uncordonNode], {
      complete: completeNode,
      text: async ({ name, state }) => `${name} is ${state.replace("-", " ")}.\n`,
    }),
  ],
};

function remarksText({ remarks }: { readonly remarks: readonly string[] }): string {
  return remarks.map((remark) => `${plainText(remark)}\n`).join("");
}

function startProblems({ canStart }: { readonly canStart: boolean }): readonly string[] {
  return canStart ? [] : ["Cannot start until the problems above are fixed."];
}

function usageText({ totalBytes, usedBytes }: ClusterUsage["memory"]): string {
  return `${[usedBytes, totalBytes].map((bytes) => (bytes / 1024 ** 3).toFixed(1)).join("/")} GiB`;
}

function completeTemplate(
  values: Completions,
  words: readonly string[],
): Promise<readonly string[]> | undefined {
  if (words.length !== 1) return undefined;
  return values.names("cluster template").then((names) => [...names, NO_TEMPLATE]);
}

function completeNode(
  { mesh }: Completions,
  [cluster, node]: readonly string[],
): Promise<readonly string[]> | undefined {
  return cluster === undefined || node !== undefined ? undefined : nodeNamesOf(mesh, cluster);
}

async function nodeNamesOf(mesh: Mesh, id: string): Promise<readonly string[]> {
  const [{ items }, labels] = await Promise.all([
    mesh.call(listClusterNodes, { id }),
    mesh.names.labels("node"),
  ]);
  return items.map(({ node }) => labels.get(node) ?? node);
}
