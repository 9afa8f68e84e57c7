// A node's device validation, exported for programs that check a whole file first.
export { checkInterlockAmong } from "./local/check-interlock.ts";
export { checkWiring, planDevice } from "./local/plan.ts";
