// The real roster over a test mesh's documents and liveness.
import { simulatedSigner } from "@pi-controller/mesh/simulated";
import type { MeshNodes } from "@pi-controller/procedures";
import {
  announcementsCollection,
  boardsCollection,
  createNodes,
  NodeDirectory,
  type NodesComponents,
  type NodeUseCases,
  nodesCollection,
} from "@pi-controller/roster";
import type { Logger } from "@pi-controller/runtime";
import {
  type Board,
  type Labels,
  type MetricsSample,
  type NodeId,
  PROTOCOL,
  siteOf,
} from "@pi-controller/schema";
import type { TestNode } from "./test-node.ts";

const BOARD: Board = {
  model: "Raspberry Pi 4 Model B Rev 1.5",
  family: "pi-4",
  revision: "a03115",
  architecture: "arm64",
  cpuCores: 4,
  memoryBytes: 2 ** 30,
  gpioChips: [],
  i2cBuses: [1],
  spiDevices: [],
  pwmChips: [],
  storage: [],
  operatingSystem: "Debian",
  kernel: "6.12",
  hostname: "raspberrypi",
  simulated: true,
};
const VERSION = "1.0.0";
const METRICS_STALE_AFTER_MS = 60_000;

export interface NodeDescription {
  readonly labels?: Labels;
  /** How it differs from a Pi 4 with 1 GiB. */
  readonly board?: Partial<Board>;
}

/** Writes a node's roster entry, board and announcement into its documents. What is not given stays as it was. */
export async function describeNode(node: TestNode, description: NodeDescription): Promise<void> {
  const { clock, documents, id, name } = node;
  const entries = documents.mesh.collection(nodesCollection);
  const boards = documents.own.collection(boardsCollection);
  const updatedAt = new Date(clock.now()).toISOString();
  const before = entries.get(id) ?? { id, kind: "peer" as const, name, labels: {}, createdAt: updatedAt };
  await entries.put(id, { ...before, labels: description.labels ?? before.labels, updatedAt });
  const board = { ...BOARD, ...boards.get(id)?.board, ...description.board };
  await boards.put(id, { id, board, detectedAt: updatedAt });
  const announcements = documents.mesh.collection(announcementsCollection);
  if (announcements.get(id) === undefined)
    await announcements.put(id, { id, addresses: [], apiUrls: [], version: VERSION, protocol: PROTOCOL });
}

interface RosterComponents extends Pick<NodesComponents, "clock" | "documents" | "events" | "network"> {
  readonly logger: Logger;
  readonly membership: MeshNodes;
  /** When a node entered its state, as Unix time in ms. */
  readonly stateSinceMs: (node: NodeId) => number;
  readonly nodeOf: (id: NodeId) => Pick<TestNode, "bootEpoch" | "metrics"> | undefined;
}

export function createTestRoster(components: RosterComponents, self: TestNode): NodeUseCases {
  const { clock, membership, nodeOf, stateSinceMs } = components;
  const members = { has: (id: NodeId) => membership.all().includes(id), observe: () => () => {} };
  const directory = new NodeDirectory({ ...components, members, signer: simulatedSigner(self.id) });
  const received = (sample: MetricsSample | undefined) =>
    sample && { sample, receivedAtMs: clock.monotonic() };
  return createNodes(
    {
      ...components,
      directory,
      members,
      membership: {
        localHealth: () => 0,
        isRemote: (id) => siteOf(directory.get(id)) !== siteOf(directory.get(self.id)),
        member: (id) => ({
          id,
          state: membership.stateOf(id),
          sinceMs: stateSinceMs(id),
          incarnation: 0,
          bootEpoch: nodeOf(id)?.bootEpoch ?? 0,
          lastHeardMs: membership.stateOf(id) === "alive" ? clock.now() : stateSinceMs(id),
          lastHeardMonotonicMs: null,
        }),
      },
      metrics: {
        last: (id) => received(nodeOf(id)?.metrics),
        history: () => [],
        staleAfterMs: () => METRICS_STALE_AFTER_MS,
        watch: () => {},
      },
      addressBook: { seenHostsOf: () => [] },
      discovery: undefined,
      partition: () => undefined,
      clockBehindByMs: () => 0,
      isPending: async () => false,
      toMultiaddrs: async () => [],
    },
    { name: self.name, version: VERSION, bootEpoch: self.bootEpoch, startedAtMs: clock.now() },
  );
}
