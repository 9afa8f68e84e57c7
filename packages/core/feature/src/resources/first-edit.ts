import type { ResourceKind } from "@pi-controller/procedures/resource";
import type { NodeId } from "@pi-controller/schema";
import { nextLineage } from "@pi-controller/trust/lineage";
import { digestOf, type EditRecord, type EditText, MAIN } from "./edit.ts";

/** The admin who founds a mesh, before any store runs. */
export interface Founder {
  readonly node: NodeId;
  readonly nowMs: number;
  readonly userName: string;
  readonly sign: (digest: string) => string;
}

/** Signs a resource of a new mesh, for `EditLog.publish`. Any other edit wins over it. The kind must have no parts or references. */
export function firstEdit(
  { kind, nameOf }: Pick<ResourceKind, "kind" | "nameOf">,
  spec: object,
  { node, nowMs, sign, userName }: Founder,
): EditRecord {
  const name = nameOf(spec);
  const lineage = nextLineage([], { version: 1, writer: "founder" });
  const order = { version: 1, lineage, parent: null, revision: 1 };
  const author = { changedAt: new Date(nowMs).toISOString(), changedBy: userName, node };
  const fields: EditText = { kind, id: name, name, part: MAIN, ...order, ...author, content: { ...spec } };
  const text = JSON.stringify(fields);
  return { text, signature: sign(digestOf(text)) };
}
