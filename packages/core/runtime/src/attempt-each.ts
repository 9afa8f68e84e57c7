/**
 * Runs `action` for one item after another, and goes on after a failure, so that one bad item cannot hold up the rest.
 *
 * @throws the first failure, once all items have been tried
 */
export async function attemptEach<T>(
  items: Iterable<T>,
  action: (item: T) => Promise<unknown>,
): Promise<void> {
  const failures: unknown[] = [];
  for (const item of items) {
    try {
      await action(item);
    } catch (error) {
      failures.push(error);
    }
  }
  if (failures.length > 0) throw failures[0];
}

/** Like `attemptEach`, for steps that do not depend on each other's success. */
export function attemptAll(...steps: readonly (() => Promise<unknown>)[]): Promise<void> {
  return attemptEach(steps, (step) => step());
}
