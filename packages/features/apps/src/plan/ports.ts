import { type PublishedPort, publishedPortSchema } from "../contract/index.ts";
import { type ComposeService, replicasOf } from "./compose-config.ts";
import { type ComposeApp, type Finding, type NodeFacts, refusal, remark, type UsedPort } from "./facts.ts";

/** A port to publish. Docker picks one from `first` to `last`, or any if `first` is 0. */
interface WantedPort extends Omit<PublishedPort, "published"> {
  readonly first: number;
  readonly last: number;
}

const isPort = (port: number): boolean => Number.isInteger(port) && port >= 1 && port <= 65_535;

/** An invalid port is undefined. Compose checks only the short syntax. */
function wantedPortsOf(service: ComposeService): (WantedPort | undefined)[] {
  if (service.network_mode === "host") return [];
  return service.ports.map(({ host_ip: address, published, target, protocol: typed }) => {
    const [first = 0, last = first] = published.split("-").map(Number);
    const protocol = publishedPortSchema.shape.protocol.safeParse(typed).data;
    const isValid = isPort(target) && (last === 0 || (isPort(first) && isPort(last))) && first <= last;
    return isValid && protocol !== undefined ? { address, target, protocol, first, last } : undefined;
  });
}

/** The ports that a service publishes on its node. */
export function publishedPortsOf(service: ComposeService): PublishedPort[] {
  return wantedPortsOf(service)
    .filter((port) => port !== undefined)
    .map(({ first, last, ...port }) => ({ ...port, published: first > 0 && first === last ? first : null }));
}

/** Refuses ports that are invalid, taken on the node, or wanted twice. */
export function* checkPorts(app: ComposeApp, node: NodeFacts): Generator<Finding> {
  const others = node.ports.filter((port) => port.app !== app.name);
  const used = Map.groupBy(others, ({ port, protocol }) => `${port}/${protocol}`);
  const claimed = new Map<string, { address: string; service: string }[]>();
  for (const service of app.config.services) {
    const { name } = service;
    if (service.network_mode === "host")
      yield remark(`${name} uses the node's network, so the ports that it listens on cannot be checked.`);
    for (const wanted of replicasOf(service) > 0 ? wantedPortsOf(service) : []) {
      if (wanted === undefined) {
        yield refusal("port", `${name} has an invalid port. Use 1 to 65535, with tcp, udp or sctp.`);
        continue;
      }
      const { address, first, last, protocol } = wanted;
      if (!isAddressOf(node, address))
        yield refusal(
          "port",
          `${name} publishes a port on ${address}, which is not an address of ${node.name}.`,
        );
      if (first === 0) continue;
      const holderOf = (key: string): string | undefined => {
        const listener = used.get(key)?.find((port) => overlaps(address, listenerAddress(port)));
        if (listener !== undefined) return describeHolder(listener, node);
        const sibling = claimed.get(key)?.find((port) => overlaps(address, port.address));
        return sibling && `${sibling.service} publishes too. Change one of them.`;
      };
      let needed = replicasOf(service);
      let holder: string | undefined;
      for (let port = first; port <= last && needed > 0; port++) {
        const key = `${port}/${protocol}`;
        const found = holderOf(key);
        holder ??= found;
        if (found !== undefined) continue;
        claimed.set(key, [...(claimed.get(key) ?? []), { address, service: name }]);
        needed--;
      }
      if (needed === 0) continue;
      const ports = first === last ? `port ${first}/${protocol}` : `a port in ${first}-${last}/${protocol}`;
      const reason = holder ?? `its ${replicasOf(service)} replicas cannot share. Publish a range of ports.`;
      yield refusal("port", `${name} needs ${ports}, which ${reason}`);
    }
  }
}

function describeHolder({ app, holder, port, address }: UsedPort, node: NodeFacts): string {
  const who = app === null ? (holder ?? "another program") : `the app ${app}`;
  // A DNS server is of no use on another port.
  const advice =
    port === 53 && address.startsWith("127.0.0.5")
      ? "Set DNSStubListener=no in /etc/systemd/resolved.conf, or publish the port on one of the node's addresses."
      : "Publish another port, or choose another node.";
  return `${who} uses on ${node.name}. ${advice}`;
}

/** A program that listens on `::` usually has the IPv4 port too. */
const listenerAddress = ({ address }: UsedPort): string => (address === "::" ? "" : address);

function overlaps(one: string, other: string): boolean {
  const covers = (wide: string, narrow: string): boolean =>
    wide === "" || wide === (narrow.includes(":") ? "::" : "0.0.0.0");
  return one === other || covers(one, other) || covers(other, one);
}

function isAddressOf(node: NodeFacts, address: string): boolean {
  return ["", "0.0.0.0", "::", "::1", ...node.addresses].includes(address) || address.startsWith("127.");
}
