import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import type { Machine } from "../machine.ts";
import { writePrivate } from "../pki/cluster-files.ts";
import { listen, splice } from "../tcp.ts";

const PORT = 6444;
const CONNECT_WITHIN_MS = 2000;

interface Saved {
  readonly ServerURL: string;
  readonly ServerAddresses: readonly string[];
}

/** An agent's local address for the cluster: it forwards each connection to a server that answers. */
export class LoadBalancer {
  readonly #file: string;
  readonly #configured: string;
  /** Each as `host:port`, with the one that answered last first. */
  #servers: readonly string[];

  /**
   * @param directory `agent` in K3s' data directory, where the list of servers is kept for the next start
   * @param url the configured server
   */
  constructor(directory: string, url: string) {
    this.#file = `${directory}/etc/k3s-agent-load-balancer.json`;
    this.#configured = new URL(url).host;
    const saved = existsSync(this.#file)
      ? (JSON.parse(readFileSync(this.#file, "utf8")) as Saved)
      : undefined;
    // The list counts only for the same configured server (`updateConfig` in K3s' pkg/agent/loadbalancer/config.go).
    const known = saved?.ServerURL === `https://${this.#configured}` ? saved.ServerAddresses : [];
    this.#servers = [...new Set([this.#configured, ...known])];
  }

  /** @returns its URL */
  async start(machine: Machine): Promise<string> {
    // Servers' certificates name 127.0.0.1, which simulated machines share.
    const port = await listen(
      "127.0.0.1",
      machine.isPlayed ? 0 : PORT,
      (socket) => void this.#forward(socket),
    );
    return `https://127.0.0.1:${port}`;
  }

  /** @param servers each as `host:port` */
  setServers(servers: readonly string[]): void {
    const wanted = new Set([this.#configured, ...servers]);
    this.#servers = [...new Set([...this.#servers.filter((server) => wanted.has(server)), ...wanted])];
    writePrivate(
      this.#file,
      JSON.stringify({ ServerURL: `https://${this.#configured}`, ServerAddresses: servers }),
    );
  }

  async #forward(socket: Socket): Promise<void> {
    for (const server of this.#servers) {
      const { hostname, port } = new URL(`https://${server}`);
      const upstream = connect({ host: hostname, port: Number(port || 443), noDelay: true });
      try {
        await once(upstream, "connect", { signal: AbortSignal.timeout(CONNECT_WITHIN_MS) });
      } catch {
        upstream.destroy();
        continue;
      }
      this.#servers = [...new Set([server, ...this.#servers])];
      return splice(socket, upstream);
    }
    socket.destroy();
  }
}
