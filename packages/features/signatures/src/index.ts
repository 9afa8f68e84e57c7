export { type SignaturesFeature, signaturesFeature } from "./feature.ts";
