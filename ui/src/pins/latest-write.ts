/**
 * Runs one write at a time and skips all but the latest waiting value, since a slider produces many.
 *
 * @param write must not reject
 * @returns a function that queues a value, and resolves once nothing is left to write
 */
export function latestWrite<Value>(write: (value: Value) => Promise<void>): (value: Value) => Promise<void> {
  let next: { readonly value: Value } | null = null;
  let running: Promise<void> | null = null;
  const run = async () => {
    while (next !== null) {
      const { value } = next;
      next = null;
      await write(value);
    }
    running = null;
  };
  return (value) => {
    next = { value };
    running ??= run();
    return running;
  };
}
