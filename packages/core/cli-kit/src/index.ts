export { didYouMean } from "@pi-controller/runtime";
export { parseDuration, yesOrNo } from "@pi-controller/schema";
export { allPages, type Page } from "./all-pages.ts";
export type { Caller, CallOptions } from "./caller.ts";
export { ageText, clockText, dataText, marked } from "./cells.ts";
export {
  type BackgroundWork,
  type CommandEntry,
  type CommandOptions,
  command,
  type Display,
} from "./command.ts";
export {
  type CommandEnvironment,
  type Completions,
  type CustomCommand,
  contextFlag,
  type Flag,
  flagValue,
  outputFlag,
  readArguments,
  selectorFlag,
  splitCommand,
  watchFlag,
} from "./custom-command.ts";
export {
  type DurationField,
  durationField,
  readDuration,
  requireUnit,
} from "./durations.ts";
export { exitCodeOf, exitCodeOfError, exitCodes, workFailed } from "./exit-codes.ts";
export { type FeatureCli } from "./feature-cli.ts";
export { type Format, formatOf, isForPeople, printAs, procedureFormats } from "./format.ts";
export { unconfirmedHostKey } from "./host-key.ts";
export { interruptible } from "./interruptible.ts";
export type { Mesh, MeshOptions } from "./mesh.ts";
export {
  ANY_ID_PATTERN,
  type CatalogQuery,
  type Entry,
  idsOnly,
  labelOf,
  matching,
  type NameCatalog,
  type NameLookup,
  NODE_ID,
  NODE_ID_PATTERN,
  SAMPLE_ULID,
} from "./name-catalog.ts";
export { parseErrorText, parseWords, switchesOf } from "./parse-words.ts";
export { askPassword, PASSWORD_VARIABLE } from "./password.ts";
export { numberedLines, plainText } from "./plain-text.ts";
export { needsTimeZone, readTime } from "./points-in-time.ts";
export { isRateLimited } from "./rate-limit.ts";
export { pathFrom, readBytes, readText, readTextFile, unreadableFile } from "./read-text-file.ts";
export { exitCodeOfSignal, type TerminationSignal, trappingSignals } from "./signals.ts";
export { plainSwitches } from "./switches.ts";
export { type Column, type Table, table, tableText } from "./table.ts";
export {
  askYesOrNo,
  type Environment,
  type RawListeners,
  type RawTerminal,
  type Terminal,
  type TerminalSize,
} from "./terminal.ts";
export { tolerateOutages } from "./tolerate-outages.ts";
export { ArgumentsError, NotLoggedInError, UsageError } from "./usage-error.ts";
