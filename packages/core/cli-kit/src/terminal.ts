/** Port: the user's terminal. */
export interface Terminal {
  /** Writes the result of a command to standard output. */
  print(text: string): void;
  /** Streams a file to standard output. */
  printFile(content: AsyncIterable<Uint8Array>): Promise<void>;
  /** Writes everything else to standard error: questions, progress and errors. */
  note(text: string): void;
  /** Whether somebody can answer questions. */
  readonly isInteractive: boolean;
  /** Width in characters; undefined if the output goes to a file or another program. */
  readonly columns: number | undefined;
  /** Whether a note can be overwritten, as a progress bar needs. */
  readonly isAnimated: boolean;
  /** @throws UsageError if nobody can answer; MeshError CANCELLED on Ctrl-C */
  ask(question: string): Promise<string>;
  /** Like `ask`, but does not echo the answer. */
  askSecret(question: string): Promise<string>;
  /** Reads all of standard input. */
  readInput(): Promise<Uint8Array>;
}

export interface Environment {
  readonly terminal: Terminal;
  readonly env: NodeJS.ProcessEnv;
}
