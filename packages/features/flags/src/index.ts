export { type FlagsFeature, flagsFeature } from "./feature.ts";
