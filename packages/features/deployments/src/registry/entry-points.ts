// The registry's procedures and backup part. They load it when they are first used.
import type { BackupPart } from "@pi-controller/feature/backup";
import { type Implementation, implement } from "@pi-controller/procedures";
import type { BackupService } from "../backup/backup-service.ts";
import {
  applyDeployments,
  deleteDeployment,
  exportDeployment,
  getDeployment,
  listDeployments,
  listRevisions,
  undoDeployment,
} from "../contract/deployments.ts";
import { applyPackage, deletePackage, getPackage, listPackages } from "../contract/packages.ts";
import { restoreDeployment, restorePackage, type Saved, savedSchema } from "./backup-format.ts";
import type { Registry } from "./registry.ts";

export interface LazyRegistry {
  readonly load: () => Promise<Registry>;
  /** True while there is nothing to list or save, so that nothing has to be loaded for that. */
  readonly isEmpty: () => boolean;
}

export function registryProcedures({ isEmpty, load }: LazyRegistry): Implementation[] {
  return [
    implement(listPackages, async () => ({ items: isEmpty() ? [] : await (await load()).packages.list() })),
    implement(getPackage, async (input) => (await load()).packages.get(input)),
    implement(applyPackage, async (input, call) => {
      const applied = await (await load()).packages.apply(input, call);
      call.tell?.({ target: `${applied.id}@${applied.version}` });
      return applied;
    }),
    implement(deletePackage, async (input, call) => (await load()).packages.delete(input, call)),
    implement(restorePackage, async ({ definition }, call) =>
      (await load()).backup.restorePackage(definition, call),
    ),

    implement(listDeployments, async () => ({ items: isEmpty() ? [] : (await load()).deployments.list() })),
    implement(getDeployment, async ({ id }) => (await load()).deployments.get(id)),
    implement(listRevisions, async ({ id }) => (await load()).deployments.history(id)),
    implement(exportDeployment, async (input) => (await load()).deployments.export(input)),
    implement(applyDeployments, async (input, call) => {
      const applied = await (await load()).deployments.apply(input, call);
      call.tell?.({ target: applied.deployments.map(({ id }) => id).join(",") });
      return applied;
    }),
    implement(undoDeployment, async (input, call) => (await load()).deployments.undo(input, call)),
    implement(deleteDeployment, async (input, call) => (await load()).deployments.delete(input, call)),
    implement(restoreDeployment, async ({ definition }, call) =>
      (await load()).backup.restoreDeployment(definition, call),
    ),
  ];
}

/** There is no `restore`, because packages and deployments need the signature of a user who is logged in. */
export function registryBackupPart(
  { isEmpty, load }: LazyRegistry,
  loadBackups: () => Promise<Pick<BackupService, "comparePolicies" | "savePolicies">>,
): BackupPart<Saved> {
  return {
    name: "deployments",
    description: "Packages and deployments, without their images, objects and secrets",
    stepTitle: "Restore package or deployment",
    schema: savedSchema,
    async save() {
      if (isEmpty()) return undefined;
      const saved = await (await load()).backup.save();
      if (saved.packages.length + saved.deployments.length === 0) return undefined;
      const backupPolicies = (await loadBackups()).savePolicies();
      return backupPolicies.length === 0 ? saved : { ...saved, backupPolicies };
    },
    async compare(saved, request) {
      const compared = await (await load()).backup.compare(saved, request);
      if (saved.backupPolicies === undefined) return compared;
      // Settings come last, because they need their deployment.
      const { differences, names } = (await loadBackups()).comparePolicies(saved.backupPolicies, request);
      return { names: [...compared.names, ...names], differences: [...compared.differences, ...differences] };
    },
  };
}
