import { type ClusterAccess, type KubeApi, KubeConnection, KubeError } from "@pi-controller/kube";
import type { Service } from "@pi-controller/runtime";
import { type ErrorCode, MeshError, type NodeId } from "@pi-controller/schema";
import { askServer } from "../ask-server.ts";
import type { ClusterDirectory } from "../cluster-directory.ts";
import type { ClustersComponents } from "../ports.ts";

interface ServerAccessComponents extends Pick<ClustersComponents, "host" | "nodes"> {
  readonly directory: ClusterDirectory;
}

/** Gives other features the API of any cluster through its servers. It connects on first use. */
export class ServerAccess implements ClusterAccess, Service {
  readonly name = "Kubernetes API access";
  readonly #components: ServerAccessComponents;
  #connected: { readonly clusterUid: string; readonly kube: KubeConnection } | undefined;

  constructor(components: ServerAccessComponents) {
    this.#components = components;
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.#connected?.kube.close();
  }

  names(): readonly string[] {
    return this.#components.directory.all().map(({ id }) => id);
  }

  askServer<T>(cluster: string, ask: (node: NodeId) => Promise<T>): Promise<T> {
    return askServer(this.#components.directory, cluster, ask);
  }

  async withApi<T>(cluster: string, work: (kube: KubeApi) => Promise<T>): Promise<T> {
    const { directory, host, nodes } = this.#components;
    const own = directory.clusterOf(nodes.self);
    if (own?.id !== cluster || directory.recordOf(nodes.self).role !== "server") {
      throw new MeshError("UNAVAILABLE", `This node is not a server of cluster ${cluster}`);
    }
    if (this.#connected?.clusterUid !== own.uid) {
      this.#connected?.kube.close();
      this.#connected = { clusterUid: own.uid, kube: new KubeConnection(() => host.kubeconfig()) };
    }
    try {
      return await work(this.#connected.kube);
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      throw new MeshError(codeOf(error), `Cluster ${cluster}: ${error.message}`, { cause: error });
    }
  }
}

function codeOf({ status }: KubeError): ErrorCode {
  // No response, credentials that have just been renewed, throttling, or a server error.
  if (status === 0 || status === 401 || status === 429 || status >= 500) return "UNAVAILABLE";
  return status === 422 ? "INVALID_ARGUMENT" : "FAILED_PRECONDITION";
}
