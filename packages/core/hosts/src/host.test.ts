import { hostContractSuite } from "./testing/host-contract.ts";
import { describeOnSimulatedMachines } from "./testing/test-machine.ts";

describeOnSimulatedMachines(hostContractSuite, []);
