export * from "./contract/index.ts";
export { type IdentityCheck, identityFeature } from "./feature.ts";
