import type { FirewallRules, FirewallState, FirewallTrial, Listener } from "./firewall-types.ts";
import type {
  HostFacts,
  K3sConfiguration,
  K3sFiles,
  K3sRestore,
  K3sSnapshotPart,
  K3sSnapshotQuery,
  K3sState,
  K3sVolume,
  ServiceLog,
  ServiceLogQuery,
  SystemProtection,
} from "./host-types.ts";
import type { InterfaceChange, InterfaceState } from "./interfaces/interface-types.ts";
import type { InstalledPeer, InstalledSystem, PeerUpgrade, SystemUpgrade } from "./peer-types.ts";
import type { SharedAddress } from "./shared-address-types.ts";

/**
 * Port: what takes root on a machine, as a fixed list of acts with checked arguments. There is no shell, and no path
 * that the caller chooses. Each act may be repeated after it was interrupted; all throw MeshError, with words for
 * people: INVALID_ARGUMENT, FAILED_PRECONDITION (the machine lacks something), RESOURCE_EXHAUSTED (disk full),
 * UNAVAILABLE (the machine cannot be reached, or has no helper).
 */
export interface Host {
  /**
   * How the machine is now. Changes nothing.
   *
   * @param ports whose state is wanted. Without any it is a quick look: the speed of the disk is left out as well, which is
   *   measured by writing
   */
  facts(ports?: readonly number[]): Promise<HostFacts>;
  /**
   * What a service has written into the journal: the peer, or K3s without its secrets.
   *
   * @throws MeshError FAILED_PRECONDITION when there is no K3s that this product has put there
   */
  readLog(query: ServiceLogQuery): Promise<ServiceLog>;
  /** Turns on the kernel's memory cgroup, which Raspberry Pi OS leaves off. @returns whether a reboot is needed */
  enableMemoryCgroup(): Promise<{ readonly rebootNeeded: boolean }>;
  /** Sets the wall clock forward, for a machine without a clock battery. @param nowMs since 1970 */
  setClock(nowMs: number): Promise<void>;
  reboot(): Promise<void>;
  /** Whether the system partition is only read. Takes no root. */
  systemProtection(): Promise<SystemProtection>;
  /**
   * Has the system partition only read from the next start on, or written again: by the file on the card, as a person would.
   *
   * @throws MeshError FAILED_PRECONDITION that says why it cannot be
   */
  protectSystem(wanted: boolean): Promise<void>;
  /** Which interfaces of the GPIO header are on; none on a machine without a config.txt. Needs no root. */
  interfaces(): Promise<readonly InterfaceState[]>;
  /**
   * Turns an interface on or off in config.txt, which takes effect at the next boot.
   *
   * @throws MeshError FAILED_PRECONDITION with the reason why it cannot be changed
   */
  setInterface(change: InterfaceChange): Promise<void>;

  /** Installs K3s' program and images, each checked against its SHA-256, and commands such as `kubectl`. Starts nothing. */
  installK3s(files: K3sFiles): Promise<void>;
  /** Writes K3s' configuration and its systemd unit, readable by root alone. Starts nothing. */
  configureK3s(configuration: K3sConfiguration): Promise<void>;
  /** Has it run now and after each boot. Resolves when systemd has started it, not when it is ready. */
  startK3s(): Promise<void>;
  /** Stops the service; its pods run on. */
  stopK3s(): Promise<void>;
  /** Has systemd restart the service, which then happens whatever becomes of the caller. Does not wait for it. */
  restartK3s(): Promise<void>;
  /** Sets whether systemd starts K3s at boot and restarts it when it exits. Neither starts nor stops it now. */
  setK3sAutoStart(isOn: boolean): Promise<void>;
  /** Stops the service and its pods, and keeps it from starting at boot, until `startK3s`. Its files and data stay. */
  disableK3s(): Promise<void>;
  /**
   * Ends K3s and its pods, and removes all that it and the acts above left, except for the files in volumes. A disk that is
   * mounted at K3s' data folder stays mounted.
   */
  removeK3s(): Promise<void>;
  /** The volumes of K3s' default storage class on this machine, including those that `removeK3s` has kept. */
  k3sVolumes(): Promise<readonly K3sVolume[]>;
  /** Deletes all of `k3sVolumes`. @throws MeshError FAILED_PRECONDITION while any K3s is installed */
  deleteK3sVolumes(): Promise<void>;
  k3s(): Promise<K3sState>;
  /** Of a server. A secret: anyone who has it is admin of the cluster. @throws MeshError FAILED_PRECONDITION when there is none yet */
  kubeconfig(): Promise<string>;
  /**
   * The way to the API as this machine's kubelet, which each node of a cluster has: it may do what Kubernetes lets a node do.
   * A secret. @throws MeshError FAILED_PRECONDITION while the machine has joined no cluster
   */
  nodeKubeconfig(): Promise<string>;
  /**
   * Makes the way for Kubernetes to devices of this machine, until K3s is removed: the kubelet finds the peer's driver, and
   * containers get the directories that the peer has for them (`podDevicesIn`). Does nothing where it is made.
   *
   * @param names of all devices there are, offered or not: as `gpio17`, `i2c-1`, `spi-0-0`
   * @throws MeshError FAILED_PRECONDITION without a K3s that this product has put there
   */
  offerDevices(names: readonly string[]): Promise<void>;
  /** Lets another server join. A secret that also opens the datastore. Throws as `kubeconfig`. */
  serverToken(): Promise<string>;
  /** Lets one agent join within `ttlMs`. A secret. Throws as `kubeconfig`. */
  createAgentToken(ttlMs: number): Promise<string>;
  /** Saves the datastore, with what is needed to open it, before something risky. @returns its name */
  saveK3sSnapshot(name: string): Promise<string>;
  /** A part of the data of a snapshot, which has secrets in it. @throws MeshError NOT_FOUND */
  readK3sSnapshot(part: K3sSnapshotQuery): Promise<K3sSnapshotPart>;
  /** None there is no error. */
  removeK3sSnapshot(name: string): Promise<void>;
  /**
   * Puts saved data in the place of all that this server has, and leaves K3s stopped. Its configuration must have the token
   * that the data was saved with.
   */
  restoreK3s(saved: K3sRestore): Promise<void>;

