import { lastingInterfaces } from "@pi-controller/runtime";
import type { NodeFacts, UsedPort } from "../plan/index.ts";
import type { NodeInspection } from "../root/index.ts";
import type { ProxyPorts } from "../root/inputs.ts";
import type { NodeComponents } from "./components.ts";

const SIMULATED =
  "This node does not allow apps, because its board is simulated. To simulate only the pins, replace the setting board with gpio-driver: simulated";

/** Why the node cannot run apps. A simulated board has a machine of its own, which `allow-apps` does not reach. */
export function problemOf(
  { isSimulated }: Pick<NodeComponents, "isSimulated">,
  { isAllowed, problem }: NodeInspection,
): string | null {
  return isSimulated && !isAllowed ? SIMULATED : problem;
}

/** Turns the helper's inspection into what a plan for an app needs. @param proxy the ports that the proxy would give up */
export function factsOf(
  { apiUrl, nodes, ports }: Pick<NodeComponents, "apiUrl" | "nodes" | "ports">,
  app: string,
  inspection: NodeInspection,
  proxy: ProxyPorts | null,
): NodeFacts {
  const { containers, existingPaths, freeDiskBytes, memory, networks, platform, routes, volumes } =
    inspection;
  const cluster = ports.clusters.reserved();
  const forwarded = cluster.tcpPorts.map(
    (port): UsedPort => ({ address: "", port, protocol: "tcp", app: null, holder: "the cluster" }),
  );
  const pagePort = Number(new URL(apiUrl()).port);
  // The socket's program is only "node".
  const used = usedPortsOf(inspection, proxy).map((each) =>
    each.port === pagePort && each.holder === "node" ? { ...each, holder: "Pi-Controller's own page" } : each,
  );
  return {
    id: nodes.self,
    name: nodes.nameOf(nodes.self),
    platform,
    totalMemoryBytes: memory.totalBytes,
    availableMemoryBytes: memory.availableBytes,
    canLimitMemory: memory.canLimit,
    freeDiskBytes,
    addresses: Object.values(lastingInterfaces()).flatMap((all = []) => all.map(({ address }) => address)),
    routes: [...routes, ...cluster.networks],
    ports: [...used, ...forwarded],
    paths: existingPaths,
    containers,
    networks,
    volumes: volumes.map(({ name }) => name),
    foreignVolumes: volumes
      .filter((volume) => (volume.app ?? volume.project ?? app) !== app)
      .map(({ name }) => name),
  };
}

function usedPortsOf({ containers, listening }: NodeInspection, proxy: ProxyPorts | null): UsedPort[] {
  // A stopped app keeps its ports.
  const published = containers
    .filter(({ app, state }) => app !== null || state === "running")
    .flatMap(({ app, name, ports }) =>
      ports.flatMap(({ address, protocol, published: port }) =>
        port === null ? [] : [{ address, port, protocol, app, holder: `the container ${name}` }],
      ),
    );
  const others = listening.filter(({ port, program, protocol }) => {
    if (program === "caddy" && (port === proxy?.https || port === proxy?.http)) return false;
    const isDocker = program === "docker-proxy" || program === "dockerd";
    return !(isDocker && published.some((each) => each.port === port && each.protocol === protocol));
  });
  return [
    ...published,
    ...others.map(({ program, ...port }) => ({ ...port, app: null, ...(program && { holder: program }) })),
  ];
}
