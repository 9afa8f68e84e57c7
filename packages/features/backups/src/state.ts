import type { FeatureContext } from "@pi-controller/feature";
import type { manifest } from "./manifest.ts";

export type BackupsState = FeatureContext<typeof manifest>["state"];
