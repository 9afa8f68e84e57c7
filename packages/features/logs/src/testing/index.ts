export { exportedEntry } from "./export-format.ts";
export { describeJournalContract, type WrittenLine } from "./journal-contract.ts";
