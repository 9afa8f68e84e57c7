import { MeshError } from "@pi-controller/schema";
import type { Handover, HandoverRequest, ReplacementContext, ReplacementPorts } from "./ports.ts";
import { inspectReplacement } from "./records.ts";

type Components = Pick<ReplacementContext, "calls" | "nodes"> & Pick<ReplacementPorts, "revoke">;

const ALWAYS = [
  "Rules start at once, so the new node must be wired like the old one.",
  "Lost with the old card: its charts, counter totals, job files, pin reservations, and backup targets that were folders on it. A partial restore of history brings back the daily values.",
  "API tokens that were created on the old node end with it. Create new ones.",
];
const STOLEN = [
  "The devices, labels, cluster role and app backups in this plan come from the stolen node, and the thief may have changed them. If it was a cluster's server and no step replaces the tokens, run pictl clusters rotate-tokens.",
  "Have an admin reset the password of everybody who logged in on the stolen node, and review their tokens. If the thief may know an admin's password, run pictl security keys replace.",
  "Change the secrets that the card held: Wi-Fi, VPN, its login, your own certificate, MQTT, alert channels, backup targets, cluster templates, and those of its jobs and apps.",
];

/** The first step of each replacement. */
export function revocationHandover(components: Components): Handover {
  const { nodes, revoke } = components;
  return {
    name: "revocation",
    tasks(request) {
      const { call, oldName, oldNode, stolen } = request;
      const run = async (password: () => string): Promise<void> => {
        await requireSecondCopy(components, request);
        await revoke({ id: oldNode, reason: stolen ? "stolen" : "replaced", password: password() }, call);
      };
      return nodes.all().includes(oldNode) ? [{ key: "node", title: `Revoke ${oldName}`, run }] : [];
    },
    remarks: ({ stolen }) => (stolen ? [...ALWAYS, ...STOLEN] : ALWAYS),
  };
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
  try {
    if ((await calls.call(inspectReplacement, { node, oldNode }, call)).stored !== null) return;
  } catch (error) {
    // A node of 0.2.0 or earlier stores the record too, but cannot confirm that.
    if (error instanceof MeshError && error.code === "UNIMPLEMENTED") return;
    throw error;
  }
  throw new MeshError("UNAVAILABLE", `${nodes.nameOf(node)} has not received the saved settings yet`);
}
