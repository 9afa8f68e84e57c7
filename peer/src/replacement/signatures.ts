import type { SignedRecord } from "@pi-controller/feature";
import type { Handover, Task } from "@pi-controller/nodes";
import { REPLACE_NODES } from "@pi-controller/nodes/contract";
import { MeshError } from "@pi-controller/schema";
import { listSignatures, renewSignatures, type SignatureView } from "@pi-controller/signatures/contract";
import { signedRecordId } from "@pi-controller/signatures/list";
import * as z from "zod";
import type { HandoverComponents } from "./components.ts";

/** The gateway refuses a scoped token any change that names no right. Each record's own rights are checked in addition. */
const scopedRenewal = { ...renewSignatures, right: REPLACE_NODES };

/** Renews what was signed through the old node. A record that may be a thief's or a forgery is left for the user to review. */
export function signaturesHandover({
  calls,
  features,
  isSignedThrough,
}: HandoverComponents): Handover<string[]> {
  const signedThrough = async (node: string): Promise<Map<string, SignedRecord>> => {
    const found = new Map<string, SignedRecord>();
    for (const source of features().flatMap(({ signedRecords = [] }) => signedRecords)) {
      for (const record of await source.list()) {
        if (record.isObsolete !== true && isSignedThrough(record.signature, node))
          found.set(signedRecordId(source, record), record);
      }
    }
    return found;
  };
  return {
    name: "signatures",
    // The ids of those that had lapsed before the revocation, for example with their user, and so must stay lapsed.
    schema: z.array(z.string()),
    save: async (node) =>
      [...(await signedThrough(node))].filter(([, { problem }]) => problem !== undefined).map(([id]) => id),
    async tasks({ call, oldNode, stolen }, lapsedBefore = []) {
      const affected = await signedThrough(oldNode);
      const { items } = await calls.call(listSignatures, {}, call);
      return items
        .filter(({ id }) => affected.has(id) && !lapsedBefore.includes(id))
        .map(
          (view): Task => ({
            key: view.id,
            title: `${stolen ? "Review" : "Renew"} the signature of: ${view.description}`,
            problem: doubtAbout(view, stolen),
            async run() {
              const [failure] = (await calls.call(scopedRenewal, { ids: [view.id] }, call)).failed;
              if (failure !== undefined) throw new MeshError("FAILED_PRECONDITION", failure.reason);
            },
          }),
        );
    },
  };
}

function doubtAbout({ id, verified }: SignatureView, stolen: boolean): string | undefined {
  if (verified && !stolen) return undefined;
  const doubt = stolen ? "The thief may have signed it" : "This node has never found it validly signed";
  return `${doubt}. Delete it, or if it is yours: pictl security signatures renew ${id}`;
}

/** The objects that have signed records of one kind, whose keys end with the object's name. */
export async function signedObjects(
  { features, isSignedThrough }: HandoverComponents,
  node: string,
  kind: string | undefined,
): Promise<{ name: string; isInEffect: boolean; isSignedThere: boolean }[]> {
  const source = features()
    .flatMap(({ signedRecords = [] }) => signedRecords)
    .find((each) => each.kind === kind);
  return ((await source?.list()) ?? []).map(({ isInEffect, key, signature }) => ({
    name: key.slice(key.lastIndexOf("/") + 1),
    isInEffect,
    isSignedThere: isSignedThrough(signature, node),
  }));
}
