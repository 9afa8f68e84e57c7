export * from "./contract/index.ts";
export { upgradesFeature } from "./feature.ts";
