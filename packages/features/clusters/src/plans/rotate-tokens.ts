import { type OperationPlan, oneAtATime, type Step } from "@pi-controller/operations";
import { MeshError } from "@pi-controller/schema";
import { KEYS_THAT_STAY } from "../contract/index.ts";
import type { ClusterKey } from "../records.ts";
import type { RotationInput } from "../tokens/rotation-input.ts";
import { type ClusterMember, serversOf } from "./members.ts";

/**
 * Plans replacing a cluster's tokens. All servers get the new token before the data is encrypted with it, so each can start
 * wherever the operation stops. Agents log in with their certificates, and need no step.
 *
 * @throws MeshError FAILED_PRECONDITION unless all servers are up
 */
export function planRotation({ id, uid }: ClusterKey, members: readonly ClusterMember[]): OperationPlan {
  const servers = serversOf(members);
  const [first] = servers;
  const down = servers.find(({ isAlive }) => !isAlive);
  if (first === undefined)
    throw new MeshError("FAILED_PRECONDITION", `Cluster ${id} has no server left: restore or delete it`);
  if (down !== undefined) {
    const message = `${down.name} is down, and could not start without the new token: start it, or remove it from cluster ${id}`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }
  const steps: Step[] = [];
  const add = (phase: RotationInput["phase"], { kubeName, node }: ClusterMember, title: string): void => {
    const others = servers.map((it) => it.node).filter((it) => it !== node);
    const input: RotationInput = { cluster: { id, uid }, phase, first: first.node, others };
    steps.push({ id: `${phase}.${kubeName}`, node, action: "clusters.rotate-tokens", input, title });
  };
  add("check", first, `Check the servers of ${id}`);
  for (const server of servers) add("stage", server, `Give ${server.name} the new token`);
  add("rotate", first, "Encrypt the cluster's keys with the new token");
  for (const server of servers) add("restart", server, `Restart K3s on ${server.name}`);
  add("sweep", first, "Delete all bootstrap tokens");
  for (const server of servers) add("finish", server, `Discard the old token on ${server.name}`);
  return {
    kind: "clusters.rotate-tokens",
    title: `Replace the tokens of cluster ${id}`,
    subject: { type: "cluster", id },
    steps: oneAtATime(steps),
    remarks: [
      `Pods keep running.${servers.length < 3 ? " The Kubernetes API is unavailable while a server restarts." : ""}`,
      "Earlier backups can still be restored. They bring the old tokens back, so replace the tokens again after a restore.",
      ...KEYS_THAT_STAY,
    ],
    access: { verb: "update", resource: "clusters", name: id },
    onFailure: "keep",
  };
}
