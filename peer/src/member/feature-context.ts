import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import type { Gateway } from "@pi-controller/access";
import type { FeatureContext } from "@pi-controller/feature";
import { meshFileStore } from "@pi-controller/files";
import type { WearWatch } from "@pi-controller/hardware";
import { PackageSource } from "@pi-controller/hosts/package";
import type { Api } from "@pi-controller/http";
import type { IdentityFeature } from "@pi-controller/identity";
import type { RecentLines } from "@pi-controller/logs";
import { announcementsCollection, boardsCollection } from "@pi-controller/roster";
import { ulidFactory } from "@pi-controller/runtime";
import { type Config, settingsOf } from "../config/config.ts";
import type { FeatureManifest } from "../config/feature-manifest.ts";
import { isSimulated } from "../machine/board.ts";
import type { OwnHost } from "../machine/host.ts";
import { isReady } from "../network/is-ready.ts";
import type { Ports } from "../stage.ts";
import { ACCEPTED, FEATURE_DATA, FILES, IMPORT, PACKING } from "../storage/data-directory.ts";
import type { FeatureParts } from "./core.ts";
import type { MemberSecurity } from "./security.ts";
import { AcceptedSignatures, userSignatures } from "./user-signatures.ts";

/** All parts of a member that its features are made of. */
export interface Member extends FeatureParts<MemberSecurity> {
  readonly config: Config;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly bootEpoch: number;
  readonly gateway: Gateway;
  readonly host: OwnHost;
  readonly wear: WearWatch;
  readonly identity: IdentityFeature;
  /** What this peer has written into its log lately. */
  readonly recentLog: RecentLines;
  /** The API is made of the features, so it and the two below can be asked only once the member is started. */
  readonly api: () => Api;
  readonly apiUrls: () => readonly string[];
  readonly ports: () => Ports;
}

/** Opens what all features share. @returns with it the context of a feature, by its manifest */
export function openShared(member: Member) {
  const { component, config, documents, gossip, host, knownNodes: nodes, network, security, trust } = member;
  const importDirectory = config.importDir === "" ? join(config.dataDir, IMPORT) : config.importDir;
  const files = meshFileStore(
    {
      ...component("files"),
      network,
      gossip,
      isMember: (node) => trust.view.members.has(node),
      isAlive: (node) => nodes.isAlive(node),
    },
    { path: join(config.dataDir, FILES), bootEpoch: member.bootEpoch },
  );
  const packages = new PackageSource({ importDirectory, directory: join(config.dataDir, PACKING) });
  const accepted = new AcceptedSignatures(join(config.dataDir, ACCEPTED), component("peer").logger);
  const context = <Declared extends FeatureManifest>(manifest: Declared): FeatureContext<Declared> => ({
    ...component(manifest.name),
    settings: settingsOf(manifest, config),
    newId: ulidFactory(component(manifest.name)),
    now: () => trust.now(),
    nodes,
    roster: member.nodes,
    boardOf: (node) => documents.node(node).collection(boardsCollection).get(node)?.board,
    apiUrlsOf: (node) => documents.mesh.collection(announcementsCollection).get(node)?.apiUrls ?? [],
    documents,
    network,
    gossip,
    events: member.events.of(manifest),
    files,
    async dataDirectory() {
      const path = join(config.dataDir, FEATURE_DATA, manifest.name);
      await mkdir(path, { recursive: true, mode: 0o700 });
      return path;
    },
    calls: member.procedures,
    operations: member.operations,
    signatures: userSignatures(security.useCases, accepted),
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
  return { context, files, importDirectory, packages };
}
