/**
 * Makes writes one at a time. Of those that are wanted meanwhile only the newest is made: a slider asks for many.
 *
 * @param write must not reject
 * @returns takes a value that is wanted, and resolves when nothing is left to be written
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
