/** Stand-ins for real disks in simulations and tests. */
export { memoryCollection } from "./memory-collection.ts";
export { MemoryDocuments, type RecordVersion } from "./memory-documents.ts";
export { shareRecords } from "./shared-records.ts";
export { type DiskSnapshot, SimulatedDisk } from "./simulated-disk.ts";
export { SimulatedFile } from "./simulated-file.ts";
export { SimulatedStore } from "./simulated-store.ts";
