import {
  type AppSummary,
  inspectAppNode,
  listAppBackups,
  listApps,
  restoreApp,
} from "@pi-controller/apps/contract";
import type { Handover, HandoverRequest, Task } from "@pi-controller/nodes";
import type { HandoverComponents } from "./components.ts";
import { signedObjects } from "./signatures.ts";

/** Restores the old node's Compose apps from their backups. Their records outlast the revocation, so nothing is saved. */
export function appsHandover(components: HandoverComponents): Handover {
  const { calls } = components;
  return {
    name: "apps",
    async tasks(request) {
      const { call, newNode, oldNode, stolen } = request;
      const { items } = await calls.call(listApps, {}, call);
      const apps = items.filter(({ kind, nodes }) => kind === "compose" && nodes.includes(oldNode));
      if (apps.length === 0) return [];
      const { problem: nodeProblem } = await calls.call(inspectAppNode, { node: newNode }, call);
      const signed = await signedObjects(components, oldNode, "app");
      const suspects = signed.filter(({ isSignedThere }) => stolen && isSignedThere).map(({ name }) => name);
      const taskFor = async (app: AppSummary): Promise<Task> => {
        const { name } = app;
        const backups = (await calls.call(listAppBackups, { name }, call)).items;
        // Each of several instances has data of its own.
        const backup = backups.find(({ node }) => app.nodes.length === 1 || node === oldNode);
        const facts = { backup, isSuspect: suspects.includes(name) };
        return {
          key: name,
          title: `Restore and start app ${name}${backup === undefined ? "" : ` from its backup of ${backup.at}`}`,
          subject: name,
          problem: obstacleTo(app, request, facts) ?? nodeProblem ?? undefined,
          run: async () =>
            (await calls.call(restoreApp, { name, node: newNode, backup: backup?.id }, call)).id,
        };
      };
      return Promise.all(apps.map(taskFor));
    },
  };
}

function obstacleTo(
  { name, nodes }: AppSummary,
  { newNode }: HandoverRequest,
  {
    backup,
    isSuspect,
  }: {
    readonly backup: { readonly id: string; readonly lastGood?: string | undefined } | undefined;
    readonly isSuspect: boolean;
  },
): string | undefined {
  if (nodes.includes(newNode))
    return "The new node runs this app already, and a restore would replace its data";
  if (isSuspect) return "The thief may have deployed it. Delete it, or renew its signature if it is yours";
  if (backup === undefined)
    return `No node has a backup of it. Deploy it again, or look in a backup target: pictl apps restore ${name} NODE --target TARGET`;
  if (backup.lastGood !== undefined)
    return `Some data had vanished before its newest backup, ${backup.id}. Restore that one, or the last that has the data: pictl apps restore ${name} NODE --backup ${backup.lastGood}`;
  return undefined;
}
