import * as z from "zod";
import { sourceFileSchema, trialIdSchema } from "./host-types.ts";

/** As Debian has them (deb-version(7)). */
export const packageVersionSchema = z
  .string()
  .regex(/^[0-9][A-Za-z0-9.+~:-]{0,63}$/, "must be the version of a Debian package, such as 0.2.0");

/** As Debian calls them. */
export const packageArchitectures = ["arm64", "amd64"] as const;
export const packageArchitectureSchema = z.enum(packageArchitectures);
export type PackageArchitecture = z.infer<typeof packageArchitectureSchema>;

/**
 * `installing`: the package is being put in its place. `trying`: the new peer has to show that it works. `returning`: the
 * version before is being installed again. In the end the new version is `kept`, or the machine has `returned`.
 *
 * An upgrade of the whole system is `ready` once it is made, and `restarting` before it is tried.
 */
export const upgradeStages = [
  "installing",
  "ready",
  "restarting",
  "trying",
  "returning",
  "kept",
  "returned",
] as const;

/** An upgrade of Pi-Controller itself on one machine, as its root knows it. */
export const begunUpgradeSchema = z.object({
  id: trialIdSchema,
  from: packageVersionSchema,
  to: packageVersionSchema,
  /** Whether the new peer has to find others of its mesh: the one before had some. */
  needsMesh: z.boolean(),
});

/** One that has begun, as it is now. */
export const lastUpgradeSchema = begunUpgradeSchema.extend({
  stage: z.enum(upgradeStages),
  /** Why it went back, for people. */
  reason: z.string().nullable(),
});
export type LastUpgrade = z.infer<typeof lastUpgradeSchema>;

/** Why a machine whose package is on hold is not upgraded, and what to do. */
export const PEER_ON_HOLD =
  "The package pi-controller is on hold on this node. To allow upgrades, run there: sudo apt-mark unhold pi-controller";

export const installedPeerSchema = z.object({
  /** Of the Debian package; null where the peer was not installed from one. */
  version: packageVersionSchema.nullable(),
  architecture: packageArchitectureSchema.nullable(),
  /** Whether the machine has kept that package, to go back to it. */
  hasPackage: z.boolean(),
  /** Whether the package is on hold (`apt-mark hold`). */
  isHeld: z.boolean(),
  /** The last one that was begun. */
  upgrade: lastUpgradeSchema.nullable(),
});
export type InstalledPeer = z.infer<typeof installedPeerSchema>;

const trialSchema = z.strictObject({
  /** Chosen by the caller, who finds the upgrade by it again. */
  id: trialIdSchema,
  /** The new peer has so long to show that it works, from its installation on. */
  withinMs: z.number().min(5_000, "must be at least 5 seconds").max(3_600_000, "must be at most an hour"),
  needsMesh: z.boolean(),
});

export const peerUpgradeSchema = trialSchema.extend({
  version: packageVersionSchema,
  package: sourceFileSchema,
  /** That of the version which is installed now; null when the machine has it (`hasPackage`). */
  before: sourceFileSchema.nullable(),
});
export type PeerUpgrade = z.infer<typeof peerUpgradeSchema>;

/** As Debian calls its releases. */
export const debianReleaseSchema = z
  .string()
  .regex(/^[a-z]{3,20}$/, "must be the name of a release of Debian, such as trixie");

export const installedSystemSchema = z.object({
  operatingSystem: z.string(),
  kernel: z.string(),
  /** Whether the card has another one, in which this one can be upgraded. */
  hasSecond: z.boolean(),
  /** Packages on hold (`apt-mark hold`), which an upgrade leaves alone. Empty without a second system. */
  heldPackages: z.array(z.string()),
  /** The last one that was begun; its versions are the numbers of partitions. */
  upgrade: lastUpgradeSchema.nullable(),
});
export type InstalledSystem = z.infer<typeof installedSystemSchema>;

export const systemUpgradeSchema = trialSchema.extend({
  /** Null for newer packages of the same one. */
  release: debianReleaseSchema.nullable(),
});
export type SystemUpgrade = z.infer<typeof systemUpgradeSchema>;
