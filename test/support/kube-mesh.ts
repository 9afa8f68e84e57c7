import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { ClusterChange } from "@pi-controller/clusters";
import { simulatedPlace } from "@pi-controller/hosts/simulated";
import type { OperationView } from "@pi-controller/operations";
import { startK3sMirror } from "../k3s/mirror.ts";
import { prepareForStandIn } from "../k3s/simulated-machine.ts";
import { CLIENT_VARIABLES, kubernetesPath, REAL_CONTROL_PLANE } from "./kubernetes-tools.ts";
import { type MeshOptions, startMesh } from "./meshes.ts";
import { endOf } from "./operation-end.ts";
import type { Cleanup, PeerProcess } from "./peer-process.ts";

const VERSION = "v1.37.2+k3s1";
const CLUSTER = "home";

/** Peer processes whose nodes form a Kubernetes cluster. */
export interface KubeMesh {
  readonly peers: readonly PeerProcess[];
  /** Flags for restarting one of its peers. */
  readonly flags: readonly string[];
  /** An admin kubeconfig that points at the first peer's API. */
  kubeconfig(): string;
  /** Runs kubectl as an admin of the cluster. @param via whose API is asked; the first one's when left out @throws with `stderr` */
  kubectl(args: readonly string[], via?: PeerProcess): Promise<string>;
  /** Runs a shell script in a directory. */
  shell(script: string, cwd: string): Promise<string>;
  /** @returns what kubectl printed */
  apply(objects: readonly object[], via?: PeerProcess): Promise<string>;
}

/**
 * @param options.servers how many of them serve Kubernetes' API; all when left out
 * @param options.env environment variables of the peers
 */
export async function startKubeMesh(
  cleanup: Cleanup,
  count: number,
  {
    servers = count,
    env = [],
  }: {
    readonly servers?: number;
    readonly env?: MeshOptions["env"];
  } = {},
): Promise<KubeMesh> {
  const mirror = await startK3sMirror(cleanup.temporaryDirectory(), [VERSION]);
  cleanup.add(() => mirror.stop());
  const flags = [...mirror.flags, "--log-level", "debug"];
  const peers = await startMesh(cleanup, count, { flags, env });
  const [first] = peers;
  if (first === undefined) throw new Error("A mesh has at least one peer");
  for (const { dataDirectory } of peers) prepareForStandIn(dataDirectory, REAL_CONTROL_PLANE);
  const found = (await first.nodes()).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const nodes = found.map(({ id }, index) => ({ node: id, role: index < servers ? "server" : "agent" }));
  const created = await first.send("POST", "/api/v2/clusters", { id: CLUSTER, nodes });
  const { operation } = created.body as ClusterChange;
  const read = async () => (await first.request(`/api/v2/operations/${operation.id}`)).body as OperationView;
  const { problem, state } = await endOf(read, 300_000);
  if (state !== "done") throw new Error(`The cluster was not made: ${JSON.stringify(problem)}`);

  const directory = cleanup.temporaryDirectory();
  const kubeconfigOf = ({ dataDirectory }: PeerProcess) =>
    join(simulatedPlace(dataDirectory).root, "etc/rancher/k3s/k3s.yaml");
  const run = async (program: string, args: readonly string[], via = first, cwd = directory) => {
    const KUBECONFIG = kubeconfigOf(via);
    const PATH = kubernetesPath;
    const { stdout } = await promisify(execFile)(program, args, {
      env: { ...process.env, ...CLIENT_VARIABLES, PATH, KUBECONFIG },
      cwd,
    });
    return stdout.trim();
  };
  const kubectl = (args: readonly string[], via?: PeerProcess) => run("kubectl", args, via);
  return {
    peers,
    flags,
    kubeconfig: () => readFileSync(kubeconfigOf(first), "utf8"),
    kubectl,
    shell: (script, cwd) => run("bash", ["-ec", script], first, cwd),
    apply(objects, via) {
      const file = join(directory, "manifests.json");
      writeFileSync(file, objects.map((object) => JSON.stringify(object)).join("\n"));
      return kubectl(["apply", "-f", file], via);
    },
  };
}
