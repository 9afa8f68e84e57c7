import { createHash } from "node:crypto";
import { type AuditRecord, auditRecordSchema, parseJson } from "@pi-controller/schema";

/** The fields of a record that its writer supplies. */
export type AuditEntry = Pick<
  AuditRecord,
  "actor" | "userId" | "via" | "address" | "action" | "target" | "outcome" | "detail" | "correlationId"
>;

/** A stored record: its exact text, and the hash of the previous hash and this text. */
export interface ChainedText {
  readonly sequence: number;
  readonly text: string;
  /** SHA-256, hexadecimal. */
  readonly hash: string;
}

/** A position in the chain: a sequence number and its hash. */
export interface ChainPoint {
  readonly sequence: number;
  readonly hash: string;
}

export type UnchainedRecord = Omit<AuditRecord, "hash">;

/** The hash that precedes the first record. */
export const FIRST_HASH = "0".repeat(64);

/** The order of the fields in the text. It is part of the stored format, and must not change. */
const FIELDS = [
  "sequence",
  "at",
  "node",
  "actor",
  "userId",
  "via",
  "address",
  "action",
  "target",
  "outcome",
  "detail",
  "correlationId",
] as const satisfies readonly (keyof UnchainedRecord)[];

/** The JSON path of a field in the text, for SQLite. */
export const fieldPath = (field: (typeof FIELDS)[number]) => `$[${FIELDS.indexOf(field)}]`;

const MAX_LENGTHS = {
  actor: 128,
  via: 32,
  address: 64,
  action: 128,
  target: 256,
  detail: 256,
  correlationId: 64,
} as const;

/** Truncates each field to its maximum length, and to one line. */
export function bounded(entry: AuditEntry): AuditEntry {
  const cut = (field: keyof typeof MAX_LENGTHS) => oneLine(entry[field]).slice(0, MAX_LENGTHS[field]);
  return {
    actor: cut("actor"),
    userId: entry.userId === null ? null : entry.userId.slice(0, MAX_LENGTHS.actor),
    via: cut("via"),
    address: cut("address"),
    action: cut("action"),
    target: cut("target"),
    outcome: entry.outcome,
    detail: cut("detail"),
    correlationId: cut("correlationId"),
  };
}

export function chained(record: UnchainedRecord, previousHash: string): ChainedText {
  const text = JSON.stringify(FIELDS.map((field) => record[field]));
  return { sequence: record.sequence, text, hash: hashOf(previousHash, text) };
}

export function hashOf(previousHash: string, text: string): string {
  return createHash("sha256").update(`${previousHash}\n${text}`).digest("hex");
}

/** @returns undefined if the text is not a valid record, which means that it was tampered with */
export function parseRecord({ text, hash }: ChainedText): AuditRecord | undefined {
  const values = parseJson(text);
  if (!Array.isArray(values) || values.length !== FIELDS.length) return undefined;
  const fields = Object.fromEntries(FIELDS.map((field, index): [string, unknown] => [field, values[index]]));
  const result = auditRecordSchema.safeParse({ ...fields, hash });
  return result.success ? result.data : undefined;
}

/** Control characters and line breaks could make one record look like two. */
function oneLine(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]/gu, " ").toWellFormed();
}
