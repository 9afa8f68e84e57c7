import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { manifests } from "@pi-controller/catalog/manifests";
import { type ConnectionGater, discoveryTag, type SelfReportSigner } from "@pi-controller/mesh";
import { loadOrCreateIdentity } from "@pi-controller/mesh/libp2p";
import { accessModelOf, type NodeId } from "@pi-controller/schema";
import {
  MeshSecrets,
  memberGater,
  type NodeKey,
  nodeKeyOf,
  selfReportSigner,
  Trust,
  type TrustStore,
} from "@pi-controller/trust";
import type { StageContext } from "../context.ts";
import { nextBootEpoch } from "../storage/boot-epoch.ts";
import { buildDateMs } from "../version.ts";

/** systemd-timesyncd(8) touches this file whenever a time server has set the clock. */
const SYNCHRONISED_FILE = "/run/systemd/timesync/synchronized";

/** This node's keys and its view of who belongs to the mesh, as loaded from the data directory. */
export interface LocalNode {
  readonly self: NodeId;
  readonly privateKey: Awaited<ReturnType<typeof loadOrCreateIdentity>>["privateKey"];
  readonly nodeKey: NodeKey;
  readonly signer: SelfReportSigner;
  readonly bootEpoch: number;
  /** Random for each start, so it tells apart two machines that run from copies of one card. */
  readonly runId: string;
  /** Unix time in ms. */
  readonly startedAtMs: number;
  readonly trust: Trust;
  readonly gater: ConnectionGater;
  readonly secrets: MeshSecrets;
}

/**
 * Loads this node's identity and trust database, and increments its boot epoch.
 *
 * @throws MeshError when the data directory or its contents cannot be used
 */
export async function loadLocalNode(
  dataDir: string,
  store: TrustStore,
  { clock, component, keys }: StageContext,
): Promise<LocalNode> {
  const startedAtMs = clock.now();
  const { privateKey, peer: self } = await loadOrCreateIdentity(dataDir, keys);
  const bootEpoch = await nextBootEpoch(dataDir, Math.max(startedAtMs, buildDateMs()));
  const nodeKey = nodeKeyOf(self, privateKey);
  const signer = selfReportSigner(privateKey);
  const trust = Trust.load(
    { ...component("trust"), store },
    {
      buildDateMs: buildDateMs(),
      isSynchronised: () => existsSync(SYNCHRONISED_FILE),
      accessModel: accessModelOf(Object.values(manifests)),
    },
  );
  const gater = memberGater(trust, self);
  const secrets = new MeshSecrets(
    { ...component("trust"), trust, node: nodeKey, store },
    { tagOf: discoveryTag },
  );
  const runId = randomBytes(16).toString("hex");
  return { self, privateKey, nodeKey, signer, bootEpoch, runId, startedAtMs, trust, gater, secrets };
}