  /** Which rules of ours stand. Takes no root. */
  firewall(): Promise<FirewallState>;
  /** Programs that other machines can reach, or could without a firewall. */
  listeners(): Promise<readonly Listener[]>;
  /**
   * Has rules stand for a while, in the place of those before. Unless `keepFirewall` is called in time, the machine takes them
   * back by itself, whatever has become of the peer; a reboot forgets them at once.
   *
   * @throws MeshError FAILED_PRECONDITION without nftables; ABORTED while others are being tried
   */
  tryFirewall(trial: FirewallTrial): Promise<void>;
  /** They stay, over reboots too. @throws MeshError FAILED_PRECONDITION when the machine has taken them back */
  keepFirewall(trial: string): Promise<void>;
  /** Puts others in the place of rules that are kept. Does nothing where they stand. Throws as `keepFirewall` and `tryFirewall` */
  changeFirewall(rules: FirewallRules): Promise<void>;
  /** Everything is open again, as far as we are concerned. */
  removeFirewall(): Promise<void>;

  /** @returns the DHCP lease file of NetworkManager's hotspot on an adapter, such as wlan0; null if there is none */
  readHotspotLeases(adapter: string): Promise<string | null>;

  /** Whether it takes its turn at a shared address. Takes no root. */
  sharesAddress(): Promise<boolean>;
  /**
   * Has the machine take its turn at an address that it shares with others, now and after each boot; null ends that.
   *
   * @throws MeshError FAILED_PRECONDITION without keepalived
   */
  shareAddress(shared: SharedAddress | null): Promise<void>;

  /** What is installed of Pi-Controller itself, and how its last upgrade went. Takes no root. */
  installedPeer(): Promise<InstalledPeer>;
  /**
   * Has the machine try another version of Pi-Controller. Resolves when that has begun; then this peer is restarted. Unless
   * `keepPeer` is called in time, the machine goes back to the version before by itself, whatever has become of the peer.
   */
  upgradePeer(upgrade: PeerUpgrade): Promise<void>;
  /** The new version works: it stays. @throws MeshError FAILED_PRECONDITION when the machine is going back already */
  keepPeer(upgrade: string): Promise<void>;
  /** Goes back to the version before, also from one that was kept. Resolves when that was asked for; repeat until it has. */
  returnPeer(upgrade: string): Promise<void>;

  /** Which system runs, and how its last upgrade went. Takes no root. */
  installedSystem(): Promise<InstalledSystem>;
  /**
   * Makes a newer system on the card's other partitions, while this one runs on. Resolves when that has begun; it takes long.
   *
   * @throws MeshError FAILED_PRECONDITION on a card with one system
   */
  upgradeSystem(upgrade: SystemUpgrade): Promise<void>;
  /**
   * Restarts the machine with the newer system once it is ready. Unless `keepSystem` is called there in time, or when it does not
   * start, the machine is back in the one before by itself. Repeat it until the stage is another one.
   */
  trySystem(upgrade: string): Promise<void>;
  /** As `keepPeer`. */
  keepSystem(upgrade: string): Promise<void>;
  /** As `returnPeer`; the machine restarts for it when it runs the newer system. */
  returnSystem(upgrade: string): Promise<void>;
}
