// The Linux adapter's parts for the kernel tests, and the suite that both adapters pass.
export { LinuxDriver } from "../linux/linux-driver.ts";
export { NodeSensors } from "../node-sensors.ts";
export { describeSensorsContract, type SensorsRig } from "./sensors-contract.ts";
