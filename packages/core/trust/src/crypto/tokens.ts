import { randomBytes } from "node:crypto";
import { typedValue } from "@pi-controller/runtime";
import { SEED_BYTES } from "./ed25519.ts";
import { fromBase64Url, toBase64Url } from "./encoding.ts";

export const TOKEN_ID = /^[a-z0-9]{16}$/;
export const MESH_ID = /^[0-9a-f]{32}$/;

/** An Ed25519 seed. The mesh stores only its public key. */
export interface TokenSecret {
  readonly id: string;
  readonly seed: Uint8Array;
}

export interface JoinTokenSecret extends TokenSecret {
  /** The only mesh that may admit a node with this token. */
  readonly meshId: string;
}

/** 256 random bits. */
export function newSeed(): Uint8Array {
  return new Uint8Array(randomBytes(SEED_BYTES));
}

/** `pic_<id>_<seed>` */
export function formatApiToken({ id, seed }: TokenSecret): string {
  return `pic_${id}_${toBase64Url(seed)}`;
}

/** @returns undefined if the text is not an API token */
export function parseApiToken(text: string): TokenSecret | undefined {
  const [, id, seed] = /^pic_([^_]{16})_([A-Za-z0-9_-]{43})$/.exec(text) ?? [];
  return tokenOf(id, seed);
}

/** `picjoin_<id>_<mesh id>_<seed>` */
export function formatJoinToken({ id, meshId, seed }: JoinTokenSecret): string {
  return `picjoin_${id}_${meshId}_${toBase64Url(seed)}`;
}

/** Parses a join token, ignoring line breaks and surrounding white space, quotes and comments. Undefined if invalid. */
export function parseJoinToken(text: string): JoinTokenSecret | undefined {
  const match = /^picjoin_([^_]{16})_([^_]{32})_([A-Za-z0-9_-]{43})$/.exec(
    typedValue(text).replaceAll("\n", ""),
  );
  const [, id, meshId = "", seed] = match ?? [];
  const token = tokenOf(id, seed);
  return token === undefined || !MESH_ID.test(meshId) ? undefined : { ...token, meshId };
}

function tokenOf(id = "", seedText = ""): TokenSecret | undefined {
  const seed = fromBase64Url(seedText, SEED_BYTES);
  return TOKEN_ID.test(id) && seed !== undefined ? { id, seed } : undefined;
}

/** The label of the join token with which a node moves to a mesh with new keys. */
export function moveTokenLabel(nodeName: string): string {
  return `Move of ${nodeName}`;
}
