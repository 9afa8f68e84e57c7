import type { FeatureCli } from "@pi-controller/cli-kit";

export const cli: FeatureCli = {};
