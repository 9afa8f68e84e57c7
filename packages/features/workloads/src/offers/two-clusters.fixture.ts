import type { EndpointSlice, KubeService } from "@pi-controller/kube/objects";
import "./offer-service.ts";
import { TestMesh } from "@pi-controller/feature/testing";
import {
  listServiceOffers,
  type OfferRequest,
  type ServiceOffer,
  setServiceOffer,
} from "../contract/index.ts";
import { serviceOffersFeature } from "../feature.ts";
import { manifest } from "../manifest.ts";
import { MemoryApi } from "./memory-api.fixture.ts";
import type { OffersPorts } from "./ports.ts";

export const DB = { cluster: "home", namespace: "default", service: "db", to: "edge" } as const;
export const DB_PORTS = [
  { name: "sql", protocol: "TCP", port: 5_432, targetPort: "sql" },
  { name: "stats", protocol: "UDP", port: 8_125, targetPort: 9_125 },
] as const;
/** Longer than an election and a resync. */
const SETTLE_MS = 20_000;

type ClusterName = "home" | "edge";

interface Machine {
  cluster?: ClusterName;
  role?: "server" | "agent";
  addresses: string[];
}

/**
 * The cluster `home`, with the server h1, the agents h2 and h3, and the Service `db` on both agents; `edge`, with the servers
 * e1 and e2; and x, which is in neither.
 */
export class TwoClusters {
  readonly home = new MemoryApi();
  readonly edge = new MemoryApi();
  readonly machines = new Map<string, Machine>();
  /** The uids of the clusters that exist. */
  readonly uids = new Map([
    ["home", "home-1"],
    ["edge", "edge-1"],
  ]);
  /** Nodes that pose as servers of `home`, with an API of their own. */
  readonly impostors = new Set<string>();
  /** Makes each node the only server that it knows of, for both clusters. */
  isEachNodeServer = false;
  /** By node: the multiaddr at which the other peers are connected to it. */
  readonly connections = new Map<string, string>();
  /** Addresses that refuse connections. */
  readonly closed = new Set<string>();
  /** Nodes whose firewall filters no new port. */
  readonly unfiltering = new Set<string>();
  readonly mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => {
      const name = context.nodes.self.replace("node-id-", "");
      const offers = serviceOffersFeature(context, this.#portsOf(name));
      offers.observeOffers(() => {
        if (!this.unfiltering.has(name)) offers.noteFiltered(offers.offeredPorts());
      });
      return { offers };
    },
  });
  readonly #listeners = new Set<() => void>();

  static async start(): Promise<TwoClusters> {
    const world = new TwoClusters();
    await world.join("x", { addresses: ["192.168.1.66"] });
    for (const number of [1, 2, 3])
      await world.join(`h${number}`, {
        cluster: "home",
        role: number === 1 ? "server" : "agent",
        addresses: [`192.168.1.${number}`],
      });
    for (const number of [1, 2])
      await world.join(`e${number}`, {
        cluster: "edge",
        role: "server",
        addresses: [`192.168.1.1${number}`],
      });
    world.putDb();
    world.runDbOn("h2", "h3");
    return world;
  }

  async join(name: string, machine: Machine): Promise<void> {
    this.machines.set(name, machine);
    const status = {
      addresses: [
        { type: "InternalIP", address: machine.addresses[0] },
        { type: "InternalIP", address: "fd00::1" },
      ],
      conditions: [{ type: "Ready", status: "True" }],
    };
    if (machine.cluster !== undefined) this[machine.cluster].put("nodes", `/${name}`, { status });
    await this.mesh.add(name);
  }

  putDb(spec: object = {}): void {
    this.home.put("services", "default/db", {
      spec: { type: "ClusterIP", selector: { app: "db" }, ports: DB_PORTS, sessionAffinity: "None", ...spec },
    });
  }

  /** Says where the Service has ready pods, as Kubernetes' controller would. */
  runDbOn(...nodes: readonly string[]): void {
    this.home.put("endpointslices", "default/db-x7k2p", {
      metadata: { labels: { "kubernetes.io/service-name": "db" } },
      addressType: "IPv4",
      ports: [{ name: "sql", protocol: "TCP", port: 5_432 }],
      endpoints: nodes.map((nodeName, index) => ({
        addresses: [`10.42.${index}.5`],
        nodeName,
        conditions: { ready: true },
      })),
    });
  }

  deleteCluster(id: ClusterName): void {
    this.uids.delete(id);
    for (const listener of this.#listeners) listener();
  }

  async settle(): Promise<void> {
    await this.mesh.clock.advance(SETTLE_MS);
  }

  /** Offers `db` in `edge`, and waits for the clusters. */
  async offer(changes: Partial<OfferRequest> = {}): Promise<void> {
    await this.mesh.call(setServiceOffer, { ...DB, ...changes });
    await this.settle();
  }

  async status(at?: string): Promise<ServiceOffer | undefined> {
    return (await this.mesh.call(listServiceOffers, {}, { at })).items[0];
  }

  /** Where `edge` sends the traffic. */
  targets(): string[] {
    return this.edge
      .list<EndpointSlice>("endpointslices")
      .flatMap(({ endpoints }) => endpoints ?? [])
      .flatMap(({ addresses }) => addresses);
  }

  mirror(): KubeService | undefined {
    return this.home
      .list<KubeService>("services")
      .find(({ metadata }) => metadata.name.startsWith("db-offer-"));
  }

  leaderOfEdge(): string {
    const [lease] = this.edge.list<{ spec: { holderIdentity: string } }>("leases");
    return this.mesh.node(lease?.spec.holderIdentity ?? "nobody").name;
  }

  #portsOf(name: string): OffersPorts {
    const machine = () => this.machines.get(name) ?? { addresses: [] };
    const ownApi = new MemoryApi();
    const api = () => {
      const { cluster } = machine();
      return (cluster === undefined ? ownApi : this[cluster]).connect();
    };
    const observe = (listener: () => void) => {
      this.#listeners.add(listener);
      return () => void this.#listeners.delete(listener);
    };
    const isServer = (node: string, { cluster, role }: Machine, id: string) =>
      (cluster === id && role === "server") || (id === "home" && this.impostors.has(node));
    return {
      clusters: {
        find: (id) => {
          const uid = this.uids.get(id);
          return uid === undefined ? undefined : { id, uid };
        },
        observe,
        claimedServers: async ({ id }) =>
          [...this.machines]
            .filter(([node, each]) => (this.isEachNodeServer ? node === name : isServer(node, each, id)))
            .map(([node]) => this.mesh.node(node).id),
        nodesOf: ({ id }) =>
          [...this.machines].flatMap(([kubeName, { cluster }]) => (cluster === id ? [{ kubeName }] : [])),
        access: {
          withApi: (cluster, work) =>
            work(this.isEachNodeServer ? this[cluster as ClusterName].connect() : api()),
        },
        ownNode: {
          get: () => {
            const { cluster: id, role = "agent" } = machine();
            const uid = id && this.uids.get(id);
            return id === undefined || uid === undefined
              ? undefined
              : { cluster: { id, uid }, kubeName: name, role };
          },
          observe,
        },
        reserved: () => ({ networks: ["10.42.0.0/16", "10.43.0.0/16"] }),
      },
      kubeconfig: async () => "",
      nodeKubeconfig: async () => "",
      connections: () =>
        [...this.connections].map(([node, address]) => ({ peer: this.mesh.node(node).id, address })),
      machine: {
        openApi: api,
        addresses: () => ["10.42.0.1", ...machine().addresses],
        canConnect: async (address) => !this.closed.has(address),
      },
    };
  }
}
