// What a node checks before it accepts a device, for programs that check a whole file first.
export { checkInterlockAmong } from "./local/check-interlock.ts";
export { checkWiring, planDevice } from "./local/plan.ts";
