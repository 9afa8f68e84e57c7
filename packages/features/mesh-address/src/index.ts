// The virtual address of the mesh. What is agreed is a signed record; each node follows it for itself (`own-address.ts`), and
// keepalived decides which of them has the address.
export { releaseMeshAddress } from "./cleanup.ts";
export { meshAddressFeature } from "./feature.ts";
