export { type SimulatedHostComponents, type SimulatedHostOptions, simulatedHost } from "./simulated-host.ts";
export { hostFaults, type SimulatedPlace, simulatedPlace } from "./simulated-place.ts";
