import { type BackupPart, type PartRestoreRequest, signedObjectsOf } from "@pi-controller/feature/backup";
import { type Handover, type HandoverRequest, partTasks } from "@pi-controller/feature/recovery";
import type { OpenedSecret } from "@pi-controller/feature/secrets";
import * as z from "zod";
import type { ReplacementComponents } from "./ports.ts";
import { copiesAt, openingOnce, sealedCopySchema, unopened } from "./secrets.ts";
import { isSignedThrough } from "./signatures.ts";

type Components = Pick<
  ReplacementComponents,
  "features" | "nodes" | "sealedCopies" | "signatureList" | "trust"
>;

/** An object that was suspended, or signed through the old node. */
const doubtSchema = z.object({ name: z.string(), isInEffect: z.boolean() });
type Doubt = z.infer<typeof doubtSchema>;

function savedSchemaOf({ schema }: BackupPart) {
  return z.object({
    data: schema,
    doubts: z.array(doubtSchema),
    /** The old node's copies of the secrets. */
    copies: z.array(sealedCopySchema),
  });
}
type Saved = z.infer<ReturnType<typeof savedSchemaOf>>;

/** Moves a node's objects as a restore would, from the mesh's own copy instead of a backup. */
export function backupPartHandover(components: Components, part: BackupPart): Handover<Saved> {
  const { nodes, sealedCopies } = components;
  const open = openingOnce(sealedCopies);
  const digestsIn = (data: unknown): readonly string[] => part.secrets?.neededBy(data) ?? [];
  const prepare = async (request: HandoverRequest, saved: Saved | undefined) => {
    const objects = await part.ofNode?.({ id: request.oldNode, name: request.oldName }, saved?.data);
    const suspects = await suspectsOf(components, request, { part, doubts: saved?.doubts ?? [] });
    const copies = [...(saved?.copies ?? []), ...copiesAt(sealedCopies, nodes.all(), digestsIn(objects))];
    return { objects, copies, restore: { ...restoreRequestOf(components, request), suspects } };
  };
  return {
    name: part.name,
    schema: savedSchemaOf(part),
    // Later steps would start outputs that somebody has stopped.
    isRequired: part.name === "emergency-stops",
    async save(id) {
      const data = await part.ofNode?.({ id, name: nodes.nameOf(id) });
      const doubts = (await signedObjects(components, id, part))
        .filter(({ isInEffect, isSignedThere }) => isSignedThere || !isInEffect)
        .map(({ isInEffect, name }) => ({ name, isInEffect }));
      return { data, doubts, copies: copiesAt(sealedCopies, [id], digestsIn(data)) };
    },
    async tasks(request, saved) {
      const { copies, objects, restore } = await prepare(request, saved);
      const tasksWith = (secrets: readonly OpenedSecret[]) =>
        partTasks(part, objects, { ...restore, secrets });
      if (copies.length === 0) return tasksWith([]);
      const { call, password } = request;
      // Only a plan has no password, and it runs no task.
      if (password === undefined) return tasksWith(unopened(copies));
      return tasksWith(await open(copies, password, call));
    },
    async remarks(request, saved) {
      if (part.remarks === undefined) return [];
      const { copies, objects, restore } = await prepare(request, saved);
      return part.remarks(objects, { ...restore, secrets: unopened(copies) });
    },
  };
}

function restoreRequestOf(
  { nodes, trust }: Components,
  { call, calls, newNode, oldNode, password, stolen }: HandoverRequest,
): PartRestoreRequest {
  return {
    calls,
    context: call,
    origin: { meshId: trust.view.meshId, node: nodes.self },
    successorOf: (node) => (node === oldNode ? newNode : nodes.all().find((member) => member === node)),
    occasion: "replacement",
    mustBeWhole: true,
    password,
    stolen,
  };
}

/** See `PartRestoreRequest.suspects`. */
async function suspectsOf(
  components: Components,
  { oldNode, stolen }: HandoverRequest,
  { doubts, part }: { readonly part: BackupPart; readonly doubts: readonly Doubt[] },
): Promise<string[]> {
  const signed = await signedObjects(components, oldNode, part);
  const isRenewed = (name: string): boolean =>
    signed.some((each) => each.name === name && each.isInEffect && !each.isSignedThere);
  return [
    ...doubts.filter(({ isInEffect, name }) => (stolen || !isInEffect) && !isRenewed(name)),
    // Since the node was saved, a thief's record may have arrived, or a signer may have been removed.
    ...signed.filter(({ isInEffect, isSignedThere }) => (isSignedThere ? stolen : !isInEffect)),
  ].map(({ name }) => name);
}

async function signedObjects(
  components: Components,
  node: string,
  part: BackupPart,
): Promise<(Doubt & { readonly isSignedThere: boolean })[]> {
  const sources = components.features().flatMap(({ signedRecords = [] }) => signedRecords);
  return (await signedObjectsOf(part, sources)).map(({ isInEffect, name, signature }) => ({
    name,
    isInEffect,
    isSignedThere: isSignedThrough(components, signature, { node, withTokens: true }),
  }));
}
