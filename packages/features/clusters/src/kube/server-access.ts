import { type ClusterAccess, type KubeApi, KubeConnection, KubeError } from "@pi-controller/kube";
import type { Service } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { askServer } from "../ask-server.ts";
import type { Directory } from "../directory.ts";
import type { ClustersComponents } from "../ports.ts";

interface ServerAccessComponents extends Pick<ClustersComponents, "host" | "nodes"> {
  readonly directory: Directory;
}

/** Gives other features the API of any cluster through its servers. It connects on first use. */
export class ServerAccess implements ClusterAccess, Service {
  readonly name = "Kubernetes API access";
  readonly #components: ServerAccessComponents;
  readonly #connection: KubeConnection;
  /** The cluster that the connection's credentials belong to. */
  #connectedUid: string | undefined;

  constructor(components: ServerAccessComponents) {
    this.#components = components;
    this.#connection = new KubeConnection(() => components.host.kubeconfig());
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.#connection.close();
  }

  names(): readonly string[] {
    return this.#components.directory.all().map(({ id }) => id);
  }

  askServer<T>(cluster: string, ask: (node: NodeId) => Promise<T>): Promise<T> {
    return askServer(this.#components.directory, cluster, ask);
  }

  async withApi<T>(cluster: string, work: (kube: KubeApi) => Promise<T>): Promise<T> {
    const { directory, nodes } = this.#components;
    const own = directory.clusterOf(nodes.self);
    if (own?.id !== cluster || directory.recordOf(nodes.self).role !== "server") {
      throw new MeshError("UNAVAILABLE", `This node is not a server of cluster ${cluster}`);
    }
    if (own.uid !== this.#connectedUid) this.#connection.interrupt();
    this.#connectedUid = own.uid;
    try {
      return await work(this.#connection);
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      const code = isTransient(error) ? "UNAVAILABLE" : "FAILED_PRECONDITION";
      throw new MeshError(code, `Cluster ${cluster}: ${error.message}`, { cause: error });
    }
  }
}

/** No response, credentials that have just been renewed, throttling, or a server error. */
function isTransient({ status }: KubeError): boolean {
  return status === 0 || status === 401 || status === 429 || status >= 500;
}
