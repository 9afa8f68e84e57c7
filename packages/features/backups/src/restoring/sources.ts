// The steps of a restore: the lost nodes, and the parts of each layer.
import type { KnownNodes } from "@pi-controller/feature";
import { type BackupPart, type PartRestoreRequest, restorableParts } from "@pi-controller/feature/backup";
import {
  belongsTo,
  inRecoveryOrder,
  isOpen,
  NEEDS_PASSWORD,
  partSource,
  type SavedWork,
  type Step,
  stepId,
  type Task,
  type TaskSource,
  UNLISTED,
  waitingStep,
} from "@pi-controller/feature/recovery";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { LOST_NODE_STEP } from "../contract/index.ts";
import { type LostNodes, takeOverLostNode } from "../lost-nodes.ts";
import type { Successors } from "../successors.ts";
import type { Layer } from "./content.ts";
import { UNRESTORED, unrestoredSchema } from "./unrestored.ts";

export interface SourceComponents {
  readonly lostNodes: Pick<LostNodes, "all" | "signLabels">;
  readonly nodes: Pick<KnownNodes, "all">;
  readonly parts: () => readonly BackupPart[];
  readonly successors: Pick<Successors, "find">;
}

export interface RestoreWork extends Pick<SavedWork, "ids" | "remark"> {
  readonly layers: readonly Layer[];
  readonly request: Omit<PartRestoreRequest, "origin" | "successorOf">;
}

const LOST_NODES = "lost-nodes";
/** These come back with the founding of the mesh, or with the choice of a lost node's machine. */
const FOUNDING_PARTS: readonly string[] = ["users", "nodes", "reservations"];
/** Begins a step's id once for each layer above its own. */
const EARLIER = "earlier-";
const MISSING_LAYER =
  "It was still waiting for an earlier restore, and only the backup of that restore has it. Set it up again, and dismiss this restore";

/** One step for each part, and the steps that the saved mesh still had left of its own restore. */
export function firstSteps({ parts }: SourceComponents, layers: readonly Layer[]): Step[] {
  const saved = layers[0]?.parts ?? {};
  const own = signedParts(parts()).filter(({ name }) => saved[name] !== undefined);
  const inherited = (unrestoredSchema.safeParse(saved[UNRESTORED]).data?.steps ?? [])
    .filter(({ id }) => !id.startsWith(LOST_NODE_STEP))
    .map(({ id, title }): Step => {
      const step = waitingStep(EARLIER + id, title);
      return step.id.startsWith(EARLIER.repeat(layers.length))
        ? { ...step, state: "failed", problem: MISSING_LAYER }
        : step;
    });
  return [...own.map((part) => waitingStep(stepId(part, UNLISTED), part.description)), ...inherited];
}

export function restoreSources(components: SourceComponents, work: RestoreWork): TaskSource[] {
  const ofParts = signedParts(components.parts()).map((part) => ({
    name: part.name,
    sources: work.layers.map((layer, depth) => layerSource(components, work, { depth, layer, part })),
  }));
  const ofLostNodes = { name: LOST_NODES, sources: [lostNodesSource(components, work)] };
  return inRecoveryOrder([ofLostNodes, ...ofParts]).flatMap(({ sources }) => sources);
}

/** After a theft, secrets come back so that the house runs. @returns the remark that says to change them, if there are any */
export function exposedSecrets({ parts }: SourceComponents, layers: readonly Layer[]): string[] {
  const names = parts().flatMap((part) => layers.flatMap((layer) => secretNamesIn(layer, part)));
  const list = [...new Set(names)].join("; ");
  return list === "" ? [] : [`The thief may know these secrets, so change them: ${list}.`];
}

function secretNamesIn(layer: Layer, part: BackupPart): readonly string[] {
  if (part.secrets === undefined) return [];
  const { data, success } = part.schema.safeParse(layer.parts[part.name]);
  const names = success ? part.secrets.namesIn?.(data) : undefined;
  return names ?? (digestsIn(layer, part).length > 0 ? [part.description] : []);
}

