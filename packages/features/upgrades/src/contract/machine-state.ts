import {
  packageArchitectureSchema,
  packageVersionSchema,
  sourceFileSchema,
  trialIdSchema,
} from "@pi-controller/hosts/contract";
import * as z from "zod";

/**
 * `installing`: the package is being installed. `trying`: the new peer has to prove that it works. `returning`: the
 * previous version is being reinstalled. In the end the new version is `kept`, or the machine has `returned`.
 *
 * A system upgrade is also `ready` once it is built, and `restarting` before its trial.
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

/** The record that a machine keeps of an upgrade. */
export const begunUpgradeSchema = z.object({
  id: trialIdSchema,
  from: packageVersionSchema,
  to: packageVersionSchema,
  /** Whether the new peer must reach other members, because the previous one could. */
  needsMesh: z.boolean(),
});

/** An upgrade with its current stage. */
export const lastUpgradeSchema = begunUpgradeSchema.extend({
  stage: z.enum(upgradeStages),
  /** Why it was rolled back. */
  reason: z.string().nullable(),
});
export type LastUpgrade = z.infer<typeof lastUpgradeSchema>;

/** Why a machine whose package is on hold is not upgraded, and what to do. */
export const PEER_ON_HOLD =
  "The package pi-controller is on hold on this node. To allow upgrades, run there: sudo apt-mark unhold pi-controller";

export const installedPeerSchema = z.object({
  /** The Debian package's version; null if the peer was not installed from one. */
  version: packageVersionSchema.nullable(),
  architecture: packageArchitectureSchema.nullable(),
  /** Whether the machine has kept that package for a rollback. */
  hasPackage: z.boolean(),
  /** Whether the package is on hold (`apt-mark hold`). */
  isHeld: z.boolean(),
  /** The most recent upgrade. */
  upgrade: lastUpgradeSchema.nullable(),
});
export type InstalledPeer = z.infer<typeof installedPeerSchema>;

const trialSchema = z.strictObject({
  id: trialIdSchema,
  /** The time, from its installation, within which the new peer must prove that it works. */
  withinMs: z.number().min(5_000, "must be at least 5 seconds").max(3_600_000, "must be at most an hour"),
  needsMesh: z.boolean(),
});

export const peerUpgradeSchema = trialSchema.extend({
  version: packageVersionSchema,
  package: sourceFileSchema,
  /** The package of the installed version; null if the machine already has it (`hasPackage`). */
  before: sourceFileSchema.nullable(),
});
export type PeerUpgrade = z.infer<typeof peerUpgradeSchema>;

/** A Debian code name. */
export const debianReleaseSchema = z
  .string()
  .regex(/^[a-z]{3,20}$/, "must be the name of a Debian release, such as trixie");

export const installedSystemSchema = z.object({
  operatingSystem: z.string(),
  kernel: z.string(),
  /** Whether the card has a second system to upgrade into. */
  hasSecond: z.boolean(),
  /** Packages on hold (`apt-mark hold`), which an upgrade leaves alone. Empty without a second system. */
  heldPackages: z.array(z.string()),
  /** The most recent upgrade; its versions are partition numbers. */
  upgrade: lastUpgradeSchema.nullable(),
});
export type InstalledSystem = z.infer<typeof installedSystemSchema>;

export const systemUpgradeSchema = trialSchema.extend({
  /** Null to upgrade packages within the current release. */
  release: debianReleaseSchema.nullable(),
});
export type SystemUpgrade = z.infer<typeof systemUpgradeSchema>;

/** The unit that looks for Debian's updates, and installs them. */
export const UPDATE_UNIT = "pi-controller-debian-updates.service";
