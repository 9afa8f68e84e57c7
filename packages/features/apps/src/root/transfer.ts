// What root's tasks need to send and receive an app's data.
import { once } from "node:events";
import type { ClientRequest, IncomingMessage } from "node:http";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

/** Flags for tar. User names mean nothing here, since containers have their own. */
export const EXACT_COPY = [
  "--file=-",
  "--numeric-owner",
  "--xattrs",
  "--xattrs-include=*",
  "--blocking-factor=128",
];

/** @throws Error unless the status is 200 */
export async function responseTo(request: ClientRequest): Promise<IncomingMessage> {
  const [response] = (await once(request, "response")) as [IncomingMessage];
  if (response.statusCode !== 200)
    throw new Error(`the other node answered with status ${response.statusCode}`);
  return response;
}

export function transferError(error: unknown): MeshError {
  if (error instanceof MeshError) return error;
  const message = `The transfer of the app's data failed: ${errorMessage(error)}`;
  if (!/no space left/i.test(message)) return new MeshError("UNAVAILABLE", message);
  return new MeshError("RESOURCE_EXHAUSTED", message, { reason: "DISK_FULL" });
}
