import { describeOnSimulatedMachines } from "@pi-controller/hosts/testing";
import { contractSuite } from "./contract-suite.ts";
import { firewallActions } from "./index.ts";

describeOnSimulatedMachines(contractSuite, [firewallActions]);
