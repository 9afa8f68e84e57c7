/** The writer that was used last for each target. */
const lastUsed = new Map<string, unknown>();

/**
 * Runs one write at a time and skips all but the latest waiting value, since a slider produces many.
 *
 * @param target what is written to. A waiting value is also skipped once another control has written there, which it would undo
 * @param write must not reject
 * @returns a function that queues a value, and resolves once nothing is left to write
 */
export function latestWrite<Value>(
  target: string,
  write: (value: Value) => Promise<void>,
): (value: Value) => Promise<void> {
  let next: { readonly value: Value } | null = null;
  let running: Promise<void> | null = null;
  const run = async () => {
    while (next !== null) {
      const { value } = next;
      next = null;
      if (lastUsed.get(target) === run) await write(value);
    }
    running = null;
  };
  return (value) => {
    lastUsed.set(target, run);
    next = { value };
    running ??= run();
    return running;
  };
}
