export { cpuTimeMs } from "./cpu-time.ts";
export { MachineClock } from "./machine-clock.ts";
export { sampleNodeId } from "./sample-node-id.ts";
export { canMountDisks, mountSmallDisk, type SmallDisk } from "./small-disk.ts";
export { watchThreadWork } from "./thread-work.ts";
export { VirtualClock } from "./virtual-clock.ts";
