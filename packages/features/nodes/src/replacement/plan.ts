// Checks a request to replace a node, and lists its steps.
import {
  belongsTo,
  type Handover,
  type HandoverRequest,
  inRecoveryOrder,
  stepsOf,
  type TaskSource,
  tasksOf,
} from "@pi-controller/feature/recovery";
import { signRecord } from "@pi-controller/feature/signing";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError } from "@pi-controller/schema";
import type { ReplacementRequest, ReplacementStep } from "../contract/replacement.ts";
import { currentSteps, currentValue } from "../migrations/replacements.ts";
import { allHandovers, type SavedNode, saveNode } from "./handovers.ts";
import type { ReplacementComponents } from "./ports.ts";
import { type FormerNode, isDone, type Progress } from "./records.ts";
import { readPieces, unpack } from "./saved-data.ts";
import { isSignedThrough } from "./signatures.ts";

export interface Plan extends SavedNode {
  readonly progress: Progress;
  readonly request: HandoverRequest;
  readonly handovers: readonly Handover[];
}

/** @throws MeshError NOT_FOUND; INVALID_ARGUMENT naming `newNode`; FAILED_PRECONDITION; PERMISSION_DENIED */
export async function makePlan(
  components: ReplacementComponents,
  input: ReplacementRequest,
  call: CallContext,
): Promise<Plan> {
  const old = await findOldNode(components, input);
  const { former } = old;
  const earlier = progressToContinue(components, former, input);
  const newNode = input.newNode ?? earlier?.newNode;
  if (newNode === undefined) throw invalidNewNode("is required");
  const stolen = input.stolen === true || former.progress?.stolen === true;
  const choices = { newNode, stolen, keepName: input.keepName ?? earlier?.keepName ?? stolen };
  const { auditedCalls: calls, nodes } = components;
  const request = { ...choices, oldNode: former.node, oldName: former.name, call, calls };
  if (earlier !== undefined && isDone(earlier) && earlier.stolen === stolen)
    return { ...old, progress: earlier, request, handovers: [] };
  await checkRequest(components, request);
  const handovers = inRecoveryOrder(await allHandovers(components), {
    restartsEarly: newNode !== nodes.self,
  });
  const draft = { ...old, request, handovers };
  const steps = await listSteps(sourcesOf(draft), currentSteps(earlier?.steps ?? []));
  const remarks = await remarksOf(draft);
  return { ...draft, progress: { ...choices, coordinator: nodes.self, steps, remarks } };
}

/** The work of a replacement, for the recovery engine. */
export function sourcesOf(plan: Omit<Plan, "progress">, password?: string): TaskSource[] {
  return plan.handovers.map((handover) => ({
    ...handover,
    tasks: () => handover.tasks({ ...plan.request, password }, savedFor(handover, plan)),
  }));
}

/** Keeps the earlier steps that only a later release can do, so that the replacement does not end without them. */
async function listSteps(
  sources: readonly TaskSource[],
  earlier: readonly ReplacementStep[],
): Promise<ReplacementStep[]> {
  const steps: ReplacementStep[] = [];
  for (const source of sources) steps.push(...stepsOf(source, await tasksOf(source), earlier));
  return [...steps, ...earlier.filter((step) => !sources.some((source) => belongsTo(source, step)))];
}

async function remarksOf(plan: Omit<Plan, "progress">): Promise<string[]> {
  const remarks: string[] = [];
  for (const handover of plan.handovers) {
    try {
      remarks.push(...((await handover.remarks?.(plan.request, savedFor(handover, plan))) ?? []));
    } catch (error) {
      // The handover's step reports it, and the others go ahead.
      if (!(error instanceof MeshError)) throw error;
    }
  }
  return [...new Set(remarks)];
}

function savedFor({ name, schema }: Handover, { former, pieces }: SavedNode): unknown {
  const value = currentValue(former, name, unpack({ saved: former.saved, pieces }, name));
  const parsed = schema?.optional().safeParse(value);
  if (parsed?.success === false)
    throw refused(`This release cannot read the saved ${name}: upgrade this node`);
  return parsed?.data;
}

