import {
  defineRootActions,
  type RootClient,
  rootAction,
  trialIdSchema,
  unprivilegedAction,
} from "@pi-controller/hosts";
import { peerUpgradeSchema, systemUpgradeSchema } from "../contract/machine-state.ts";
import { debianActions } from "../debian/root/index.ts";
import { keepUpgrade, returnUpgrade, tryUpgrade, type UpgradeKind } from "./begun-upgrade.ts";
import { simulation } from "./simulation.ts";
import { installedPeer, PEER_UPGRADE, upgradePeer } from "./upgrade-peer.ts";
import { installedSystem, SYSTEM_UPGRADE, upgradeSystem } from "./upgrade-system.ts";

/** An action on an upgrade that has begun. Its argument is the upgrade's id. */
function onUpgrade(kind: UpgradeKind, run: typeof keepUpgrade) {
  return rootAction({
    effect: "write",
    input: trialIdSchema,
    inputName: "upgrade",
    run: (access, id) => run(access, kind, id),
  });
}

export const upgradeActions = defineRootActions(
  {
    /** The installed package of Pi-Controller, and the state of its last upgrade. */
    installedPeer: unprivilegedAction(installedPeer),
    /**
     * Starts a trial of another version of Pi-Controller, which restarts this peer. Unless `keepPeer` is called in time, the
     * machine rolls back by itself, even if the peer is gone.
     */
    upgradePeer: rootAction({
      effect: "write",
      input: peerUpgradeSchema,
      inputName: "upgrade",
      uploads: { package: "package", before: "before" },
      summarize: ({ package: file, version }) => `${version}, SHA-256 ${file.sha256}`,
      run: upgradePeer,
    }),
    /** Confirms the new version. @throws MeshError FAILED_PRECONDITION if the machine is already rolling back */
    keepPeer: onUpgrade(PEER_UPGRADE, keepUpgrade),
    /** Requests a rollback, even of a confirmed version. Repeat it until the rollback is done. */
    returnPeer: onUpgrade(PEER_UPGRADE, returnUpgrade),

    /** The running operating system, and the state of its last upgrade. */
    installedSystem: unprivilegedAction(installedSystem),
    /**
     * Starts building a newer system on the card's other partitions, while this one keeps running.
     *
     * @throws MeshError FAILED_PRECONDITION on a card with only one system
     */
    upgradeSystem: rootAction({
      effect: "write",
      input: systemUpgradeSchema,
      inputName: "upgrade",
      run: upgradeSystem,
    }),
    /**
     * Reboots into the newer system once it is ready. If that does not boot, or `keepSystem` is not called in time, the
     * machine returns to the previous system by itself. Repeat it until the stage changes.
     */
    trySystem: onUpgrade(SYSTEM_UPGRADE, tryUpgrade),
    /** Like `keepPeer`. */
    keepSystem: onUpgrade(SYSTEM_UPGRADE, keepUpgrade),
    /** Like `returnPeer`. A machine that runs the newer system reboots. */
    returnSystem: onUpgrade(SYSTEM_UPGRADE, returnUpgrade),

    ...debianActions,
  },
  { simulation },
);

export type UpgradeClient = RootClient<typeof upgradeActions>;
export type { InstalledPeer, PeerUpgrade } from "../contract/machine-state.ts";
