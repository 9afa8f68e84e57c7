// What tests outside of this package need of it.
export { describeHostContract, type HostUnderTest } from "./host-contract.ts";
export { writeK3sFiles } from "./k3s-program.ts";
export { writePeerPackage } from "./peer-package.ts";