/** The newest of those with this name or id. */
export function findFormer(all: readonly FormerNode[], nameOrId: string): FormerNode | undefined {
  return all
    .toSorted((one, other) => other.savedAtMs - one.savedAtMs)
    .find(({ name, node }) => name === nameOrId || node === nameOrId);
}

/** The new node may already have the old one's name, so a name can stand for both. */
async function findOldNode(
  components: ReplacementComponents,
  { newNode, oldNode }: ReplacementRequest,
): Promise<SavedNode> {
  const { documents, nodes, records } = components;
  const { ignored, inEffect } = await records.read();
  const former = findFormer(inEffect, oldNode);
  const member = nodes.all().find((id) => id === oldNode || nodes.nameOf(id) === oldNode);
  const meansFormer = member === undefined || newNode === undefined || member === newNode;
  if (meansFormer && former !== undefined && !nodes.all().includes(former.node))
    return { former, pieces: readPieces(documents.mesh, former.node) };
  if (meansFormer && findFormer(ignored, oldNode) !== undefined)
    throw refused(
      `The saved settings of ${oldNode} are up for review. Run pictl security signatures renew only if no thief can have written them, because their rules would run in your name. Otherwise restore from a backup`,
    );
  if (member !== undefined) {
    const progress = beforeRevocation(inEffect.find(({ node }) => node === member));
    const saved = await saveNode(components, member);
    return { ...saved, former: { ...saved.former, progress } };
  }
  throw new MeshError("NOT_FOUND", `${oldNode} is not a member, and the mesh has no saved settings of it`, {
    manual: "recipes/replace-a-card",
  });
}

/** A stolen member may hold an admin's login, and must not be able to mark steps of its own replacement as done or running. */
function beforeRevocation(former: FormerNode | undefined): Progress | undefined {
  const progress = former?.progress;
  if (progress === undefined || isDone(progress) || progress.coordinator === former?.node) return undefined;
  const steps = progress.steps.map(
    (step): ReplacementStep => ({ ...step, state: "waiting", operation: null }),
  );
  return { ...progress, steps };
}

/** @returns undefined if the replacement starts from the beginning */
function progressToContinue(
  { nodes }: ReplacementComponents,
  { name, node, progress }: FormerNode,
  { newNode }: ReplacementRequest,
): Progress | undefined {
  if (progress === undefined) return undefined;
  if (newNode === undefined || newNode === progress.newNode) return progress;
  const members = nodes.all();
  if (members.includes(node) || !(isDone(progress) || members.includes(progress.newNode))) return undefined;
  throw invalidNewNode(
    `must be ${nodes.nameOf(progress.newNode)}, which has already taken over from ${name}`,
  );
}

async function checkRequest(
  components: ReplacementComponents,
  { call, newNode, oldName, oldNode, stolen }: HandoverRequest,
): Promise<void> {
  const { nodes } = components;
  if (newNode === oldNode) throw invalidNewNode("must differ from the old node");
  if (!nodes.all().includes(newNode)) throw invalidNewNode("must be a member of the mesh: add it first");
  if (!nodes.isAlive(newNode)) throw refused(`${nodes.nameOf(newNode)} is down`);
  const ending = { node: oldNode, withTokens: stolen };
  if (oldNode === nodes.self || isSignedThrough(components, await signRecord(call, "0".repeat(64)), ending))
    throw refused(
      `You logged in at ${oldName}, so revoking it would log you out: log in at another node first`,
    );
  if (!stolen && nodes.all().includes(oldNode) && nodes.isAlive(oldNode))
    throw refused(
      `${oldName} is still running. Back up its apps and shut it down first, unless it was stolen`,
    );
}

function invalidNewNode(message: string): MeshError {
  return fieldError("Invalid request: newNode", "newNode", message);
}

function refused(message: string): MeshError {
  return new MeshError("FAILED_PRECONDITION", message, { manual: "recipes/replace-a-card" });
}
