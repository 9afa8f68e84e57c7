// Finds apps that do not run where their records say. Their own nodes may be unable to tell, so every node judges them.
import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import type { OperationView } from "@pi-controller/operations";
import type { NodeId } from "@pi-controller/schema";
import { catchUpOf, whyNotInvited } from "../catch-up/progress.ts";
import type { AppsComponents } from "../components.ts";
import { runningOperation } from "../deploy/app-operations.ts";
import { type AppRecord, copyOn, instanceReportsCollection } from "../records.ts";
import { aboutApp } from "./about-app.ts";

type Components = Pick<AppsComponents, "documents" | "nodes" | "operations" | "registry">;
type Wording = Pick<Problem, "causes" | "remedy" | "text" | "title">;

/** Reads all stored operations, so it is too slow for polling. */
export function placementProblems(components: Components): Problem[] {
  const wanted = components.registry.all().filter(({ state }) => state === "running");
  return wanted.flatMap((record) => {
    const placed = components.registry.withGuests(record);
    const { instances, name } = placed;
    const listed = (key: string, wording: Wording | undefined): Problem[] =>
      wording === undefined ? [] : [{ ...aboutApp(name), ...wording, key, isMeshWide: true }];
    const operation = runningOperation(components, name);
    if (operation !== undefined) return listed(`app stuck ${name}`, stuckChange(components, name, operation));
    const labelled = components.registry.invitations.listedFor(record);
    const waiting = labelled.filter(
      (node) => copyOn(placed, node) === undefined && components.nodes.isAlive(node),
    );
    return [...instances.map(({ node }) => node), ...waiting].flatMap((node) =>
      listed(
        `app instance ${name} ${node}`,
        absentNode(components, name, node) ?? wrongCopy(components, record, node),
      ),
    );
  });
}

function stuckChange(
  { nodes }: Components,
  name: string,
  { steps, title }: OperationView,
): Wording | undefined {
  const awaited = steps
    .filter(({ state }) => state === "waiting" || state === "running" || state === "undoing")
    .flatMap(({ node }) => node ?? [])
    .find((node) => !nodes.isAlive(node));
  if (awaited === undefined) return undefined;
  return {
    title: `A change of the app ${name} is stuck`,
    text: `“${title}” is waiting for ${nodes.nameOf(awaited)}, which is down. The app may be stopped meanwhile.`,
    remedy: "Bring that node back, or cancel the operation.",
    causes: [nodeProblemKey(awaited)],
  };
}

function absentNode({ nodes }: Components, name: string, node: NodeId): Wording | undefined {
  if (nodes.isAlive(node)) return undefined;
  const restore = `restore the app on another node with pictl apps restore ${name} NODE`;
  if (!nodes.all().includes(node))
    return { title: `The node of the app ${name} has left the mesh`, remedy: `Delete or ${restore}.` };
  return {
    title: `The app ${name} is on ${nodes.nameOf(node)}, which is down`,
    remedy: `Bring that node back, or ${restore}.`,
    causes: [nodeProblemKey(node)],
  };
}

function wrongCopy(components: Components, record: AppRecord, node: NodeId): Wording | undefined {
  const { documents, nodes, registry } = components;
  const { name, revision } = record;
  const report = documents.node(node).collection(instanceReportsCollection).get(name);
  const hasCopy = report !== undefined && report.copy === registry.copyOn(record, node);
  if (hasCopy && report.revision === revision.number) return undefined;
  const progress = catchUpOf(components, record, node);
  if (progress?.state === "pending") return undefined;
  if (progress !== undefined)
    return {
      title: `${nodes.nameOf(node)} could not deploy the app ${name}`,
      text: asSentence(progress.text),
      remedy: `Fix the cause. To try again at once, run pictl apps up --name ${name}.`,
    };
  if (!hasCopy) {
    const title = `${nodes.nameOf(node)} does not have the app ${name}`;
    const reason = whyNotInvited(components, record, node);
    return reason === undefined
      ? { title, remedy: "Deploy or restore it there." }
      : { title, text: asSentence(reason), remedy: `Run pictl apps up --name ${name}.` };
  }
  return {
    title: `${nodes.nameOf(node)} does not run the current revision of the app ${name}`,
    remedy: "Deploy the app again.",
    causes: [`app warning ${name}`],
  };
}
