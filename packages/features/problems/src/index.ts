export { type ProblemsFeature, problemsFeature } from "./feature.ts";
