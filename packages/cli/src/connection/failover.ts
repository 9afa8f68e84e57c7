import { once } from "node:events";
import { connect, type Socket } from "node:net";

/** How often the node is probed while a request waits, since a node that loses power closes no connection. */
const PROBE_EVERY_MS = 1_500;
/** Long enough for one lost packet to be sent again. */
const PROBE_TIMEOUT_MS = 2_000;

type Probe = (node: string) => Promise<boolean>;

/** Tracks which node a command talks to, and moves to another when that one stops accepting connections. */
export class Failover {
  readonly #nodes: readonly string[];
  readonly #first: string;
  readonly #isUp: Probe;
  #current: string;
  #checking: Promise<void> | undefined;
  readonly #onReplaced = new Set<() => void>();

  /** @param nodes base URLs. @param first the one to start with */
  constructor(nodes: readonly string[], first: string, isUp: Probe = acceptsConnections) {
    this.#nodes = nodes;
    this.#first = first;
    this.#current = first;
    this.#isUp = isUp;
  }

  /**
   * Calls back once when the current node is replaced. Its connections hang if its link is down, so the listener must close them.
   *
   * @returns a function that unsubscribes
   */
  onReplaced(listener: () => void): () => void {
    this.#onReplaced.add(listener);
    return () => void this.#onReplaced.delete(listener);
  }

  /** Translates a URL of the first node to the current node. */
  locate(url: URL): URL {
    if (this.#current === this.#first) return url;
    const prefixOf = (node: string) => new URL(node).pathname.replace(/\/$/, "");
    const path = prefixOf(this.#current) + url.pathname.slice(prefixOf(this.#first).length);
    const located = new URL(path + url.search, this.#current);
    if (url.protocol.startsWith("ws")) located.protocol = located.protocol.replace("http", "ws");
    return located;
  }

  /**
   * Runs a request that is safe to repeat, and runs it again whenever its node is replaced.
   *
   * @param request must give up when its signal aborts, which means that the node was replaced
   * @throws the request's error if its node is up, no other node is, or `cancelled` has aborted
   */
  async repeat<T>(request: (replaced: AbortSignal) => Promise<T>, cancelled: AbortSignal): Promise<T> {
    for (;;) {
      const node = this.#current;
      try {
        return await this.monitor(request, cancelled);
      } catch (error) {
        if (cancelled.aborted || this.#current === node) throw error;
      }
    }
  }

  /** Like `repeat`, but only once: the caller's next attempt goes to the replacement. */
  async monitor<T>(request: (replaced: AbortSignal) => Promise<T>, cancelled?: AbortSignal): Promise<T> {
    const node = this.#current;
    const replaced = new AbortController();
    let isPending = true;
    const probe = async () => {
      await this.#check();
      if (isPending && this.#current !== node) replaced.abort();
    };
    const probing = setInterval(() => void probe(), PROBE_EVERY_MS);
    try {
      return await request(replaced.signal);
    } catch (error) {
      if (!cancelled?.aborted && this.#current === node) await this.#check();
      throw error;
    } finally {
      isPending = false;
      clearInterval(probing);
    }
  }

  #check(): Promise<void> {
    this.#checking ??= this.#replaceIfDown().finally(() => {
      this.#checking = undefined;
    });
    return this.#checking;
  }

  async #replaceIfDown(): Promise<void> {
    const others = this.#nodes.filter((node) => node !== this.#current);
    if (others.length === 0 || (await this.#isUp(this.#current))) return;
    const probes = others.map(async (node) => {
      if (await this.#isUp(node)) return node;
      throw new Error(`${node} is unreachable`);
    });
    const next = await Promise.any(probes).catch(() => undefined);
    if (next === undefined) return;
    this.#current = next;
    const listeners = [...this.#onReplaced];
    this.#onReplaced.clear();
    for (const listener of listeners) listener();
  }
}

/** Opens a TCP connection to the host and port of a URL. */
function dial(url: string): Socket {
  const { hostname, port, protocol } = new URL(url);
  const host = hostname.replace(/^\[|\]$/g, "");
  return connect({ host, port: Number(port) || (protocol === "https:" ? 443 : 80) }).on("error", () => {});
}

function acceptsConnections(node: string): Promise<boolean> {
  const socket = dial(node);
  return once(socket, "connect", { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) })
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

/** Delay before the next node is tried. A running node on a LAN accepts within a few ms. */
const NEXT_AFTER_MS = 300;
const GIVE_UP_AFTER_MS = 5_000;

/**
 * Picks the first node that accepts a connection, so that one that is off does not delay the command.
 *
 * @returns undefined if there are several and none answers
 */
export async function reachableUrl(urls: readonly string[]): Promise<string | undefined> {
  if (urls.length < 2) return urls[0];
  const { promise, resolve } = Promise.withResolvers<string | undefined>();
  const attempts = urls.map((url, index) => {
    const start = () => dial(url).once("connect", () => resolve(url));
    if (index === 0) return { socket: start() };
    const attempt: { socket?: Socket; timer?: NodeJS.Timeout } = {};
    attempt.timer = setTimeout(() => {
      attempt.socket = start();
    }, index * NEXT_AFTER_MS);
    return attempt;
  });
  const end = setTimeout(() => resolve(undefined), GIVE_UP_AFTER_MS);
  try {
    return await promise;
  } finally {
    clearTimeout(end);
    for (const attempt of attempts) {
      if ("timer" in attempt) clearTimeout(attempt.timer);
      attempt.socket?.destroy();
    }
  }
}
