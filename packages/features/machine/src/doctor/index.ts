// `@pi-controller/machine/doctor`: the checks. An entry of its own, so that a peer loads them only when it is asked.
export { diagnose } from "./diagnose.ts";
export { examineMachine, type PeerSetup } from "./examine.ts";
export type { ExaminedMachine } from "./examined-machine.ts";
export { jumperTest, type TakenPin, type TestPins, type TimedEdge } from "./jumper-test.ts";
