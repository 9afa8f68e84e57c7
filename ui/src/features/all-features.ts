import type { UiFeature } from "./define-feature.ts";

/** The feature of every folder that has a `feature.ts(x)`. Vite finds them at build time. */
export const allFeatures: readonly UiFeature[] = Object.values(
  import.meta.glob<UiFeature>("../*/feature.{ts,tsx}", { eager: true, import: "feature" }),
);
