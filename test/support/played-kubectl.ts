import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { clusterKubeconfig } from "@pi-controller/clusters";
import { serveTunnel } from "../../packages/edges/http/src/http/tunnels.ts";
import { runKubectl } from "./kubernetes-tools.ts";
import type { Cleanup } from "./peer-process.ts";
import { HOME } from "./played-cluster.ts";
import type { PlayedMesh } from "./played-mesh.ts";

/**
 * Serves the tunnels of one server's peer, and downloads the kubeconfig of `home` there.
 *
 * @returns a function that runs the real kubectl with that file
 */
export async function playedKubectl(
  cleanup: Cleanup,
  mesh: PlayedMesh,
  name: string,
): Promise<(...args: readonly string[]) => Promise<string>> {
  const { address, clusters, node } = mesh.machine(name);
  const server = createServer().on("connect", (request, socket, head) => {
    socket.on("error", () => socket.destroy());
    serveTunnel(clusters.openTunnel, request, head).catch(() => socket.destroy());
  });
  await once(server.listen(0, address), "listening");
  cleanup.add(() => void server.close());
  mesh.apiUrls.set(node, [`http://${address}:${(server.address() as AddressInfo).port}`]);
  const directory = cleanup.temporaryDirectory();
  const file = join(directory, "kubeconfig");
  writeFileSync(file, await mesh.call(clusterKubeconfig, { ...HOME, via: address, failover: true }), {
    mode: 0o600,
  });
  return (...args) => runKubectl(file, `--cache-dir=${directory}`, ...args);
}
