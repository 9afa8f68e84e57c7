export { MemoryDisk, memoryState } from "./memory-state.ts";
export { applyAll, type RequestOverrides, restoreRequest, savedBy } from "./recovery.ts";
export { refusal } from "./refusal.ts";
export { type StateSample, type StateSamples, stateSample } from "./state-samples.ts";
export { TEST_PASSWORD } from "./test-machine.ts";
export { type CallOptions, type NodeOptions, TestMesh, type TestMeshOptions } from "./test-mesh.ts";
export type { TestNode } from "./test-node.ts";
export type { PeerParts, StartOptions, TestPeer } from "./test-peer.ts";
export { TestSignatures } from "./test-signatures.ts";
