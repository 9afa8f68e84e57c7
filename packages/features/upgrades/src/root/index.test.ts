import { describeOnSimulatedMachines } from "@pi-controller/hosts/testing";
import { contractSuite } from "./contract-suite.ts";
import { upgradeActions } from "./index.ts";

describeOnSimulatedMachines(contractSuite, [upgradeActions]);
