import { SerialQueue } from "@pi-controller/runtime";
import { parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { firewallRulesSchema, firewallTrialSchema } from "../firewall-types.ts";
import type { Host } from "../host.ts";
import {
  clockTimeSchema,
  deviceNamesSchema,
  k3sConfigurationSchema,
  k3sFilesSchema,
  k3sRestoreSchema,
  portListSchema,
  serviceLogQuerySchema,
  snapshotNameSchema,
  snapshotQuerySchema,
  tokenLifetimeSchema,
} from "../host-types.ts";
import { interfaceChangeSchema } from "../interfaces/interface-types.ts";
import { readInterfaces, setInterface } from "../interfaces/interfaces.ts";
import { peerUpgradeSchema, systemUpgradeSchema, upgradeIdSchema } from "../peer-types.ts";
import type { RootAccess } from "../root-access.ts";
import { sharedAddressSchema } from "../shared-address-types.ts";
import { keepUpgrade, returnUpgrade, tryUpgrade, type UpgradeKind } from "./begun-upgrade.ts";
import { readClock, readFacts } from "./facts.ts";
import { changeFirewall, firewallState, keepFirewall, removeFirewall, tryFirewall } from "./firewall.ts";
import { adapterNameSchema, readHotspotLeases } from "./hotspot-leases.ts";
import { createAgentToken, readNodeKubeconfig, readSecret } from "./k3s-secrets.ts";
import { readSnapshot, removeSnapshot, restoreK3s, saveSnapshot } from "./k3s-snapshots.ts";
import { k3sState } from "./k3s-state.ts";
import { deleteVolumes, listVolumes } from "./k3s-volumes.ts";
import { enableMemoryCgroup } from "./memory-cgroup.ts";
import { findListeners } from "./network-facts.ts";
import { offerDevices } from "./pod-devices.ts";
import { removeK3s } from "./remove-k3s.ts";
import { runChecked } from "./run-checked.ts";
import { readServiceLog } from "./service-log.ts";
import {
  configureK3s,
  disableK3s,
  installK3s,
  restartK3s,
  setK3sAutoStart,
  startK3s,
  stopK3s,
} from "./set-up-k3s.ts";
import { shareAddress, sharesAddress } from "./shared-address.ts";
import { protectSystem, systemProtection } from "./system-protection.ts";
import { installedPeer, PEER_UPGRADE, upgradePeer } from "./upgrade-peer.ts";
import { installedSystem, SYSTEM_UPGRADE, upgradeSystem } from "./upgrade-system.ts";

/**
 * The acts of a host, each written once, over what the machine's root can do.
 *
 * @param changes of this machine; shared where several callers have a host each
 */
export function hostWith(access: RootAccess, changes = new SerialQueue()): Host {
  const change = <T>(act: () => Promise<T>) => changes.run(act);
  /** An act that takes one argument, which is checked first. */
  const checked =
    <Schema extends z.ZodType, T>(
      act: (access: RootAccess, argument: z.infer<Schema>) => Promise<T>,
      schema: Schema,
      what: string,
    ) =>
    async (argument: unknown) =>
      act(access, parseInput(schema, argument, what));
  const checkedChange: typeof checked = (act, schema, what) => (argument) =>
    change(() => checked(act, schema, what)(argument));
  const ofUpgrade = (act: typeof keepUpgrade, kind: UpgradeKind) =>
    checkedChange((access, id) => act(access, kind, id), upgradeIdSchema, "upgrade");
  return {
    facts: async (ports = []) => readFacts(access, parseInput(portListSchema, ports, "ports")),
    readLog: checked(readServiceLog, serviceLogQuerySchema, "request for a log"),
    readHotspotLeases: checked(readHotspotLeases, adapterNameSchema, "adapter"),
    enableMemoryCgroup: () => change(() => enableMemoryCgroup(access)),
    setClock: checkedChange(setClock, clockTimeSchema, "time"),
    reboot: () => change(async () => void (await runChecked(access, "systemctl", ["reboot"]))),
    systemProtection: () => systemProtection(access),
    protectSystem: checkedChange(protectSystem, z.boolean(), "protection of the system"),
    interfaces: () => readInterfaces(access),
    setInterface: checkedChange(setInterface, interfaceChangeSchema, "interface"),
    installK3s: checkedChange(installK3s, k3sFilesSchema, "files of K3s"),
    configureK3s: checkedChange(configureK3s, k3sConfigurationSchema, "configuration of K3s"),
    startK3s: () => change(() => startK3s(access)),
    stopK3s: () => change(() => stopK3s(access)),
    restartK3s: () => change(() => restartK3s(access)),
    setK3sAutoStart: checkedChange(setK3sAutoStart, z.boolean(), "automatic start of K3s"),
    disableK3s: () => change(() => disableK3s(access)),
    removeK3s: () => change(() => removeK3s(access)),
    k3sVolumes: () => listVolumes(access),
    deleteK3sVolumes: () => change(() => deleteVolumes(access)),
    k3s: () => k3sState(access),
    kubeconfig: () => readSecret(access, "kubeconfig"),
    nodeKubeconfig: () => readNodeKubeconfig(access),
    offerDevices: checkedChange(offerDevices, deviceNamesSchema, "names of devices"),
    serverToken: () => readSecret(access, "server token"),
    createAgentToken: checked(createAgentToken, tokenLifetimeSchema, "lifetime of a token"),
    saveK3sSnapshot: checkedChange(saveSnapshot, snapshotNameSchema, "name of a snapshot"),
    firewall: () => firewallState(access),
    listeners: () => findListeners(access),
    tryFirewall: checkedChange(tryFirewall, firewallTrialSchema, "trial of a firewall"),
    keepFirewall: checkedChange(keepFirewall, upgradeIdSchema, "trial of a firewall"),
    changeFirewall: checkedChange(changeFirewall, firewallRulesSchema, "rules of a firewall"),
    removeFirewall: () => change(() => removeFirewall(access)),
    sharesAddress: () => sharesAddress(access),
    shareAddress: checkedChange(shareAddress, sharedAddressSchema.nullable(), "shared address"),
    readK3sSnapshot: checked(readSnapshot, snapshotQuerySchema, "part of a snapshot"),
    removeK3sSnapshot: checkedChange(removeSnapshot, snapshotNameSchema, "name of a snapshot"),
    restoreK3s: checkedChange(restoreK3s, k3sRestoreSchema, "data to restore"),
    installedPeer: () => installedPeer(access),
    upgradePeer: checkedChange(upgradePeer, peerUpgradeSchema, "upgrade"),
    keepPeer: ofUpgrade(keepUpgrade, PEER_UPGRADE),
    returnPeer: ofUpgrade(returnUpgrade, PEER_UPGRADE),
    installedSystem: () => installedSystem(access),
    upgradeSystem: checkedChange(upgradeSystem, systemUpgradeSchema, "upgrade"),
    trySystem: ofUpgrade(tryUpgrade, SYSTEM_UPGRADE),
    keepSystem: ofUpgrade(keepUpgrade, SYSTEM_UPGRADE),
    returnSystem: ofUpgrade(returnUpgrade, SYSTEM_UPGRADE),
  };
}

/** A clock that runs behind is set; one that is kept by a time server, or is ahead, stays as it is. */
async function setClock(access: RootAccess, nowMs: number): Promise<void> {
  if (await access.exists("/run/systemd/timesync/synchronized")) return;
  if (nowMs <= (await readClock(access))) return;
  await runChecked(access, "date", [`--set=@${(nowMs / 1_000).toFixed(3)}`]);
}
