// Release 0.4.0 kept the changes that waited for a node in the collection `device-changes`, by node, name and part.
import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { type NodeStatus, NodeStatuses } from "@pi-controller/feature/node-status";
import type { Formerly, Wanted } from "@pi-controller/feature/resources";
import { formerSource, lineageField, withLostEdits } from "@pi-controller/feature/resources/migrations";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { type Change, changeSchema, keyOnNode } from "../changes/resource.ts";
import type { DevicesContext } from "../ports.ts";

export const FORMER_CHANGES = { name: "device-changes" };

function formerSchema() {
  return changeSchema.omit({ departures: true, isFormer: true }).extend({
    version: z.int().min(1),
    savedAt: timestampSchema,
    signature: z.string().max(8_192),
    ...lineageField,
  });
}
export type FormerChange = z.infer<ReturnType<typeof formerSchema>>;

export function digestOfFormer(change: Omit<FormerChange, "signature">): string {
  const signed = { ...change, lineage: undefined, signature: undefined };
  return hash("sha256", `device-change\n${canonicalJson(signed)}`);
}

const source = formerSource(FORMER_CHANGES.name, formerSchema, (record) => {
  const { lineage, savedAt, signature, version, ...change } = record;
  return {
    name: keyOnNode(change),
    version,
    lineage,
    signature,
    digest: digestOfFormer(record),
    changedAt: savedAt,
    holders: {},
    content: { ...change, isFormer: true },
  };
});

export const formerChanges: Formerly = { sources: withLostEdits(source) };

/** What a node has reported before its upgrade. Those reports are in the mesh document. */
export function formerStatusOf(
  { documents: { mesh } }: Pick<DevicesContext, "documents">,
  { node, wanted }: Pick<Change, "node"> & { readonly wanted: Wanted<Change> },
): NodeStatus {
  const reports = new NodeStatuses({ documents: { own: mesh, node: () => mesh } }, FORMER_CHANGES);
  return reports.of(node, wanted.id, wanted.stamp);
}

/** An entry of `device-changes-applied.json`. One that cannot be read stays as it is. */
export function currentApplied(entry: unknown): unknown {
  const schema = z.looseObject({ version: z.int(), digest: z.string(), before: z.string() });
  const former = schema.safeParse(entry).data;
  if (former === undefined) return entry;
  const { digest, version, ...result } = former;
  return { version, digest, result: JSON.stringify(result) };
}
