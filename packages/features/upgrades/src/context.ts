import type { FeatureContext } from "@pi-controller/feature";
import type { HoldWatchComponents } from "./hold-watch.ts";
import type { OwnPackages } from "./ports.ts";

export interface UpgradesContext
  extends Pick<
      FeatureContext,
      | "apiUrl"
      | "boardOf"
      | "calls"
      | "clock"
      | "confirm"
      | "documents"
      | "files"
      | "hasRoot"
      | "host"
      | "isReady"
      | "isSimulated"
      | "logger"
      | "nodes"
      | "operations"
      | "rootClient"
    >,
    Pick<HoldWatchComponents, "watchPackages"> {
  /** The version of this process. */
  readonly runningVersion: string;
  readonly packages: OwnPackages;
  readonly signatures: Pick<FeatureContext["signatures"], "current">;
}
