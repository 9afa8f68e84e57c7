import { errorMessage } from "@pi-controller/runtime";
import { MeshError, type RecoveryStep } from "@pi-controller/schema";

/** One thing that a recovery still has to do. */
export interface Task {
  /** Unique within its source. */
  readonly key: string;
  readonly title: string;
  /** Why it cannot be done now, and what to do about that. */
  readonly problem?: string | undefined;
  /** The subject of its operation. Any operation that is running on that subject has to end first. */
  readonly subject?: string | undefined;
  /** @returns the id of the operation that does the rest, if there is one */
  run(): Promise<string | void>;
}

/** One kind of thing that a recovery brings back, such as devices. */
export interface TaskSource {
  /** Begins the ids of its stored steps, so it must never change. */
  readonly name: string;
  /** Whether each task needs those before it. */
  readonly isOrdered?: boolean | undefined;
  /** Whether the later sources must wait until this one is done. */
  readonly isRequired?: boolean | undefined;
  /** Lists what is still to do, and changes nothing. It is called before each attempt. */
  tasks(): readonly Task[] | Promise<readonly Task[]>;
}

export type Step = RecoveryStep;

type Named = Pick<TaskSource, "name">;

/** The key of the step that stands in for all tasks of a source that has not listed them yet. */
export const UNLISTED = "*";

export function stepId({ name }: Named, key: string): string {
  return `${name}/${key}`;
}

export function belongsTo(source: Named, { id }: Pick<Step, "id">): boolean {
  return id.startsWith(stepId(source, ""));
}

export function isOpen({ state }: Step): boolean {
  return state !== "done";
}

export function waitingStep(id: string, title: string): Step {
  return { id, title, state: "waiting", problem: null, operation: null };
}

/** A source that cannot list its tasks gets one that fails, so that the other sources go ahead. */
export async function tasksOf(source: TaskSource): Promise<readonly Task[]> {
  try {
    return await source.tasks();
  } catch (error) {
    const run = (): Promise<never> => Promise.reject(new Error(errorMessage(error), { cause: error }));
    return [{ key: UNLISTED, title: `Restore ${source.name}`, run }];
  }
}

/**
 * A source's steps, given the tasks that it still has. A step that is done stays done, so that continuing a recovery never
 * undoes a later change.
 */
export function stepsOf(source: Named, tasks: readonly Task[], earlier: readonly Step[]): Step[] {
  const isUnlisted = tasks.some(({ key }) => key === UNLISTED);
  const own = new Map(earlier.filter((step) => belongsTo(source, step)).map((step) => [step.id, step]));
  own.delete(stepId(source, UNLISTED));
  const steps = new Map<string, Step>(
    [...own].map(([id, step]) => [id, isUnlisted ? step : { ...step, state: "done", problem: null }]),
  );
  for (const { key, problem = null, title } of tasks) {
    const id = stepId(source, key);
    const before = own.get(id);
    if (before?.state !== "done")
      steps.set(id, { ...waitingStep(id, title), problem, operation: before?.operation ?? null });
  }
  return [...steps.values()];
}

const NAMED_STEPS = 3;

/** The text of the problem that an unfinished recovery is. */
export function stillToDo(steps: readonly Step[]): string {
  const open = steps.filter(isOpen);
  const titles = open.slice(0, NAMED_STEPS).map(({ title }) => title);
  const more = open.length > NAMED_STEPS ? [`and ${open.length - NAMED_STEPS} more`] : [];
  const isOnlyPassword = open.every(({ problem }) => problem === NEEDS_PASSWORD);
  const reason = isOnlyPassword ? " That only needs your password, which no node stores." : "";
  return open.length === 0 ? "" : `Still to do: ${[...titles, ...more].join("; ")}.${reason}`;
}

/** No card stores the password, so a recovery that continues by itself has none. */
export const NEEDS_PASSWORD = "This needs your password again: continue, and enter it";

/** @throws MeshError FAILED_PRECONDITION if there is no password */
export function requirePassword({ password }: { readonly password?: string | undefined }): string {
  if (password !== undefined) return password;
  throw new MeshError("FAILED_PRECONDITION", NEEDS_PASSWORD);
}
