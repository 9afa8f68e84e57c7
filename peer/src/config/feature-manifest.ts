import type { manifests } from "@pi-controller/catalog/manifests";

/** The manifest of any of this peer's features. */
export type FeatureManifest = (typeof manifests)[keyof typeof manifests];
