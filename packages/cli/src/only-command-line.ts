let commandLine: readonly string[] = [];

/** The one command line that this process runs. Empty in a program that uses pictl as a library, which gets all features. */
export function onlyCommandLine(): readonly string[] {
  return commandLine;
}

/** Call it before `loaded-features.ts` is loaded. */
export function setOnlyCommandLine(argv: readonly string[]): void {
  commandLine = argv;
}
