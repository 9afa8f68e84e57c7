export { type JobsPorts, jobsFeature } from "./feature.ts";
