import { hash } from "node:crypto";
import type { NodeId } from "@pi-controller/schema";

/** The digest that an author signs. The rule's node keeps the signature, to look up the author's current rights. */
export function digestOf(node: NodeId, text: string): string {
  return hash("sha256", `rule\n${node}\n${text}`);
}
