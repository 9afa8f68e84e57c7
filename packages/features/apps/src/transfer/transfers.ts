// Apps' data travels over HTTPS, because the mesh's own cipher is too slow for gigabytes. The mesh only carries the offer.
import type { IncomingMessage, ServerResponse } from "node:http";
import * as z from "zod";
import { pemSchema, portSchema } from "../contract/index.ts";

export const MAX_ADDRESSES = 16;
export const SOCKET_NAME = "app-transfers.sock";
/** The user name with which restic prunes. A keeper lets it use reserved space, because pruning writes before it deletes. */
export const PRUNING_USER = "prune";

const addressSchema = z.union([z.ipv4(), z.ipv6()]);
export const tokenSchema = z.string().regex(/^[\w-]{43}$/, "must be 32 bytes in base64url");

const access = {
  port: portSchema,
  /** Self-signed, and the only one that the client may accept. */
  certificate: pemSchema,
  /** The password for HTTP Basic authentication. */
  token: tokenSchema,
};

/** An invitation to one transfer. It is a secret. */
export const offerSchema = z.object({ ...access, addresses: z.array(addressSchema).max(MAX_ADDRESSES) });
export type Offer = z.infer<typeof offerSchema>;

/** An offer, with the address that works from this node. */
export const endpointSchema = z.strictObject({
  ...access,
  address: addressSchema,
  /** Used instead of the address, by a task on the same node. */
  socket: z.string().startsWith("/").endsWith(`/${SOCKET_NAME}`).optional(),
});
export type Endpoint = z.infer<typeof endpointSchema>;

/** Answers one authenticated request. If it rejects, the connection is closed. */
export type TransferHandler = (request: IncomingMessage, response: ServerResponse) => Promise<void>;

export interface Transfer {
  readonly offer: Offer;
  /** A Unix socket that serves it too, so that data is not encrypted again for a task on this node. */
  readonly socket?: string | undefined;
  /** Resolves once the transfer was closed or has expired, and its handlers have returned. */
  readonly ended: Promise<void>;
  /** Revokes the token and aborts its requests. @returns `ended` */
  close(): Promise<void>;
}

/** Port: this node's side of transfers. */
export interface Transfers {
  /** @throws MeshError UNAVAILABLE if the port is taken; RESOURCE_EXHAUSTED */
  open(handler: TransferHandler): Promise<Transfer>;
  /** @throws MeshError UNAVAILABLE if none of the offer's addresses works */
  reach(offer: Offer, signal: AbortSignal): Promise<Endpoint>;
}
