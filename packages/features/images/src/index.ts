export { type ImagesFeature, imagesFeature } from "./feature.ts";
export type { ImagesPorts, ImageUser } from "./ports.ts";
