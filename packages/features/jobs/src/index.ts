export { type JobsFeature, type JobsPorts, jobsFeature } from "./feature.ts";
