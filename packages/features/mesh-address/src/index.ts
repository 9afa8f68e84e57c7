// The mesh's virtual IP address. The choice is a signed record, which each node applies to its own machine (`virtual-address-reconciler.ts`).
// keepalived decides which node holds the address.
export { type MeshAddressFeature, meshAddressFeature } from "./feature.ts";
