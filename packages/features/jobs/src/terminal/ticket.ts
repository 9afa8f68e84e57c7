// A terminal needs its user's password, but the node that runs it must not learn that password, and must not take another
// node's word for it. So the node that the user is connected to unlocks the user's own key, and signs a ticket with it.
import { MeshError, type NodeId, nodeIdSchema, ulidSchema } from "@pi-controller/schema";
import { fromBase64Url, inDomain, verifyEncodedSignature } from "@pi-controller/trust";
import * as z from "zod";
import { appContainerSchema } from "../runner/run-spec.ts";

/** Allows for the password check, which can wait in a queue, and for clocks that differ. */
export const TICKET_LIFETIME_MS = 120_000;

/** Permission to open one terminal on one node. */
export const ticketSchema = z.strictObject({
  id: ulidSchema,
  node: nodeIdSchema,
  asRoot: z.boolean(),
  /** Mesh time. */
  expiresAtMs: z.int(),
  /** Where the shell runs, if not on the node itself. */
  container: appContainerSchema.optional(),
  /** Connects pipes instead of a pseudo-terminal. */
  isPiped: z.boolean().optional(),
});
export type Ticket = z.infer<typeof ticketSchema>;

/** The bytes that the user's key signs. They cover the container and command, so that its ticket opens no shell on the node itself. */
export function ticketBytes({ asRoot, container, expiresAtMs, id, isPiped, node }: Ticket): Uint8Array {
  const { app, command: { argv, isOneOff, user, workdir } = {}, service } = container ?? {};
  const fields = [id, node, asRoot, expiresAtMs, isPiped, app, service, argv, isOneOff, user, workdir];
  return inDomain("terminal ticket", JSON.stringify(fields));
}

interface TicketFacts {
  readonly self: NodeId;
  readonly nowMs: number;
  /** The calling user's public key, in base64url. Undefined for a user without a password. */
  readonly signingKey: string | undefined;
}

/**
 * @param signature base64url
 * @throws MeshError PERMISSION_DENIED unless the caller signed the ticket for this node; FAILED_PRECONDITION if it has expired
 */
export function verifyTicket(
  ticket: Ticket,
  signature: string,
  { nowMs, self, signingKey }: TicketFacts,
): void {
  const publicKey = fromBase64Url(signingKey ?? "", 32);
  if (ticket.node !== self || !verifyEncodedSignature(publicKey, ticketBytes(ticket), signature)) {
    throw new MeshError("PERMISSION_DENIED", "A terminal can only be opened with its user's password");
  }
  if (ticket.expiresAtMs <= nowMs) {
    throw new MeshError("FAILED_PRECONDITION", "The request has expired: check the clocks of the nodes", {
      manual: "concepts/clocks",
    });
  }
}
