// Says why a node lacks an app's current revision, and whether it will get it by itself.
import type { NodeId } from "@pi-controller/schema";
import type { AppsComponents } from "../components.ts";
import type { AppRecord } from "../records.ts";
import { sourcesOf } from "./sources.ts";

export type ProgressComponents = Pick<AppsComponents, "documents" | "nodes" | "registry">;

export interface Progress {
  readonly state: "failed" | "pending";
  readonly text: string;
}

/**
 * @param record as it is signed
 * @param node one that lacks the record's revision
 * @returns undefined unless the node deploys it by itself
 */
export function catchUpOf(
  components: ProgressComponents,
  record: AppRecord,
  node: NodeId,
): Progress | undefined {
  const { nodes, registry } = components;
  const { invitations } = registry;
  const invitation = invitations.openFor(record);
  if (invitation === undefined || registry.copyOn(record, node) === undefined) return undefined;
  const [name, revision] = [nodes.nameOf(node), `revision ${record.revision.number}`];
  const status = invitations.statuses.of(node, record.name, {
    version: invitation.version,
    digest: invitation.copy,
  });
  if (status.state === "failed")
    return { state: "failed", text: `${name} could not deploy ${revision}. ${status.problem}` };
  return {
    state: "pending",
    text: `${name} will deploy ${revision} ${conditionOf(components, record, node)}`,
  };
}

function conditionOf(components: ProgressComponents, record: AppRecord, node: NodeId): string {
  const { nodes } = components;
  if (!nodes.isAlive(node)) return "when it returns";
  if (record.state === "stopped") return "when the app is started";
  if (sourcesOf(components, record, node).length === 0) return "when a node that runs it is up";
  const alive = nodes.all().filter((each) => nodes.isAlive(each));
  return alive.length < Math.min(3, nodes.all().length) ? "once it has reached two other nodes" : "by itself";
}

/** @returns undefined unless the app reaches other nodes by itself, but not this one, which the roster lists with its labels */
export function whyNotInvited(
  { nodes, registry }: ProgressComponents,
  record: AppRecord,
  node: NodeId,
): string | undefined {
  if (registry.invitations.openFor(record) === undefined) return undefined;
  if (registry.copyOn(record, node) !== undefined) return undefined;
  return `${nodes.nameOf(node)} will not deploy the app by itself. That needs labels from a join token or a user, not from a card`;
}
