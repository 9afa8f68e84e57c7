import { MeshError, type SessionStatus, sessionStatusSchema } from "@pi-controller/schema";
import type { ClientCredentials } from "../credentials.ts";
import type { ClientFetch } from "../fetch-types.ts";
import { HttpConnection } from "../http.ts";
import type { ClientClock } from "../time.ts";
import { firstPassing } from "./first-passing.ts";
import { safeNodeUrls } from "./node-urls.ts";

interface Components {
  /** Must verify TLS certificates. */
  readonly fetch: ClientFetch;
  readonly clock: ClientClock;
  /** A TCP check, which tells a machine that is off from a busy one long before a probe times out. */
  readonly isListening?: ((url: string, signal: AbortSignal) => Promise<boolean>) | undefined;
  /** Searches the network when no known address works. Its results are unverified. */
  readonly discover?: (() => Promise<readonly string[]>) | undefined;
  /** Receives the current node's status at each refresh. */
  readonly onStatus?: (status: SessionStatus) => void;
}

interface Options {
  readonly credentials: ClientCredentials | undefined;
  /** Base URLs that are never forgotten. */
  readonly givenUrls: readonly string[];
  /** Base URLs that the caller has just learned from the mesh. They save the first refresh. */
  readonly learnedUrls?: readonly string[];
  /** Use only the given URLs. */
  readonly isFixed?: boolean;
  /** See `safeNodeUrls`. */
  readonly isRootPinned?: boolean;
  readonly probeTimeoutMs: number;
}

/** Short, since requests are waiting, and any node will do. */
const HEAD_START_MS = 100;
const REFRESH_EVERY_MS = 60_000;
const REFRESH_RETRY_MS = 5_000;
const DISCOVER_EVERY_MS = 10_000;

/** Knows the URLs of a mesh's nodes, and finds out which of them work. Its methods never reject. */
export class NodeDirectory {
  readonly #components: Components;
  readonly #options: Options;
  #learnedUrls: readonly string[] | undefined;
  #nodeIds: readonly string[] | undefined;
  #nextRefreshMs = Number.NEGATIVE_INFINITY;
  #nextDiscoveryMs = Number.NEGATIVE_INFINITY;
  #refreshing: Promise<void> | undefined;

  constructor(components: Components, options: Options) {
    this.#components = components;
    this.#options = options;
    this.#learnedUrls = options.learnedUrls;
    if (options.learnedUrls !== undefined)
      this.#nextRefreshMs = components.clock.monotonic() + REFRESH_EVERY_MS;
  }

  /** Whether the mesh has named its nodes yet. */
  get hasLearned(): boolean {
    return this.#learnedUrls !== undefined;
  }

  hasAlternativeTo(url: string): boolean {
    return this.#others(url).length > 0 || this.#components.discover !== undefined;
  }

  /** Asks a node for the others, unless that was done recently. */
  async refresh(url: string): Promise<void> {
    const nowMs = this.#components.clock.monotonic();
    if (this.#options.isFixed !== true && nowMs >= this.#nextRefreshMs) {
      this.#nextRefreshMs = nowMs + REFRESH_EVERY_MS;
      this.#refreshing = this.#status(url, this.#options.credentials)
        .then((status) => this.#learn(status))
        .catch((error: unknown) => {
          if (isOutage(error)) this.#nextRefreshMs = nowMs + REFRESH_RETRY_MS;
        });
    }
    await this.#refreshing;
  }

  /** An open port is not enough: the process may be hung or dying, or a proxy may answer in its place. */
  async isUp(url: string, signal: AbortSignal): Promise<boolean> {
    try {
      return (await this.#probe(url, signal))?.state === "member";
    } catch (error) {
      return !isOutage(error);
    }
  }

  /** @returns another node that accepts the login, if there is one */
  async findAlternativeTo(url: string, signal: AbortSignal): Promise<string | undefined> {
    const { clock, discover } = this.#components;
    const firstOf = (urls: readonly string[]) =>
      firstPassing(
        clock,
        urls,
        (each, lost) => this.#isUsable(each, AbortSignal.any([signal, lost])),
        HEAD_START_MS,
      );
    const known = await firstOf(this.#others(url));
    if (known !== undefined || signal.aborted) return known;
    if (discover === undefined || clock.monotonic() < this.#nextDiscoveryMs) return undefined;
    this.#nextDiscoveryMs = clock.monotonic() + DISCOVER_EVERY_MS;
    return firstOf((await discover()).filter((each) => each !== url));
  }

  #others(url: string): string[] {
    const all = new Set([...this.#options.givenUrls, ...(this.#learnedUrls ?? [])]);
    return [...all].filter((each) => each !== url);
  }

  #learn(status: SessionStatus): void {
    const { givenUrls, isRootPinned = false } = this.#options;
    if (status.nodes === undefined) return;
    this.#learnedUrls = safeNodeUrls(givenUrls[0] ?? "", status.nodes, isRootPinned);
    this.#nodeIds = status.nodes.map(({ id }) => id);
    this.#components.onStatus?.(status);
  }

  /** Asks without the token first, because the address may now belong to another mesh whose root this machine also trusts. */
  async #isUsable(url: string, signal: AbortSignal): Promise<boolean> {
    const { credentials, givenUrls } = this.#options;
    const status = await this.#probe(url, signal);
    if (status?.state !== "member") return false;
    if (!givenUrls.includes(url) && this.#nodeIds?.includes(status.node) === false) return false;
    return (
      credentials?.bearer === undefined || (await this.#status(url, credentials, signal)).principal !== null
    );
  }

  async #probe(url: string, signal: AbortSignal): Promise<SessionStatus | undefined> {
    if ((await this.#components.isListening?.(url, signal)) === false) return undefined;
    return this.#status(url, undefined, signal);
  }

  #status(
    url: string,
    credentials: ClientCredentials | undefined,
    signal?: AbortSignal,
  ): Promise<SessionStatus> {
    const options = { baseUrl: new URL(url), credentials, timeoutMs: this.#options.probeTimeoutMs };
    const request = { method: "GET", path: "/api/v2/session" } as const;
    return new HttpConnection(this.#components, options).read(
      request,
      sessionStatusSchema,
      signal && { signal },
    );
  }
}

function isOutage(error: unknown): boolean {
  return error instanceof MeshError && (error.code === "UNAVAILABLE" || error.code === "DEADLINE_EXCEEDED");
}
