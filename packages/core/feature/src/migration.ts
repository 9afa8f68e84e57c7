import type { Logger } from "@pi-controller/runtime";
import type { Manifest } from "@pi-controller/schema";
import type { FeatureContext } from "./index.ts";
import type { StateFormat } from "./state/formats.ts";

/** A state file that only an older format has. */
export interface FormerFile {
  readonly name: string;
  /** The `vaultSubject` that it was sealed with, if any. */
  readonly sealedWith?: string;
}

/**
 * What a feature needs to rewrite its files in the current format. Nothing else has them open, and the peer has kept a copy.
 * After a kill or an error, the migration starts again from that copy, so it never meets its own half-done work.
 */
export interface MigrationContext<Declared extends Manifest>
  extends Pick<FeatureContext<Declared>, "paths" | "state"> {
  readonly logger: Logger;
}

/** What a feature needs, besides that, to import its old copies of resources. */
export interface ImportContext extends Pick<FeatureContext, "ownEdits"> {
  /** Opens a file that the feature's `migrations` list in `formerFiles`. The peer deletes it afterwards. */
  readonly openFormer: <Value, Handle>(file: FormerFile, format: StateFormat<Value, Handle>) => Handle;
}
