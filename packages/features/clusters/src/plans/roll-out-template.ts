import { type OperationPlan, oneAtATime, type Step } from "@pi-controller/operations";
import { MeshError } from "@pi-controller/schema";
import type { ClusterRecord, ClusterTemplate, TemplateReference } from "../records.ts";
import { referenceTo } from "../records.ts";
import { type ClusterMember, serversOf } from "./members.ts";

export interface RolloutMember extends ClusterMember {
  /** The template that the node has. */
  readonly template: TemplateReference | undefined;
  /** `files`: nothing changes that K3s reads only at its start. */
  readonly needs: "nothing" | "files" | "restart";
}

export interface RolloutPlanOptions {
  readonly record: ClusterRecord;
  /** Servers first. */
  readonly members: readonly RolloutMember[];
  /** Undefined for no template. */
  readonly to: ClusterTemplate | undefined;
  readonly differences: readonly string[];
}

/** A plan's remarks share one record of the mesh document. */
const MAX_DIFFERENCES = 80;
const MAX_REMARK_LENGTH = 500;

/**
 * Plans changing one node at a time, servers first. If one fails, it and those before it get their earlier settings again, so
 * that all servers stay alike.
 *
 * @throws MeshError FAILED_PRECONDITION if a server is offline, or there is nothing to do
 */
export function planRollout(options: RolloutPlanOptions): OperationPlan {
  const { members, record, to } = options;
  const { id, uid } = record;
  const servers = serversOf(members);
  const missing = servers.find(({ isAlive }) => !isAlive);
  const [first] = servers;
  if (missing !== undefined || first === undefined) {
    const who = missing === undefined ? "The server" : `The server ${missing.name}`;
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${who} of cluster ${id} is down: a rollout needs all servers`,
      { reason: "NODE_DOWN" },
    );
  }
  const what = to === undefined ? "no template" : `the template ${to.name}`;
  const changing = members.filter(({ isAlive, needs }) => isAlive && needs !== "nothing");
  if (changing.length === 0 && record.template?.revision === to?.revision)
    throw new MeshError("FAILED_PRECONDITION", `All running nodes of cluster ${id} already have ${what}`);
  const steps: Step[] = [];
  for (const { kubeName, name, needs, node, template, version } of changing) {
    steps.push({
      id: `template.${kubeName}`,
      node,
      action: "clusters.set-template",
      input: {
        cluster: { id, uid },
        version: version ?? record.version,
        servers: servers.filter((it) => it.node !== node).map((it) => it.node),
        restarts: needs === "restart",
        ...(template && { from: template }),
        ...(to && { to: referenceTo(to) }),
      },
      title: needs === "restart" ? `Restart K3s on ${name} with ${what}` : `Update the files on ${name}`,
    });
  }
  steps.push({
    id: "note",
    node: first.node,
    action: "clusters.note-template",
    input: { cluster: { id, uid }, ...(record.template && { from: record.template }), ...(to && { to }) },
    title: `Record that ${id} has ${what}`,
  });
  return {
    kind: "clusters.set-template",
    title: to === undefined ? `Remove the template from cluster ${id}` : `Roll out ${what} to cluster ${id}`,
    subject: { type: "cluster", id },
    steps: oneAtATime(steps),
    remarks: rolloutRemarks(options).map((remark) => remark.slice(0, MAX_REMARK_LENGTH)),
    access: { verb: "update", resource: "clusters", name: id },
    onFailure: "undo",
  };
}

function rolloutRemarks({ differences, members }: RolloutPlanOptions): string[] {
  const away = members
    .filter(({ isAlive, needs }) => !isAlive && needs !== "nothing")
    .map(({ name }) => name);
  const restarting = members.filter(({ isAlive, needs }) => isAlive && needs === "restart");
  const more = differences.length - MAX_DIFFERENCES;
  return [
    ...differences.slice(0, MAX_DIFFERENCES),
    ...(more > 0 ? [`There are ${more} more differences.`] : []),
    ...(restarting.length === 0
      ? []
      : [
          "Pods keep running while K3s restarts. If a node does not come back, all get their earlier settings again.",
        ]),
    ...(serversOf(members).length === 1 && serversOf(restarting).length === 1
      ? ["The API is unavailable for about a minute while the only server restarts."]
      : []),
    ...(away.length === 0
      ? []
      : [
          `Down: ${away.join(", ")}. Roll out the template again when they are back: it only changes those nodes.`,
        ]),
  ];
}
