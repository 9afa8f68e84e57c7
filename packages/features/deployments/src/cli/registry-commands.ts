import { type BackgroundWork, command, type FeatureCli } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import {
  type DeploymentSummary,
  deleteDeployment,
  deletePackage,
  exportDeployment,
  getDeployment,
  getPackage,
  historyRows,
  listDeployments,
  listPackages,
  listRevisions,
} from "../contract/index.ts";
import { backupCommands } from "./backup-commands.ts";
import { applyFlags, packageFlags, undoFlags } from "./flags.ts";
import {
  deploymentColumns,
  deploymentText,
  lines,
  packageColumns,
  packageText,
  revisionColumns,
} from "./texts.ts";

const removal: BackgroundWork<DeploymentSummary> = {
  what: "the clusters to remove it",
  async poll(client, started) {
    try {
      const { id, revision, status } = await client.call(getDeployment, { id: started.id });
      return status.isSettled || revision !== null ? { output: { id, revision, status } } : undefined;
    } catch (error) {
      if (!(error instanceof MeshError) || error.code !== "NOT_FOUND") throw error;
      const status = { state: "Deleted", rollout: "complete", isSettled: true, summary: "Deleted." } as const;
      return { output: { ...started, status: { ...status, units: [] } } };
    }
  },
};

/** The commands for packages and for apps in clusters. */
export const registryCli = {
  customCommands: {
    "apps packages apply": {
      summary: "Add a version of a package from a file, or replace it",
      description: "It deploys nothing, and running apps do not change.",
      usage: "FILE",
      flags: packageFlags,
      example: "shop.yaml",
      run: async (args, environment) => (await import("./apply.ts")).applyPackageFile(args, environment),
    },
    "apps apply": {
      summary: "Deploy apps to clusters from a file, and wait until they are available",
      description:
        "Stores the file's package too, and prints the plan. Exits with 1 if a rollout fails or is rolled back,\n" +
        "and with 6 if a plan is refused.",
      usage: "[FILE]",
      flags: applyFlags,
      example: "hello.yaml --dry-run",
      run: async (args, environment) => (await import("./apply.ts")).applyDeploymentFile(args, environment),
    },
    "apps undo": {
      summary: "Go back to an earlier revision of a cluster app",
      description: "The earlier revision is planned again, and rolled out as a new one.",
      usage: "DEPLOYMENT",
      flags: undoFlags,
      example: "hello",
      complete: (values) => values.names("deployment"),
      run: async (args, environment) => (await import("./apply.ts")).undo(args, environment),
    },
  },
  catalogs: {
    "app package": { sample: "shop", list: async (client) => (await client.call(listPackages, {})).items },
    deployment: { sample: "hello", list: async (client) => (await client.call(listDeployments, {})).items },
  },
  references: {
    "backup-policies id": "deployment",
    "packages id": "app package",
    "deployments id": "deployment",
  },
  commands: [
    command(listPackages, { rows: ({ items }) => items, columns: packageColumns }),
    command(getPackage, { text: packageText }),
    command(deletePackage, { example: "shop --version 1.0" }),
    command(listDeployments, {
      name: "apps list-deployments",
      rows: ({ items }) => items,
      columns: deploymentColumns,
    }),
    command(getDeployment, { text: deploymentText }),
    command(listRevisions, { rows: historyRows, columns: revisionColumns }),
    command(exportDeployment, { text: async ({ source }) => source }),
    command(deleteDeployment, {
      waitFor: removal,
      problems: ({ id, revision, status }) => {
        if (revision !== null) return [`${id} has been deployed again meanwhile`];
        return status.isSettled && status.state !== "Deleted"
          ? [`${id} is not removed from all clusters yet`]
          : [];
      },
      text: async ({ id, status }) => lines(`${id}: ${status.summary}`),
    }),
    ...backupCommands,
  ],
} satisfies FeatureCli;
