import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { FetchJson, JsonAnswer, JsonRequest } from "./peer-process.ts";

/** The network device of each host. */
const DEVICE = "eth0";
/** An address of the network that no host has. */
const ROUTER = "10.99.0.254";
/** A locally administered Ethernet address that no device has (IEEE 802). */
const NOBODY = "02:00:00:00:00:01";

type Family = "IPv4" | "IPv6" | "both";

function ip(...args: string[]): void {
  execFileSync("ip", args, { stdio: "pipe" });
}

/**
 * Hosts on one Ethernet, each a network namespace: a bridge in a namespace of its own, so that nothing of
 * this machine's network is touched.
 */
export class Ethernet {
  readonly #prefix = `pc${process.pid}`;
  readonly #hosts: Host[] = [];
  readonly #multicast: boolean;

  /** @param options.multicast whether the switch carries multicast */
  constructor(options: { readonly multicast: boolean } = { multicast: true }) {
    this.#multicast = options.multicast;
    const bridge = this.#bridgeNamespace;
    ip("netns", "add", bridge);
    ip("-n", bridge, "link", "set", "lo", "up");
    ip("-n", bridge, "link", "add", "br0", "type", "bridge", "mcast_snooping", "0");
    ip("-n", bridge, "link", "set", "br0", "up");
  }

  get #bridgeNamespace(): string {
    return `${this.#prefix}-sw`;
  }

  /**
   * Adds a host with the address 10.99.0.(n), fd99::(n), or both. It has no default route, as on a LAN without internet.
   *
   * @param family unless it includes IPv6, the host's only IPv6 address is link-local
   */
  addHost(name: string, family: Family = "IPv4"): Host {
    const namespace = `${this.#prefix}-${name}`;
    ip("netns", "add", namespace);
    return this.#connect(namespace, family);
  }

  /** Makes this process a host, so that it reaches the others directly. It must run in a network namespace of its own. */
  addThisProcess(): Host {
    const namespace = `${this.#prefix}-self`;
    ip("netns", "attach", namespace, String(process.pid));
    return this.#connect(namespace, "IPv4");
  }

  #connect(namespace: string, family: Family): Host {
    const index = this.#hosts.length + 1;
    const port = `port${index}`;
    const bridge = this.#bridgeNamespace;
    ip("-n", bridge, "link", "add", port, "type", "veth", "peer", "name", DEVICE, "netns", namespace);
    ip("-n", bridge, "link", "set", port, "master", "br0");
    if (!this.#multicast) {
      ip("-n", bridge, "link", "set", port, "type", "bridge_slave", "mcast_flood", "off");
    }
    ip("-n", bridge, "link", "set", port, "up");
    const [ipv4, ipv6] = [`10.99.0.${index}`, `fd99::${index.toString(16)}`];
    const address = family === "IPv6" ? ipv6 : ipv4;
    ip("-n", namespace, "link", "set", "lo", "up");
    if (family !== "IPv6") ip("-n", namespace, "addr", "add", `${ipv4}/24`, "dev", DEVICE);
    if (family !== "IPv4") ip("-n", namespace, "addr", "add", `${ipv6}/64`, "dev", DEVICE, "nodad");
    // Make its own address valid at once too: browsers abort a page load when an address appears.
    const setting = `/proc/sys/net/ipv6/conf/${DEVICE}/accept_dad`;
    ip("netns", "exec", namespace, "sh", "-c", `echo 0 > ${setting}`);
    ip("-n", namespace, "link", "set", DEVICE, "up");
    const host = new Host(namespace, address, (up) =>
      ip("-n", bridge, "link", "set", port, up ? "up" : "down"),
    );
    this.#hosts.push(host);
    return host;
  }

  /** Also connects every host to a second switch, which stands for Wi-Fi. @returns their addresses there, 10.98.0.(n) */
  addSecondNetwork(): string[] {
    const bridge = this.#bridgeNamespace;
    ip("-n", bridge, "link", "add", "br1", "up", "type", "bridge", "mcast_snooping", "0");
    return this.#hosts.map(({ namespace }, index) => {
      const [port, address] = [`second${index + 1}`, `10.98.0.${index + 1}`];
      ip("-n", bridge, "link", "add", port, "type", "veth", "peer", "name", "wlan0", "netns", namespace);
      ip("-n", bridge, "link", "set", port, "master", "br1", "up");
      ip("-n", namespace, "addr", "add", `${address}/24`, "dev", "wlan0");
      ip("-n", namespace, "link", "set", "wlan0", "up");
      return address;
    });
  }

  remove(): void {
    for (const host of this.#hosts) host.remove();
    ip("netns", "delete", this.#bridgeNamespace);
  }
}

/** Creates a host with nothing but loopback, for programs that would otherwise contact the outside. The caller removes it. */
export function isolatedHost(name: string): Host {
  const namespace = `pc${process.pid}-${name}`;
  ip("netns", "add", namespace);
  const setLink = (up: boolean) => ip("-n", namespace, "link", "set", "lo", up ? "up" : "down");
  setLink(true);
  return new Host(namespace, "127.0.0.1", setLink);
}

/** A machine on the Ethernet. */
export class Host {
  address: string;
  /** Name of the network namespace. */
  readonly namespace: string;
  readonly #setLink: (up: boolean) => void;
  #agent: Agent | undefined;

  constructor(namespace: string, address: string, setLink: (up: boolean) => void) {
    this.namespace = namespace;
    this.address = address;
    this.#setLink = setLink;
  }

  /** A command prefix that runs the command on this host. */
  get wrapper(): readonly string[] {
    return ["ip", "netns", "exec", this.namespace];
  }

  /** Asks an API that listens on this host's loopback. */
  readonly fetchJson: FetchJson = (url, init) => {
    this.#agent ??= new Agent(this.wrapper);
    return this.#agent.request(url, init);
  };

  /** For programs that require one; no router exists at that address. */
  addDefaultRoute(): void {
    this.#ip("route", "add", "default", "via", ROUTER, "dev", DEVICE);
  }

  /** Adds a second interface, which has the default route and leads to no other host. @param address in a /24 network */
  addUplink(address: string): void {
    this.#ip("link", "add", "wlan0", "up", "type", "veth", "peer", "name", "uplink0");
    this.#ip("link", "set", "uplink0", "up");
    this.#ip("addr", "add", `${address}/24`, "dev", "wlan0");
    this.#ip("route", "add", "default", "via", address.replace(/\d+$/, "254"), "dev", "wlan0");
  }

  /**
   * Gives this host's place on the network, with its address, to a virtual machine.
   *
   * @returns the tap device that the machine's network card is to be connected to
   */
  giveToVirtualMachine(): string {
    const [bridge, tap] = ["br0", "tap0"];
    this.#ip("link", "add", bridge, "type", "bridge", "mcast_snooping", "0");
    this.#ip("tuntap", "add", "dev", tap, "mode", "tap");
    this.#ip("addr", "flush", "dev", DEVICE);
    for (const device of [DEVICE, tap]) this.#ip("link", "set", device, "master", bridge);
    for (const device of [tap, bridge]) this.#ip("link", "set", device, "up");
    return tap;
  }

  /** Replaces its IPv4 address and default route, as a new router would. @param address in a /24 network */
  changeAddress(address: string): void {
    this.#ip("-4", "addr", "flush", "dev", DEVICE);
    this.#ip("addr", "add", `${address}/24`, "dev", DEVICE);
    this.#ip("route", "replace", "default", "via", address.replace(/\d+$/, "254"), "dev", DEVICE);
    this.address = address;
  }

  /** Replaces the address of a host that has only IPv6. @param address in a /64 network */
  changeIpv6Address(address: string): void {
    this.#ip("-6", "addr", "flush", "dev", DEVICE, "scope", "global");
    this.#ip("addr", "add", `${address}/64`, "dev", DEVICE, "nodad");
    this.address = address;
  }

  /** Changes its MAC address to another vendor's, such as `dc:a6:32:01:02:03`. */
  changeCard(macAddress: string): void {
    this.#ip("link", "set", DEVICE, "address", macAddress);
  }

  /** Pulls the network cable. */
  cut(): void {
    this.#setLink(false);
  }

  plug(): void {
    this.#setLink(true);
  }

  /** Silently drops what this host sends to another one from now on. The reverse direction is unaffected. */
  loseTo({ address }: Host): void {
    // nftables is not available everywhere; an unused MAC address has the same effect.
    this.#ip("neigh", "replace", address, "lladdr", NOBODY, "nud", "permanent", "dev", DEVICE);
  }

  reach({ address }: Host): void {
    this.#ip("neigh", "delete", address, "dev", DEVICE);
  }

  remove(): void {
    this.#agent?.stop();
    ip("netns", "delete", this.namespace);
  }

  #ip(...args: string[]): void {
    ip("-n", this.namespace, ...args);
  }
}

