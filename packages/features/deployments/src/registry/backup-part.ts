import { canonicalJson } from "@pi-controller/document";
import { type BackupPart, type Difference, joinParts, type Section } from "@pi-controller/feature/backup";
import { procedure } from "@pi-controller/procedures/contract";
import * as z from "zod";
import { dataBackupPolicies } from "../contract/backups.ts";
import { packageVersions } from "../contract/packages.ts";
import type { DeploymentRequest } from "./model.ts";

const savedRequestsSchema = z.array(z.looseObject({ name: z.string() }));

export const restoreDeployment = procedure({
  name: "deployments.restore",
  summary: "Plan and apply an app from a backup",
  input: z.strictObject({ definition: z.unknown() }),
  output: z.null(),
  right: { verb: "create", resource: "deployments" },
  isUntimed: true,
});

/**
 * Joins the store's parts for packages and backup policies with the deployments, because users restore all three under one name.
 *
 * @param requests gives the latest request of each deployment
 */
export function jointBackupPart(
  standardParts: readonly BackupPart[],
  requests: () => Promise<DeploymentRequest[]>,
): BackupPart<Record<string, unknown>> {
  const partOf = ({ kind }: { readonly kind: string }) =>
    standardParts.find(({ name }) => name === kind) as Section;
  const about = {
    name: "deployments",
    description: "Packages and deployments, without their images, objects and secrets",
    stepTitle: "Restore package or deployment",
  };
  // A policy needs its deployment.
  return joinParts(about, {
    packages: partOf(packageVersions),
    deployments: requestsSection(requests),
    backupPolicies: partOf(dataBackupPolicies),
  });
}

/** A restored deployment is planned again, since the nodes may have changed. */
function requestsSection(requests: () => Promise<DeploymentRequest[]>): Section {
  return {
    schema: savedRequestsSchema,
    async save() {
      const all = await requests();
      return all.length === 0 ? undefined : all;
    },
    async compare(saved: z.infer<typeof savedRequestsSchema>, { calls, context }) {
      const current = new Map((await requests()).map((request) => [request.name, canonicalJson(request)]));
      const differences = saved
        .filter((definition) => current.get(definition.name) !== canonicalJson(definition))
        .map(
          (definition): Difference => ({
            name: definition.name,
            change: current.has(definition.name) ? "Replace it with the saved version" : "Create it",
            apply: () => calls.call(restoreDeployment, { definition }, context),
          }),
        );
      return { names: saved.map(({ name }) => name), differences };
    },
  };
}
