// What a secret is, and where it belongs. Pure.
import { hash, randomBytes } from "node:crypto";
import type { NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { type StateFormat, type StateMap, stateMap } from "../state/index.ts";

export const keptSecretSchema = z.object({
  /** It must contain a salt, or members could test guesses against its digest. */
  text: z.string(),
  /** The feature's metadata. It is copied with the secret, but the digest does not cover it. */
  note: z.unknown().optional(),
});
export type KeptSecret = z.infer<typeof keptSecretSchema>;

/** A feature's sealed state file, by digest. */
export const secretsFormat: StateFormat<KeptSecret, StateMap<KeptSecret>> = stateMap(keptSecretSchema);

/** The name of a secret in records, receipts and backups. */
export function digestOfSecret(text: string): string {
  return hash("sha256", text);
}

export function newSalt(): string {
  return randomBytes(32).toString("base64");
}

/** A secret that a feature is asked about. Its text and note are known if this node holds it, or is being offered it. */
export interface Candidate extends Partial<KeptSecret> {
  readonly digest: string;
  readonly isHeld: boolean;
}

export interface Placement {
  /** The nodes that have to get it. They rank first, in this order. All nodes must compute the same. */
  readonly recipients?: readonly NodeId[];
  /** Other nodes stand by until this many have it. Three by default. */
  readonly copies?: number;
  /** Keeps this node's copy, however many others have one. */
  readonly isUsedHere?: boolean;
}

/**
 * Tells from a feature's verified records where a secret belongs.
 *
 * @returns `kept` if this node neither passes it on nor erases it; undefined if no record names it
 */
export type PlacementOf = (secret: Candidate) => Placement | "kept" | undefined;
