export { describeFailure, describingFailures, isDamage, isFull } from "./failures.ts";
export { type DatabaseFile, moveAside, removeFiles, syncDirectory } from "./files.ts";
export { inTransaction, openDatabase, openOrReplace, type Tables } from "./open.ts";
export { readPage } from "./page.ts";
