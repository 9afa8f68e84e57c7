import { join } from "node:path";
import type { Gateway } from "@pi-controller/access";
import type { Succession } from "@pi-controller/backups";
import type { FeatureContext } from "@pi-controller/feature";
import { EditDatabase } from "@pi-controller/feature/resources";
import type { StateStore } from "@pi-controller/feature/state";
import { statePaths } from "@pi-controller/feature/state-paths";
import { meshFileStore } from "@pi-controller/files";
import type { WearWatch } from "@pi-controller/hardware";
import { PackageSource } from "@pi-controller/hosts/package";
import type { Api } from "@pi-controller/http";
import type { RecentLines } from "@pi-controller/logs/recent-lines";
import type { Mdns, Network } from "@pi-controller/mesh";
import type { Manifest, OwnCertificateView, StorageProblem } from "@pi-controller/schema";
import { type Config, settingsOf } from "../config/config.ts";
import type { FeatureManifest } from "../config/feature-manifest.ts";
import type { PeerContext } from "../context.ts";
import { isSimulated } from "../machine/board.ts";
import type { OwnHost } from "../machine/host.ts";
import { isReady } from "../network/is-ready.ts";
import type { Ports } from "../stage.ts";
import { FILES, IMPORT, PACKING, RESOURCES } from "../storage/data-directory.ts";
import type { FeatureParts } from "./core.ts";
import type { Hardware } from "./hardware.ts";
import type { LocalNode } from "./local-node.ts";
import { ownVault } from "./own-seal.ts";
import type { MemberSecurity } from "./security.ts";

/** The parts of a member that features are built from. */
export interface Member extends FeatureParts<MemberSecurity> {
  /** The network without relays, for measuring links. */
  readonly directNetwork: Network;
  readonly config: Config;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly node: Pick<LocalNode, "bootEpoch" | "nodeKey" | "runId" | "startedAtMs">;
  readonly hardware: Pick<Hardware, "board" | "machine" | "pinMachine" | "testGuard">;
  /** Why changes cannot be stored now; null if they can. */
  readonly storageProblem: () => StorageProblem | null;
  readonly state: StateStore;
  readonly gateway: Gateway;
  readonly host: OwnHost;
  readonly wear: WearWatch;
  /** Undefined when mDNS is turned off. */
  readonly multicast: Pick<Mdns, "speak"> | undefined;
  /** The certificates of the setting `tls-cert`. */
  readonly ownCertificates: () => OwnCertificateView[];
  /** The latest lines of this peer's log. */
  readonly recentLog: RecentLines;
  /** Restarts this member, or makes it forget its mesh, once an admin has resolved a duplicate identity. */
  readonly onIdentitySettled: (outcome: "kept" | "dismissed") => void;
  readonly succession: Succession;
  readonly restoreSecrets: PeerContext["restoreSecrets"];
  /** Resolves once all services have started. It stays pending if one fails. */
  readonly started: Promise<void>;
  /** Like `apiUrls`, but may be called before the API listens. Empty while the port is unknown. */
  readonly expectedApiUrls: () => readonly string[];
  /** The API is built from the features, so call this and the two below only after the member has started. */
  readonly api: () => Api;
  readonly apiUrls: () => readonly string[];
  readonly ports: () => Ports;
}

/** Creates the context of the feature that has this manifest. */
export type ContextFactory = <Declared extends FeatureManifest>(
  manifest: Declared,
) => FeatureContext<Declared>;

/** Creates the services that all features share, and the function that creates a feature's context. */
export function openShared(member: Member) {
  const { component, config, gossip, host, membership, network, security, trust } = member;
  const importDirectory = config.importDir === "" ? join(config.dataDir, IMPORT) : config.importDir;
  const files = meshFileStore(
    {
      ...component("files"),
      network,
      gossip,
      isMember: (node) => trust.view.members.has(node),
      isAlive: (node) => node === network.self || membership.member(node)?.state === "alive",
    },
    { path: join(config.dataDir, FILES), bootEpoch: member.node.bootEpoch },
  );
  const ownEdits = new EditDatabase(component("documents"), join(config.dataDir, RESOURCES));
  const packages = new PackageSource({ importDirectory, directory: join(config.dataDir, PACKING) });
  const vaultOf = ({ vaultSubject }: Manifest) =>
    vaultSubject === undefined ? undefined : ownVault(member.privateKey, vaultSubject);
  const context = <Declared extends FeatureManifest>(manifest: Declared): FeatureContext<Declared> => ({
    ...member.meshContext(manifest),
    settings: settingsOf(manifest, config),
    state: member.state.of(manifest, vaultOf(manifest)),
    paths: statePaths(manifest, config.dataDir),
    vault: vaultOf(manifest) as FeatureContext<Declared>["vault"],
    files,
    signatures: security.signatures,
    ownEdits,
    confirm: (password, call) => security.confirm(password, call),
    host: host.host,
    rootClient: host.rootClient,
    hasRoot: () => host.hasRoot(),
    isSimulated: isSimulated(config),
    packages,
    apiUrl: () => member.api().url(),
    hostNames: () => security.ownHostNames(),
    isReady,
  });
  return { context, files, importDirectory, ownEdits, packages };
}

/** Takes a deleted object's name out of all roles and token scopes, for the resources of its feature. */
export async function endGrants(
  { node, trust }: Member,
  { resources = {} }: Pick<Manifest, "resources">,
  name: string,
  exceptUser?: string,
): Promise<void> {
  const grants = await import("@pi-controller/trust/ended-grants");
  await grants.endGrants({ nodeKey: node.nodeKey, trust }, Object.keys(resources), name, exceptUser);
}
