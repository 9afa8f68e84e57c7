export { type Behaviour, SimulatedRunner, type SimulatedRunnerOptions } from "./simulated-runner.ts";