/** Runs inside a namespace and makes the requests it reads from standard input. */
const AGENT_PROGRAM = `
  const lines = require("node:readline").createInterface({ input: process.stdin });
  lines.on("line", async (line) => {
    const { id, url, init } = JSON.parse(line);
    let answer;
    try {
      const response = await fetch(url, { ...init, signal: AbortSignal.timeout(init?.timeoutMs ?? 60000) });
      const text = await response.text();
      answer = { status: response.status, headers: Object.fromEntries(response.headers), text };
    } catch (error) {
      answer = { error: String(error.cause ?? error) };
    }
    console.log(JSON.stringify({ id, ...answer }));
  });
`;

interface AgentAnswer {
  readonly id: number;
  readonly status: number;
  readonly headers: Record<string, string>;
  readonly text: string;
  readonly error?: string;
}

class Agent {
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, (answer: AgentAnswer) => void>();
  #nextId = 1;

  constructor(wrapper: readonly string[]) {
    const [program, ...args] = [...wrapper, process.execPath, "-e", AGENT_PROGRAM];
    this.#child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
    // Requests in flight when the host is removed get no answer, so a closed pipe is expected.
    this.#child.stdin?.on("error", () => {});
    if (this.#child.stdout === null) throw new Error("The agent has no output");
    createInterface({ input: this.#child.stdout }).on("line", (line) => {
      const answer = JSON.parse(line) as AgentAnswer;
      this.#waiting.get(answer.id)?.(answer);
      this.#waiting.delete(answer.id);
    });
  }

  async request(url: string, init?: JsonRequest): Promise<JsonAnswer> {
    const id = this.#nextId++;
    const answered = new Promise<AgentAnswer>((resolve) => this.#waiting.set(id, resolve));
    this.#child.stdin?.write(`${JSON.stringify({ id, url, init })}\n`);
    const { status, headers, text, error } = await answered;
    if (error !== undefined) throw new Error(error);
    if (headers["content-type"] === "application/x-ndjson")
      return {
        status,
        headers,
        body: text
          .trimEnd()
          .split("\n")
          .map((line): unknown => JSON.parse(line)),
      };
    if (headers["content-type"]?.startsWith("text/plain")) return { status, headers, body: text };
    return { status, headers, body: text === "" ? undefined : (JSON.parse(text) as unknown) };
  }

  stop(): void {
    this.#child.kill("SIGKILL");
  }
}
