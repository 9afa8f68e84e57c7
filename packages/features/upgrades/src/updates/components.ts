import type { FeatureContext } from "@pi-controller/feature";
import type { ResourceStore } from "@pi-controller/feature/resources";
import type { WebClient } from "@pi-controller/files/web-client";
import type { MeshVersion } from "../catch-up/mesh-version.ts";
import type { ChosenSource, UpdateStatus } from "../contract/updates.ts";
import type { DeviceRemarksPort } from "../device-remarks.ts";
import type { manifest } from "../manifest.ts";
import type { NodeVersions } from "../node-versions.ts";
import type { PackageCatalogue } from "../packages/package-catalogue.ts";

/** Where the installed release was published, and its publisher's keys. */
export interface ReleaseOrigin {
  readonly address: string;
  /** An armoured OpenPGP key. */
  readonly publicKey: string;
  /** As in `keys.json` when the release was built. */
  readonly keyLists?: readonly unknown[] | undefined;
}

export type Web = Pick<WebClient, "file" | "text">;

export interface UpdatesPorts extends DeviceRemarksPort {
  readonly catalogue: Pick<PackageCatalogue, "store" | "views">;
  readonly versions: Pick<NodeVersions, "all" | "selected">;
  readonly meshVersion: Pick<MeshVersion, "advancedBy">;
  /** The version of this process. */
  readonly runningVersion: string;
  /** Undefined for a build that is not a release. */
  readonly origin: () => Promise<ReleaseOrigin | undefined>;
  readonly openWeb: () => Promise<Web>;
}

export type UpdatesComponents = FeatureContext<typeof manifest> & UpdatesPorts;

export type UpdateSetting = ResourceStore<ChosenSource, UpdateStatus>;
