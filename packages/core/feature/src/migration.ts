import type { Logger } from "@pi-controller/runtime";
import type { Manifest } from "@pi-controller/schema";
import type { FeatureContext } from "./index.ts";

/**
 * What a feature needs to rewrite its files in the current format. Nothing else has them open, and the peer has kept a copy.
 * After a kill or an error, the migration starts again from that copy, so it never meets its own half-done work.
 */
export interface MigrationContext<Declared extends Manifest>
  extends Pick<FeatureContext<Declared>, "paths" | "state"> {
  readonly logger: Logger;
}
