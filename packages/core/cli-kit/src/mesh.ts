import type { DownloadDefinition } from "@pi-controller/procedures/download";
import type { SendRelayRequest } from "@pi-controller/procedures/relay";
import type { UploadDefinition } from "@pi-controller/procedures/upload";
import { type NodeView, type Rule } from "@pi-controller/schema";
import type * as z from "zod";
import type { Caller, CallOptions } from "./caller.ts";
import type { NameLookup } from "./name-catalog.ts";

/** Port: the mesh that the user is logged in to. All methods throw MeshError. */
export interface Mesh extends Caller {
  readonly names: NameLookup;
  readonly relay: SendRelayRequest;
  nodes(): Promise<readonly NodeView[]>;
  /** @returns the ids of the nodes that have all these labels. @throws MeshError NOT_FOUND if there are none */
  selectNodes(selector: readonly string[]): Promise<readonly string[]>;
  /** Undefined if the mesh has no time zone, or if the node does not report it. */
  timeZone(): Promise<string | undefined>;
  /** The base URL at which a browser reaches the node that pictl talks to; empty if it is not known. Never throws. */
  peerUrl(): Promise<string>;
  userName(): Promise<string | undefined>;
  /** The user's rights, for a dry run to check. @returns undefined if the node does not say */
  rights(): Promise<readonly Rule[] | undefined>;
  upload<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: UploadDefinition<Input, Output>,
    input: z.input<Input>,
    file: Blob,
    options?: CallOptions,
  ): Promise<z.output<Output>>;
  download<Input extends z.ZodObject>(
    definition: DownloadDefinition<Input>,
    input: z.input<Input>,
  ): Promise<{ readonly content: AsyncIterable<Uint8Array> }>;
}

export interface MeshOptions {
  /** Keep a connection through pauses of a few seconds, which saves TLS handshakes. For commands that poll. */
  readonly keepAlive?: boolean;
  /**
   * Procedures that are safe to repeat and, like all GET requests, are repeated on another node if theirs goes down. A command
   * that names any leaves a silent node within a second.
   */
  readonly repeatable?: readonly { readonly http?: { readonly method: string; readonly path: string } }[];
}
