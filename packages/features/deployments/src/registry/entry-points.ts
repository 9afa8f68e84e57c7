// The registry's procedures. They load it when they are first used.
import { type Implementation, implement } from "@pi-controller/procedures";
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
import { restoreDeployment } from "./backup-part.ts";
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
      (await load()).deployments.restore(definition, call),
    ),
  ];
}
