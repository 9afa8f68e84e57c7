/** What was typed makes no sense. Its message says what would. */
export class UsageError extends Error {
  override readonly name: string = "UsageError";
}

/** A command got other arguments than it takes: its usage is shown, too. */
export class ArgumentsError extends UsageError {
  override readonly name = "ArgumentsError";
}
