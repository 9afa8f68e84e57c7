/** The command line is invalid. The message says what is expected. */
export class UsageError extends Error {
  override readonly name: string = "UsageError";
}

/** A command got the wrong arguments. Its usage line is printed after the message. */
export class ArgumentsError extends UsageError {
  override readonly name = "ArgumentsError";
}
