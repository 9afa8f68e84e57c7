// Up to release 0.4.0, an author signed a rule's text by itself. That signature is the rule's evidence until its next edit.
import { hash } from "node:crypto";
import type { Edit } from "@pi-controller/feature/resources";
import type { NodeId } from "@pi-controller/schema";
import type { SignedRule } from "../published.ts";

/** @param lead the rule's only node, or its lead. The text names the others */
export function digestOfText(lead: NodeId, text: string): string {
  return hash("sha256", `rule\n${lead}\n${text}`);
}

/** @param former a change of 0.4.0, which `changes.ts` has validated */
export function signedTextIn(former: Readonly<Record<string, unknown>>): SignedRule | undefined {
  return former["rule"] as SignedRule | undefined;
}

/** The signature inside a change of 0.4.0. A withdrawal of access has to keep it while that change is pending. */
export function formerTextParts({ record }: Edit, lead: NodeId): { signature: string; digest: string }[] {
  const signed = "former" in record ? signedTextIn(record.former) : undefined;
  return signed ? [{ signature: signed.signature, digest: digestOfText(lead, signed.text) }] : [];
}
