import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { manifests } from "@pi-controller/catalog/manifests";
import { stateValue } from "@pi-controller/feature/state";
import { type ConnectionGater, type SelfReportSigner } from "@pi-controller/mesh";
import { loadOrCreateIdentity } from "@pi-controller/mesh/libp2p";
import type { Clock } from "@pi-controller/runtime";
import { accessModelOf, type NodeId } from "@pi-controller/schema";
import {
  type ClockMachine,
  clockNoteSchema,
  memberGater,
  type NodeKey,
  nodeKeyOf,
  selfReportSigner,
  Trust,
  type TrustStore,
} from "@pi-controller/trust";
import type { Platform, StageContext } from "../context.ts";
import { clockSources, SYNCHRONISED_FILE } from "../machine/clock-sources.ts";
import { machineTime } from "../machine/machine-time.ts";
import { nextBootEpoch } from "../storage/boot-epoch.ts";
import type { StartNote } from "../storage/start-note.ts";
import { buildDateMs } from "../version.ts";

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
  readonly clockMachine: ClockMachine;
  readonly gater: ConnectionGater;
}

export const clockNoteFormat = stateValue(clockNoteSchema);

/**
 * Loads this node's identity and trust database, and increments its boot epoch.
 *
 * @throws MeshError when the data directory or its contents cannot be used
 */
export async function loadLocalNode(
  dataDir: string,
  { clockNote, store }: { readonly clockNote: StartNote; readonly store: TrustStore },
  { clock, component, keys, platform }: StageContext,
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
      isSynchronised: () => platform?.isSynchronised() ?? existsSync(SYNCHRONISED_FILE),
      accessModel: accessModelOf(Object.values(manifests)),
    },
  );
  const gater = memberGater(trust, self);
  const runId = randomBytes(16).toString("hex");
  const clockMachine = clockMachineOf(clock, clockNote, platform);
  return {
    self,
    privateKey,
    nodeKey,
    signer,
    bootEpoch,
    runId,
    startedAtMs,
    trust,
    clockMachine,
    gater,
  };
}

function clockMachineOf(clock: Clock, note: StartNote, platform?: Platform): ClockMachine {
  return {
    ...(platform?.time ?? machineTime()),
    source: platform?.clockSource ?? clockSources(clock),
    ...note,
  };
}
