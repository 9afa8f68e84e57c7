import {
  type Handover,
  type HandoverRequest,
  requirePassword,
  type Task,
} from "@pi-controller/feature/recovery";
import { MeshError } from "@pi-controller/schema";
import type { ReplacementComponents } from "./ports.ts";
import { inspectReplacement } from "./records.ts";

type Components = Pick<ReplacementComponents, "calls" | "nodes" | "revoke" | "trust">;

const ALWAYS = [
  "Outputs and rules start at once, so the new node must be wired like the old one.",
  "Lost with the old card: its leases on pins, the files that its jobs have written, and your own changes to its system.",
];
const STOLEN = [
  "API tokens that were created on the stolen node end with it. Create new ones.",
  "The devices, labels, cluster role and app backups in this plan come from the stolen node, and the thief may have changed them. If it was a cluster's server and no step replaces the tokens, run pictl clusters rotate-tokens.",
  "Have an admin reset the password of everybody who logged in on the stolen node, and review their tokens. If the thief may know an admin's password, run pictl security keys replace.",
  "Change the secrets that the card held: Wi-Fi, VPN, its login, your own certificate, MQTT, alert channels, backup targets, cluster templates, and those of its jobs and apps.",
];

/** The first step of each replacement. Unless the card was stolen, it retires the node, whose API tokens then stay valid. */
export function revocationHandover(components: Components): Handover {
  const { nodes, revoke, trust } = components;
  return {
    name: "revocation",
    isRequired: true,
    tasks(request): Task[] {
      const { call, oldName, oldNode: id, stolen } = request;
      const run = async (): Promise<void> => {
        const password = requirePassword(request);
        if (nodes.all().includes(id)) await requireSecondCopy(components, request);
        await revoke({ id, reason: stolen ? "stolen" : "replaced", retired: !stolen, password }, call);
      };
      const title = stolen
        ? `Revoke ${oldName}`
        : `Retire ${oldName}, and take over what was set up through it`;
      if (nodes.all().includes(id)) return [{ key: "node", title, run }];
      const wasRetired = trust.view.revocations.get(id)?.retired !== undefined;
      return stolen && wasRetired ? [{ key: "theft", title: `Revoke ${oldName} as stolen`, run }] : [];
    },
    remarks: (request) => [...ALWAYS, ...(request.stolen ? STOLEN : tokenRemarks(components, request))],
  };
}

function tokenRemarks({ trust }: Components, { oldName, oldNode }: HandoverRequest): string[] {
  const revocation = trust.view.revocations.get(oldNode);
  if (revocation === undefined || revocation.retired !== undefined) return [];
  return [`API tokens that were created on ${oldName} ended when it was revoked. Create new ones.`];
}

/** All nodes delete their copies of a revoked node's data, so the saved one must survive the loss of this node. */
async function requireSecondCopy(
  { calls, nodes }: Components,
  { call, newNode, oldNode }: HandoverRequest,
): Promise<void> {
  const node = [newNode, ...nodes.all()].find(
    (id) => id !== nodes.self && id !== oldNode && nodes.isAlive(id),
  );
  if (node === undefined) return;
  if ((await calls.call(inspectReplacement, { node, oldNode }, call)).stored !== null) return;
  throw new MeshError("UNAVAILABLE", `${nodes.nameOf(node)} has not received the saved settings yet`);
}
