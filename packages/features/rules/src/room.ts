import { deflateRawSync, inflateRawSync } from "node:zlib";
import { MAX_RECORD_LENGTH } from "@pi-controller/document";
import { fieldError, MeshError } from "@pi-controller/schema";
import type { ChangedRule, RuleEdit } from "./contract/index.ts";
import type { PlacedSpec, PublishedRule } from "./published.ts";

/** A node's document holds 8 MiB, and has each rule twice. A rule that did not fit would run without being listed. */
export const MAX_RULES_BYTES = 3 * 1024 ** 2;

/** Enough for a node at its limits, with about 2 kB of signatures for each rule. The mesh document holds 8 MiB for all features. */
export const MAX_MESH_RULES_BYTES = 5 * 1024 ** 2;

/** For an edit's signature, lineage and author. */
const ENVELOPE_BYTES = 1_200;

/** In characters of JSON. Both copies of a rule share one record with its signatures. */
export const MAX_RULE_LENGTH = 28_000;
/** For the record's author, time and revision, and for the edit's signature and its longest lineage. */
const OTHER_FIELDS_LENGTH = 3_500;
/** For a node among the edit's holders. */
const HOLDER_LENGTH = 120;

/** For the record's author, time and revision alone. */
const STAMP_LENGTH = 500;
/** No JSON begins with it. */
const PACKED = "deflate:";
/** Any member can fill its document with compressed texts, which other nodes expand all at once. */
const MAX_EXPANSION = 8;

/** Compresses a signed text that would not fit into one record with the other fields, as that of a long rule with many quotes or job grants. */
export function fitted(text: string, others: object): string {
  const fits = JSON.stringify([text, others]).length + STAMP_LENGTH <= MAX_RECORD_LENGTH;
  return fits ? text : packed(text);
}

/** The inverse of `fitted`. Any member can write the text, so one that is malformed or too long becomes empty. */
export function unpacked(text: string): string {
  if (!text.startsWith(PACKED)) return text;
  try {
    const bytes = Buffer.from(text.slice(PACKED.length), "base64");
    return inflateRawSync(bytes, { maxOutputLength: MAX_EXPANSION * text.length }).toString();
  } catch {
    return "";
  }
}

function packed(text: string): string {
  const leastLength = Math.ceil(Buffer.byteLength(text) / MAX_EXPANSION);
  return (PACKED + deflateRawSync(text).toString("base64")).padEnd(leastLength);
}

/** @throws MeshError INVALID_ARGUMENT if the rule is too long for a record of the document */
export function requirePublishable(rule: ChangedRule): void {
  const refusal = (reason: string) => fieldError("Invalid rule", "actions", `must be shorter: ${reason}`);
  const { length } = JSON.stringify(rule.body);
  if (length > MAX_RULE_LENGTH) throw refusal(`a rule can have ${MAX_RULE_LENGTH} characters as JSON`);
  const text = JSON.stringify(rule);
  const room = MAX_RECORD_LENGTH - OTHER_FIELDS_LENGTH - rule.nodes.length * HOLDER_LENGTH;
  const editLength = JSON.stringify(text).length;
  // The mesh document has the edit alone, and uncompressed.
  if (editLength > room || (length + editLength > room && length + packed(text).length > room))
    throw refusal("it runs too many different jobs, or its texts have too many quotes");
}

/** @param published the rules of one node @throws MeshError RESOURCE_EXHAUSTED, unless the rule fits or does not grow */
export function requireRoom(published: readonly Pick<PublishedRule, "spec">[], spec: PlacedSpec): void {
  const lengths = new Map(
    published.map((rule) => [rule.spec.name, Buffer.byteLength(JSON.stringify(rule.spec))]),
  );
  const growth = Buffer.byteLength(JSON.stringify(spec)) - (lengths.get(spec.name) ?? 0);
  const total = [...lengths.values()].reduce((sum, length) => sum + length, growth);
  if (growth <= 0 || total <= MAX_RULES_BYTES) return;
  throw new MeshError(
    "RESOURCE_EXHAUSTED",
    `A node's rules can take at most ${MAX_RULES_BYTES / 1024 ** 2} MiB together, as JSON. Shorten or delete some`,
  );
}

/** Limits the edits in the mesh document. @param stored the latest edit of each rule @throws MeshError as `requireRoom` */
export function requireMeshRoom(stored: readonly RuleEdit[], edit: RuleEdit): void {
  const growth = bytesOf(edit) - bytesOf(stored.find(({ name }) => name === edit.name));
  if (growth <= 0 || stored.reduce((sum, each) => sum + bytesOf(each), growth) <= MAX_MESH_RULES_BYTES)
    return;
  throw new MeshError(
    "RESOURCE_EXHAUSTED",
    `The mesh's rules can take at most ${MAX_MESH_RULES_BYTES / 1024 ** 2} MiB together, with their signatures. Shorten or delete some`,
  );
}

/** Edits are immutable, and each save adds up all of them. */
const sizes = new WeakMap<RuleEdit, number>();

function bytesOf(edit: RuleEdit | undefined): number {
  if (edit === undefined) return 0;
  // The document has it as text inside a record.
  const bytes = sizes.get(edit) ?? Buffer.byteLength(JSON.stringify(JSON.stringify(edit))) + ENVELOPE_BYTES;
  sizes.set(edit, bytes);
  return bytes;
}
