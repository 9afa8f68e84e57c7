import type { SignedRecord } from "@pi-controller/feature";
import type { Handover, Task } from "@pi-controller/feature/recovery";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import type { ListedSignature, ReplacementComponents } from "./ports.ts";

type Components = Pick<ReplacementComponents, "features" | "signatureList" | "trust">;

interface Ending {
  readonly node: NodeId;
  /** Whether the API tokens that were created on the node end with it. */
  readonly withTokens: boolean;
}

/** Whether the theft of a node puts a signature up for review. */
export function isSignedThrough(
  { signatureList, trust }: Omit<Components, "features">,
  signature: string,
  { node, withTokens }: Ending,
): boolean {
  const origin = signatureList.originOf(signature);
  if (origin === undefined) return false;
  return origin.node === node || (withTokens && trust.view.apiTokens.get(origin.cred)?.node === node);
}

/**
 * Goes through the records that are under review because the old node was revoked as stolen. If the user now says that it was not,
 * this keeps those that this node has verified. All others are left for the user to review.
 */
export function signaturesHandover(
  components: Components & Pick<ReplacementComponents, "membership" | "nodes">,
): Handover<string[]> {
  const { signatureList } = components;
  return {
    name: "signatures",
    // The ids of those that were under review before the revocation, for example with their user, and so must stay so.
    schema: z.array(z.string()),
    async save(node) {
      const affected = await signedThrough(components, { node, withTokens: true });
      return [...affected].filter(([, { problem }]) => problem !== undefined).map(([id]) => id);
    },
    async tasks(request, reviewedBefore = []) {
      const { call, oldNode, stolen } = request;
      const affected = await signedThrough(components, { node: oldNode, withTokens: stolen });
      return (
        (await signatureList.list(call))
          .filter(({ id }) => affected.has(id) && !reviewedBefore.includes(id))
          // What stays valid after a retirement keeps its author.
          .filter(({ id }) => stolen || affected.get(id)?.problem !== undefined)
          .map(
            (listed): Task => ({
              key: listed.id,
              title: `${stolen ? "Review" : "Renew"} the signature of: ${listed.description}`,
              problem: doubtAbout(listed, stolen),
              async run() {
                const failure = await signatureList.renew(listed.id, call);
                if (failure !== undefined) throw new MeshError("FAILED_PRECONDITION", failure);
              },
            }),
          )
      );
    },
  };
}

/** @returns the records by their ids */
async function signedThrough(components: Components, ending: Ending): Promise<Map<string, SignedRecord>> {
  const found = new Map<string, SignedRecord>();
  for (const source of components.features().flatMap(({ signedRecords = [] }) => signedRecords)) {
    for (const record of await source.list()) {
      const endsWithNode = record.holders?.every((holder) => holder === ending.node) === true;
      if (
        record.isObsolete !== true &&
        !endsWithNode &&
        isSignedThrough(components, record.signature, ending)
      )
        found.set(await components.signatureList.idOf(source, record), record);
    }
  }
  return found;
}

function doubtAbout({ id, verified }: ListedSignature, stolen: boolean): string | undefined {
  if (verified && !stolen) return undefined;
  const doubt = stolen ? "The thief may have signed it" : "This node has never found it validly signed";
  return `${doubt}. Delete it, or if it is yours: pictl security signatures renew ${id}`;
}
