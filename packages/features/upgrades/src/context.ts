import type { FeatureContext } from "@pi-controller/feature";
import type { SignedCollectionComponents } from "@pi-controller/feature/signed-collection";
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
    Pick<SignedCollectionComponents, "random" | "signatures" | "trust">,
    Pick<HoldWatchComponents, "watchPackages"> {
  /** The version of this process. */
  readonly runningVersion: string;
  readonly packages: OwnPackages;
}
