import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import type { BackupPart, Difference, PartRestoreRequest } from "../backup.ts";
import { requirePassword, type Task } from "./steps.ts";

const startedSchema = z.object({ id: z.string() });

/**
 * A task for each object of a part that differs from the saved one.
 *
 * @param onCaveat gets a sentence for each object that has not come back as it was
 * @throws as `BackupPart.compare`
 */
export async function partTasks(
  part: BackupPart,
  saved: unknown,
  request: PartRestoreRequest,
  onCaveat?: (text: string) => void,
): Promise<Task[]> {
  const comparison = await part.compare?.(saved, request);
  const kind = part.name.replaceAll("-", " ");
  return (comparison?.differences ?? []).map((difference) => {
    const { caveat = "", name } = difference;
    return {
      key: name,
      title: `${part.stepTitle ?? `Restore ${kind}:`} ${name}${caveat}`,
      ...("problem" in difference
        ? { problem: difference.problem }
        : { subject: difference.operationSubject }),
      async run() {
        const operation = await apply(difference, request);
        if (caveat !== "") onCaveat?.(`Restored ${name} (${kind})${caveat}.`);
        return operation;
      },
    };
  });
}

async function apply(difference: Difference, request: PartRestoreRequest): Promise<string | undefined> {
  if ("problem" in difference) return undefined;
  try {
    difference.validate?.();
    const result = await difference.apply();
    return difference.operationSubject === undefined ? undefined : startedSchema.safeParse(result).data?.id;
  } catch (error) {
    if (error instanceof MeshError && error.details.fields?.some(({ field }) => field === "password"))
      requirePassword(request);
    throw error;
  }
}
