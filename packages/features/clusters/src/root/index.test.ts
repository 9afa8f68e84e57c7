import { describeOnSimulatedMachines } from "@pi-controller/hosts/testing";
import { contractSuite } from "./contract-suite.ts";
import { k3sActions } from "./index.ts";

describeOnSimulatedMachines(contractSuite, [k3sActions]);
