export { describeFailure, describingFailures, findDamage, isDamage, isFull } from "./failures.ts";
export { type DatabaseFile, moveAside, removeFiles, syncDirectory } from "./files.ts";
export { openDatabase, openOrReplace, type Tables } from "./open.ts";
export { readPage } from "./page.ts";
export { inTransaction } from "./transaction.ts";
