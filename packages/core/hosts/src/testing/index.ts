export {
  type ContractSuite,
  describeContract,
  type MachineUnderTest,
  refusal,
  WITHIN_MS,
} from "./contract-suite.ts";
export { hostContractSuite } from "./host-contract.ts";
export { writePeerPackage } from "./peer-package.ts";
export {
  describeOnSimulatedMachines,
  startSimulatedHelper,
  startSimulatedMachine,
  type TestMachine,
} from "./test-machine.ts";
