import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import type { BackupPart, Difference, PartRestoreRequest } from "../backup.ts";
import { belongsTo, requirePassword, stepId, type Task, type TaskSource, UNLISTED } from "./steps.ts";

const UNREADABLE = "This release cannot read that part: upgrade, and continue";

const startedSchema = z.object({ id: z.string() });

/** What a restore, new keys or an old card still has to bring back. */
export interface SavedWork {
  /** The data of each part, by its name, and not parsed yet. */
  readonly saved: Readonly<Record<string, unknown>>;
  readonly request: PartRestoreRequest;
  /**
   * The ids of the open steps. An object without one is already back, and the user may have changed it since. If the only id
   * of a part is that of `UNLISTED`, all its objects are wanted.
   */
  readonly ids: readonly string[];
  /** Receives each sentence for the result, possibly more than once. */
  readonly remark?: ((text: string) => void) | undefined;
}

/** @param name begins the ids of its steps */
export function partSource(
  part: BackupPart,
  { ids, remark, request, saved }: SavedWork,
  name = part.name,
): TaskSource {
  const idOf = (key: string): string => stepId({ name }, key);
  const own = ids.filter((id) => belongsTo({ name }, { id }));
  let wanted = own.length === 1 && own[0] === idOf(UNLISTED) ? undefined : new Set(own);
  return {
    name,
    async tasks() {
      if (own.length === 0) return [];
      const { data, success } = part.schema.safeParse(saved[part.name]);
      if (!success) throw new MeshError("FAILED_PRECONDITION", UNREADABLE);
      for (const text of part.remarks?.(data, request) ?? []) remark?.(text);
      const tasks = await partTasks(part, data, request, remark);
      wanted ??= new Set(tasks.map(({ key }) => idOf(key)));
      return tasks.filter(({ key }) => wanted?.has(idOf(key)));
    },
  };
}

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
      title: `${part.stepTitle ?? `Restore ${kind}:`} ${part.shownNameOf?.(name) ?? name}${caveat}`,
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
