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
  const code = /no space left/i.test(errorMessage(error)) ? "RESOURCE_EXHAUSTED" : "UNAVAILABLE";
  return new MeshError(code, `The transfer of the app's data failed: ${errorMessage(error)}`);
}
