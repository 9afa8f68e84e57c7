export * from "./contract/index.ts";
export { createIdentity, type IdentityFeature } from "./feature.ts";
