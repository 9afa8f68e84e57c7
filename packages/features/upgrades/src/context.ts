import type { FeatureContext } from "@pi-controller/feature";
import type { ResourceContext } from "@pi-controller/feature/resources";
import type { DeviceRemarksPort } from "./device-remarks.ts";
import type { HoldWatchComponents } from "./hold-watch.ts";
import type { OwnPackages } from "./ports.ts";

export interface UpgradesContext
  extends DeviceRemarksPort,
    Pick<
      FeatureContext,
      | "apiUrl"
      | "boardOf"
      | "calls"
      | "caughtUp"
      | "clock"
      | "confirm"
      | "documents"
      | "files"
      | "hasRoot"
      | "host"
      | "isReady"
      | "isSimulated"
      | "logger"
      | "membership"
      | "nodes"
      | "now"
      | "operations"
      | "rootClient"
      | "roster"
    >,
    ResourceContext,
    Pick<HoldWatchComponents, "watchPackages"> {
  /** The version of this process. */
  readonly runningVersion: string;
  readonly packages: OwnPackages;
}
