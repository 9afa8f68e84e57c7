export { signaturesFeature } from "./feature.ts";
