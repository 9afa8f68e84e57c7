// Nodes of 0.2.0 and earlier refuse the field `direct`. A client cannot see capabilities, so it learns that from the refusal.
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import type { submitJob } from "../contract/index.ts";

type Request = z.input<typeof submitJob.input>;

/** @returns the nearest request that such a node accepts; undefined if the error has another cause */
export function withoutDirect({ direct, ...request }: Request, error: unknown): Request | undefined {
  if (direct === undefined || !refusesDirect(error)) return undefined;
  if (!direct) return request;
  return canBeDirect(request) ? { ...request, reschedule: false } : undefined;
}

function refusesDirect(error: unknown): boolean {
  if (!(error instanceof MeshError) || error.code !== "INVALID_ARGUMENT") return false;
  return error.details.fields?.some(({ field }) => field === "direct") === true;
}

/** Every release refuses the field for any other job. */
function canBeDirect({ placement, schedule, service }: Omit<Request, "direct">): boolean {
  return schedule === undefined && service !== true && placement?.kind !== "cluster";
}
