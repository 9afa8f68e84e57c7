export { announcementsCollection, boardsCollection, nodesCollection } from "./collections.ts";
export { hostOf } from "./host-address.ts";
export { createMeshWatch, type MeshWatch } from "./mesh-watch.ts";
export { type Labelled, labelMatcher } from "./node-list.ts";
export type { RequestContext } from "./node-registry.ts";
export { createNodes, type NodesComponents, type NodeUseCases, type Revised } from "./nodes.ts";
export type { MembersPort } from "./ports.ts";
export { createRoster, type Roster } from "./roster.ts";
export { selfRegistration } from "./self-registration.ts";