/** Removes the parts that have no open step, and their secrets. */
export function stillNeeded(
  { parts }: SourceComponents,
  layers: readonly Layer[],
  steps: readonly Step[],
): Layer[] {
  return layers.map((layer, depth) => {
    const open = parts().filter(({ name }) =>
      steps.some((step) => isOpen(step) && belongsTo({ name: EARLIER.repeat(depth) + name }, step)),
    );
    const digests = open.flatMap((part) => digestsIn(layer, part));
    return {
      ...layer,
      parts: Object.fromEntries(open.map(({ name }) => [name, layer.parts[name] ?? null])),
      secrets: layer.secrets.filter(({ digest }) => digests.includes(digest)),
    };
  });
}

function digestsIn(layer: Layer, { name, schema, secrets }: BackupPart): readonly string[] {
  if (secrets === undefined) return [];
  const { data, success } = schema.safeParse(layer.parts[name]);
  return success ? secrets.neededBy(data) : [];
}

/** The member that an admin has chosen for a lost node. A matching name is not enough: it says nothing about the wiring. */
export function chosenSuccessor(
  { nodes, successors }: SourceComponents,
  name: string | undefined,
): NodeId | undefined {
  const chosen = name === undefined ? undefined : successors.find(name)?.spec.node;
  return nodes.all().find((node) => node === chosen);
}

/**
 * Almost anything can need a lost node or one of its devices, so no failure is final until each node has its machine.
 * The exceptions are those that people can end now: a missing password, and what a chosen machine has refused.
 */
export function whileNodesAreLost(components: SourceComponents, step: Step): Step {
  const node = step.id.startsWith(LOST_NODE_STEP) ? step.id.slice(LOST_NODE_STEP.length) : undefined;
  const needsPeople = step.problem === NEEDS_PASSWORD || chosenSuccessor(components, node) !== undefined;
  return { ...step, state: needsPeople ? "failed" : "waiting" };
}

function signedParts(parts: readonly BackupPart[]): BackupPart[] {
  return restorableParts(parts).filter(({ name }) => !FOUNDING_PARTS.includes(name));
}

function layerSource(
  components: SourceComponents,
  { ids, remark, request: shared }: RestoreWork,
  { depth, layer, part }: { readonly depth: number; readonly layer: Layer; readonly part: BackupPart },
): TaskSource {
  const { leftOut, nodeNames, origin, parts, secrets, suspended } = layer;
  const request: PartRestoreRequest = {
    ...shared,
    ...(leftOut !== undefined && { stolen: true }),
    origin,
    secrets,
    suspects: suspended?.[part.name] ?? [],
    successorOf: (node, savedName) =>
      components.nodes.all().includes(node)
        ? node
        : chosenSuccessor(components, nodeNames[node] ?? savedName),
  };
  const source = partSource(part, { ids, remark, request, saved: parts }, EARLIER.repeat(depth) + part.name);
  const isKept = ({ key }: Task): boolean => !leftOut?.includes(stepId(part, key));
  return { ...source, tasks: async () => (await source.tasks()).filter(isKept) };
}

/** A node stays lost until its machine has all its reservations and devices, some of which may need a restart. */
function lostNodesSource(
  components: SourceComponents,
  { request: { calls, context } }: RestoreWork,
): TaskSource {
  return {
    name: LOST_NODES,
    tasks: () =>
      components.lostNodes.all().map((lost) => {
        const { name } = lost;
        const node = chosenSuccessor(components, name);
        const advice = `Add a Pi that is wired like it. Then choose Replace on the Backups page, or run: pictl backups replace-node ${name} NODE. To do without it, choose Forget, or run: pictl backups forget-node ${name}`;
        return {
          key: name,
          title: `Replace the node ${name}`,
          problem: node === undefined ? advice : undefined,
          async run() {
            if (node === undefined) return;
            const { problems } = await calls.call(takeOverLostNode, { lostNode: name, node }, context);
            if (problems.length > 0) throw new MeshError("FAILED_PRECONDITION", problems.join("; "));
            await components.lostNodes.signLabels(lost, node, context);
          },
        };
      }),
  };
}
