import type { Caller } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import { listProblems } from "../contract/index.ts";

/** Gets the list for `pictl`. @throws MeshError NOT_FOUND, with advice, if the node runs 0.3.0 or earlier, and so lacks the route */
export async function readProblems(
  client: Caller,
  input: z.input<typeof listProblems.input>,
): Promise<z.output<typeof listProblems.output>> {
  try {
    return await client.call(listProblems, input);
  } catch (error) {
    if (!(error instanceof MeshError) || error.code !== "NOT_FOUND") throw error;
    const message = "This node is too old to list problems: upgrade it first. Until then, use pictl status";
    throw new MeshError(error.code, message, { cause: error });
  }
}
