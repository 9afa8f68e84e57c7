export { workloadsFeature } from "./feature.ts";
