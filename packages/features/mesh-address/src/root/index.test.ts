import { describeOnSimulatedMachines } from "@pi-controller/hosts/testing";
import { contractSuite } from "./contract-suite.ts";
import { addressActions } from "./index.ts";

describeOnSimulatedMachines(contractSuite, [addressActions]);
