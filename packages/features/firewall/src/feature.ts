import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { nodeSettingPart } from "@pi-controller/feature/node-settings";
import { type CallContext, implement, within } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { ClusterFilterUpdater, type OffersPort } from "./cluster-filter-updater.ts";
import {
  confirmFirewall,
  type FirewallResult,
  listFirewalls,
  type NodeFirewall,
  previewFirewall,
  removeFirewall,
  tryFirewall,
} from "./contract/index.ts";
import { firewallSettingsSchema } from "./contract/rules.ts";
import { firewallsCollection, LocalFirewall } from "./local-firewall.ts";
import { requireNewConnection, TrialStillOpen } from "./new-connection.ts";
import { keepHere, removeHere, tryHere } from "./parts.ts";
import { clusterFilterFinding, dockerProblems, firewallFinding } from "./problems.ts";
import { firewallActions } from "./root/index.ts";
import type { AppPorts, ClusterPlace, UsedNetwork } from "./rules.ts";

/** The network use of the peer and its other features. */
export interface FirewallPorts {
  readonly ownPorts: () => Pick<UsedNetwork, "mdns" | "meshPort" | "page">;
  /** The Kubernetes cluster that this node is in or is joining, with all its nodes. */
  readonly clusterPlace: () =>
    | {
        readonly cluster: {
          readonly network: Pick<ClusterPlace, "flannelBackend" | "podCidr" | "serviceCidr">;
          readonly adopted?: Pick<ClusterPlace, "ipv6Ranges"> | undefined;
          readonly template?: object | undefined;
        };
        readonly nodes: readonly {
          /** Absent for a machine that is not in the mesh. */
          readonly node?: NodeId;
          readonly role: string;
          readonly address: string | null;
          readonly addresses?: readonly string[];
        }[];
        readonly apiPort?: number | undefined;
      }
    | undefined;
  readonly offers?: OffersPort;
  readonly addressPeers: () => UsedNetwork["addressPeers"];
  readonly apps?: {
    /** What this node needs for apps. */
    ownPorts(): AppPorts;
    /** The ports that a node's apps publish to other machines, such as `8080/tcp`. */
    publishedPorts(node: NodeId): readonly string[];
  };
}

const OFFLINE = "This node is down: change its firewall when it is back";
/** Below the 30 s that pictl and the page wait, so that a stalled node does not hide the results of the others. */
const NODE_TIMEOUT_MS = 25_000;

/** Manages the firewalls of all nodes. Each node decides its own rules. */
export function firewallFeature(components: FeatureContext, ports: FirewallPorts): Feature {
  const { boardOf, calls, clock, documents, isSimulated, nodes } = components;
  const network = () => ({
    ...ports.ownPorts(),
    cluster: clusterPlace(components, ports),
    addressPeers: ports.addressPeers(),
    apps: ports.apps && { ...ports.apps.ownPorts(), published: ports.apps.publishedPorts(nodes.self) },
  });
  const root = components.rootClient(firewallActions);
  const own = new LocalFirewall({ ...components, network, root }, nodes.self);
  const { offers } = ports;
  const filter =
    offers &&
    new ClusterFilterUpdater({ ...components, offers, root, cluster: () => clusterPlace(components, ports) });

  const describe = (id: NodeId) => ({
    id,
    name: nodes.nameOf(id),
    simulated: boardOf(id)?.simulated ?? false,
  });

  /** Runs a change on several nodes in parallel. @param wanted defaults to all nodes that are online */
  const onEachNode = async (
    wanted: readonly NodeId[] | undefined,
    change: (id: NodeId) => Promise<FirewallResult["state"]>,
  ) => {
    const items = (wanted ?? byName(nodes).filter((id) => nodes.isAlive(id))).map(
      async (id): Promise<FirewallResult> => {
        const node = describe(id);
        if (!nodes.isAlive(id)) return { ...node, state: "unknown", problem: OFFLINE };
        try {
          const what = "The change may still take effect: it";
          const state = await within(clock, NODE_TIMEOUT_MS, what, change(id), "DEADLINE_EXCEEDED");
          return { ...node, state, problem: null };
        } catch (error) {
          if (!(error instanceof MeshError)) throw error;
          const state = error instanceof TrialStillOpen ? "trying" : "unknown";
          return { ...node, state, problem: error.message };
        }
      },
    );
    return { items: await Promise.all(items) };
  };

  const confirm = async (id: NodeId, context: CallContext) => {
    if (id !== nodes.self) await connectTo(components, id);
    else if (!isSimulated && (await own.isTrying())) requireNewConnection(context.arrival, own.triedMs);
    return calls.call(keepHere, { id }, context);
  };

  return {
    procedures: [
      implement(listFirewalls, () => ({ items: byName(nodes).map(viewOf) })),
      implement(previewFirewall, ({ id: _id, ...settings }) => own.preview(settings)),
      implement(tryFirewall, async ({ nodes: wanted, withinSeconds, ...settings }, context) => {
        // A browser would otherwise reuse this connection, and not notice that it is locked out.
        context.tell?.({ endsConnection: true });
        const withinMs = withinSeconds * 1_000;
        return onEachNode(wanted, (id) => calls.call(tryHere, { id, settings, withinMs }, context));
      }),
      implement(confirmFirewall, async ({ nodes: wanted }, context) => {
        context.tell?.({ endsConnection: true });
        return onEachNode(wanted, (id) => confirm(id, context));
      }),
      implement(removeFirewall, ({ nodes: wanted }, context) =>
        onEachNode(wanted, (id) => calls.call(removeHere, { id }, context)),
      ),
      implement(tryHere, ({ settings, withinMs }) => own.try(settings, withinMs)),
      implement(keepHere, () => own.keep()),
      implement(removeHere, () => own.remove()),
    ],
    problems: {
      current: () => [
        firewallFinding(nodes, own.failure),
        ...dockerProblems(components),
        ...(filter ? [clusterFilterFinding(nodes, filter.failure)] : []),
      ],
    },
    services: filter ? [own, filter] : [own],
    backupParts: [backupPart(components, ports)],
  };

  function viewOf(id: NodeId): NodeFirewall {
    const record = documents.node(id).collection(firewallsCollection).get(id);
    const settings = record?.settings ?? null;
    const dockerPorts = [...(ports.apps?.publishedPorts(id) ?? [])];
    return {
      ...describe(id),
      state: record === undefined ? "unknown" : settings === null ? "off" : "on",
      settings,
      obstacle: nodes.isAlive(id) ? (record?.obstacle ?? null) : OFFLINE,
      ...(dockerPorts.length > 0 && { dockerPorts }),
      ...(record?.leavesDockerOpen && { leavesDockerOpen: true }),
    };
  }
}

