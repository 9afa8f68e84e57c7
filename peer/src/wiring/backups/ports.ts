import { join } from "node:path";
import type { BackupSummary, BackupsOptions, BackupsPorts, MeshSource, Places } from "@pi-controller/backups";
import type { Clusters } from "@pi-controller/clusters";
import { putFirstSettings, reservationsCollection } from "@pi-controller/pins";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { keepersOf, savedStatements } from "@pi-controller/trust";
import type { Member } from "../../member/feature-context.ts";
import { ownVault } from "../../member/own-seal.ts";
import {
  CLUSTER_DATA,
  CLUSTER_KEYS,
  RESTORED,
  SCHEDULE,
  TARGETS,
  TRIAL,
} from "../../storage/data-directory.ts";
import { productVersion } from "../../version.ts";
import { allNodes } from "../all-nodes.ts";
import { kitAuthority } from "./kit-authority.ts";
import { meshParts } from "./mesh-parts.ts";
import { PeerTrial } from "./peer-trial.ts";

const RESERVE_WITHIN_MS = 10_000;

/** Connects backups with all that they save and restore: trust, the roster, pins and clusters. */
export function backupsPorts(member: Member, clusters: Clusters["saved"]): BackupsPorts {
  const { component, config, documents, events, gateway, network, nodes, signer, trust } = member;
  const verify: BackupsPorts["verify"] = (node, bytes, signature) => signer.verify(node, bytes, signature);
  return {
    source: sourceOf(member, clusters),
    clusters,
    parts: meshParts({ calls: gateway.callsFor("restore"), nodes: () => allNodes(nodes), verify }),
    wasMember: (node) => trust.view.members.has(node) || trust.view.revocations.has(node),
    meshSync: documents,
    places: placesOf(member),
    async putBack({ clusters: records, settings }) {
      await putFirstSettings(documents.mesh, settings);
      await clusters.putBack(records);
    },
    trial: new PeerTrial(component("backups"), { directory: join(config.dataDir, TRIAL) }),
    authority: kitAuthority(member),
    events: {
      emit: (type, data) => void events.emit(type, { node: network.self, data: { problem: "", ...data } }),
    },
    sign: (bytes) => signer.sign(bytes),
    verify,
    vault: ownVault(member.privateKey),
  };
}

export function backupsOptions(dataDir: string): BackupsOptions {
  return {
    version: productVersion(),
    restoredPath: join(dataDir, RESTORED),
    schedulePath: join(dataDir, SCHEDULE),
    targetsPath: join(dataDir, TARGETS),
    clusterKeysPath: join(dataDir, CLUSTER_KEYS),
    clusterDataPath: join(dataDir, CLUSTER_DATA),
  };
}

function sourceOf({ documents, nodes, pins, trust }: Member, clusters: Clusters["saved"]): MeshSource {
  return {
    describe() {
      const { meshDisplayName: displayName, meshId: id, meshName: name } = trust.view;
      return { id, name, ...(displayName === undefined ? {} : { displayName }) };
    },
    async collect() {
      const gpio = pins.useCases;
      const everything = onBehalfOf({ userName: "backup", userId: null }, "backup");
      return {
        statements: [...savedStatements(trust)],
        quotas: gpio.quotas(everything).map((view) => {
          const { used: _, ...quota } = view;
          return quota;
        }),
        policy: gpio.policy(everything),
        nodes: allNodes(nodes).map(({ board, displayName, id, labelTexts, labels, name }) => ({
          id,
          name,
          ...(displayName === undefined ? {} : { displayName }),
          labels: { ...labels, ...labelTexts },
          model: board?.model ?? null,
        })),
        reservations: [...trust.view.members.keys()].flatMap((node) =>
          documents
            .node(node)
            .collection(reservationsCollection)
            .all()
            .filter(({ state, ttlMs }) => state === "granted" && ttlMs === null)
            .map((record) => ({ ...record, node })),
        ),
        clusters: [...clusters.collect()],
      };
    },
    admin: () => keepersOf(trust.view)[0]?.name ?? "",
    summarise: ({ clusters: records, nodes: saved, quotas, reservations }): BackupSummary => ({
      users: [...trust.view.users.values()].map(({ name }) => name),
      quotas: quotas.map(({ namespace }) => namespace),
      nodes: saved.map(({ name }) => name),
      reservations: reservations.length,
      clusters: records.map(({ id }) => String(id)),
    }),
  };
}

function placesOf({ network, nodes, pins }: Member): Places {
  return {
    async take({ displayName, labels, name }, correlationId) {
      const update = { name, labels, ...(displayName === undefined ? {} : { displayName }) };
      await nodes.update(network.self, update, undefined, { correlationId });
    },
    async reserve({ holder, ...terms }, correlationId) {
      const request = { ...terms, node: network.self, waitMs: 0, preempt: false };
      await pins.useCases.reserve(request, onBehalfOf(holder, correlationId));
    },
  };
}

/**
 * Who held something in the mesh that was backed up, and may have it again. It is good on this node alone: nobody has
 * proven to be them.
 */
function onBehalfOf(
  { userId, userName }: { readonly userId: string | null; readonly userName: string },
  correlationId: string,
): CallContext {
  const unable = () => Promise.reject(new MeshError("PERMISSION_DENIED", "Nobody has logged in"));
  return {
    requester: { userName, userId, refusal: () => undefined },
    correlationId: correlationId.slice(0, 64),
    idempotencyKey: correlationId,
    timeoutMs: RESERVE_WITHIN_MS,
    evidence: unable,
    signIntent: unable,
  };
}
