import { savedNodeSchema } from "@pi-controller/feature/backup";
import type { Handover, HandoverRequest, Task } from "@pi-controller/feature/recovery";
import { sleep } from "@pi-controller/runtime";
import type { Labels, NodeView } from "@pi-controller/schema";
import * as z from "zod";
import { updateNode } from "../contract/index.ts";
import type { ReplacementComponents } from "./ports.ts";

type Components = Pick<ReplacementComponents, "certify" | "clock" | "logger" | "roster" | "trust">;

const namesSchema = savedNodeSchema
  .pick({ displayName: true, labels: true })
  .extend({ hostname: z.string().optional() });
type Names = z.infer<typeof namesSchema>;

/** Time for a renamed node to request a certificate for its new name. */
const REQUEST_DELAYS_MS = [250, 500, 1_000, 1_000, 2_000, 5_000];

/** Gives the new node the old one's name and labels. */
export function nameHandover(components: Components): Handover<Names> {
  const find = (node: string): NodeView | undefined => components.roster.all().find(({ id }) => id === node);
  return {
    name: "name",
    schema: namesSchema,
    save(node) {
      const old = find(node);
      return { displayName: old?.displayName, labels: labelsOf(old), hostname: old?.board?.hostname };
    },
    tasks(request, saved) {
      const { call, calls, keepName, newNode: id, oldName } = request;
      const current = find(id);
      const tasks: Task[] = [];
      if (!keepName) {
        tasks.push({
          key: "name",
          title: `Give ${current?.name} the name ${saved?.displayName ?? oldName}`,
          async run() {
            await calls.call(updateNode, { id, name: oldName, displayName: saved?.displayName }, call);
            await certifyName(components, request);
          },
        });
      }
      const own = labelsOf(current);
      const added = Object.entries(saved?.labels ?? {}).filter(([key]) => !Object.hasOwn(own, key));
      if (added.length > 0) {
        tasks.push({
          key: "labels",
          title: `Add the labels ${added.map((pair) => pair.join("=")).join(", ")}`,
          async run() {
            await calls.call(updateNode, { id, labels: { ...saved?.labels, ...own } }, call);
          },
        });
      }
      return tasks;
    },
    remarks: (request, saved) =>
      hostNameRemarks(request, saved?.hostname, find(request.newNode)?.board?.hostname),
  };
}

function labelsOf(node: NodeView | undefined): Labels {
  return { ...node?.labels, ...node?.labelTexts };
}

/** Lets browsers accept the new node under the old name at once. Failing that, the next password of an admin certifies it. */
async function certifyName(
  { certify, clock, logger, trust }: Components,
  { call, newNode, oldName, password }: HandoverRequest,
): Promise<void> {
  if (password === undefined) return;
  const isRequestOutdated = (): boolean =>
    trust.view.certificateRequests.get(newNode)?.dnsNames.includes(`${oldName}.local`) === false;
  for (const delayMs of REQUEST_DELAYS_MS) if (isRequestOutdated()) await sleep(clock, delayMs);
  await certify(password, call).catch((error: unknown) =>
    logger.warn({ node: newNode, error }, "Could not certify the new node for the old one's name"),
  );
}

function hostNameRemarks(
  { keepName, oldName, stolen }: HandoverRequest,
  oldHost: string | undefined,
  newHost: string | undefined,
): string[] {
  const isSameHost = newHost === (oldHost ?? oldName);
  if (stolen && (!keepName || isSameHost))
    return [
      `Browsers still accept the stolen card's certificate for ${oldName}, so give the new node another name and host name.`,
    ];
  if (stolen)
    return ["Point phones, tablets, scripts and sensors that used the stolen node at another node."];
  if (isSameHost || oldHost === undefined || newHost === undefined) return [];
  return [
    `The new Pi has the host name ${newHost}. If phones, tablets, scripts or sensors use ${oldHost}.local, change its host name to ${oldHost}.`,
  ];
}
