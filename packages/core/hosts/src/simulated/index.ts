export { SimulatedMachine } from "./simulated-machine.ts";
export { hostFaults, type SimulatedPlace, simulatedPlace } from "./simulated-place.ts";