function byName(nodes: FeatureContext["nodes"]): NodeId[] {
  return nodes
    .all()
    .toSorted((one, other) => nodes.nameOf(one).localeCompare(nodes.nameOf(other), "en", { numeric: true }));
}

function backupPart({ documents, nodes }: FeatureContext, ports: FirewallPorts): BackupPart {
  const settingsOf = (node: NodeId) =>
    documents.node(node).collection(firewallsCollection).get(node)?.settings ?? undefined;
  return nodeSettingPart(nodes, {
    name: "firewall",
    description: "Each node's firewall",
    stepTitle: "Turn on the firewall of",
    schema: firewallSettingsSchema,
    valueOf: settingsOf,
    describe({ nodePorts, ports: added }) {
      const extras = [...added, ...(nodePorts ? ["NodePorts"] : [])];
      return `Turn its firewall on${extras.length === 0 ? "" : `, with ${extras.join(", ")} open`}`;
    },
    async restorationOf(saved, node, request) {
      const { restoreFirewall } = await import("./restoring.ts");
      const own = node === nodes.self ? { servesPage: ports.ownPorts().page !== null } : undefined;
      return restoreFirewall({ node, saved, current: settingsOf(node), own }, request);
    },
  });
}

/** Opens a new connection to the page of another node. @throws MeshError UNAVAILABLE when it does not answer */
async function connectTo({ isReady, roster }: FeatureContext, node: NodeId): Promise<void> {
  const { apiUrls, remote } = roster.apiOf(node);
  // At a remote node's other addresses, a node of this site may answer.
  for (const url of remote === true ? apiUrls.slice(0, 1) : apiUrls) if (await isReady(url)) return;
  throw new MeshError("UNAVAILABLE", "Could not open a new connection to this node's web UI");
}

function clusterPlace({ apiUrlsOf, nodes }: FeatureContext, ports: FirewallPorts): ClusterPlace | null {
  const place = ports.clusterPlace();
  if (place === undefined) return null;
  const { flannelBackend, podCidr, serviceCidr } = place.cluster.network;
  const hostOf = (url: string) => new URL(url).hostname.replace(/^\[|\]$/g, "");
  return {
    isServer: place.nodes.some(({ node, role }) => node === nodes.self && role === "server"),
    ...(place.apiPort !== undefined && { apiPort: place.apiPort }),
    isAdopted: place.cluster.adopted !== undefined,
    hasTemplate: place.cluster.template !== undefined,
    podCidr,
    serviceCidr,
    ipv6Ranges: place.cluster.adopted?.ipv6Ranges,
    flannelBackend,
    offered: ports.offers?.offeredPorts() ?? [],
    others: place.nodes
      .filter(({ node }) => node !== nodes.self)
      .map(({ address, addresses = [], node, role }) => ({
        isServer: role === "server",
        addresses: [
          ...(address === null ? [] : [address]),
          ...addresses,
          ...(node === undefined ? [] : apiUrlsOf(node)).map(hostOf),
        ],
      })),
  };
}
