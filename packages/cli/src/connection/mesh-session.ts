import { verifyCode } from "@pi-controller/access/cli";
import { allPages, type Mesh, type Terminal } from "@pi-controller/cli-kit";
import type { Client } from "@pi-controller/client";
import { getTimeZone, listNodes } from "@pi-controller/nodes/contract";
import { MeshError, manualUrl, type NodeView, type Rule } from "@pi-controller/schema";
import { ifAllowed } from "../if-answered.ts";
import { MeshNames } from "../names/mesh-names.ts";
import { once } from "../once.ts";
import { addAdvice, isConnectionError } from "./advice.ts";
import { type ConnectOptions, connectTo } from "./connect.ts";
import { type Connection, settingsFile } from "./contexts.ts";
import { forgetLastCheck, liveConnectionOf } from "./known-nodes.ts";

interface SessionOptions extends ConnectOptions {
  /** Where to ask for a code of the second factor, if a change needs one. */
  readonly terminal?: Terminal;
}

/** The mesh as one command sees it. It connects at the first request, so that a usage error needs no connection. */
export class MeshSession implements Mesh {
  readonly names: MeshNames = new MeshNames(this);
  readonly client: () => Promise<Client>;
  /** Makes the next command ask for the nodes and the root, because they may have changed. */
  readonly forgetLastCheck: () => Promise<void>;
  readonly #connection: () => Promise<Connection>;

  /** @param context the value of `--context` */
  constructor(
    env: NodeJS.ProcessEnv,
    context: string | undefined,
    { terminal, ...options }: SessionOptions = {},
  ) {
    const prompt = terminal?.isInteractive === true && {
      onCodeNeeded: async (password: string | undefined): Promise<void> =>
        verifyCode(this, { env, terminal }, password),
    };
    this.#connection = once(() => liveConnectionOf(env, context, options));
    this.forgetLastCheck = async () => forgetLastCheck(await this.#connection(), settingsFile(env));
    this.client = once(async () => connectTo(await this.#connection(), { ...options, ...prompt }));
  }

  readonly call: Mesh["call"] = async (...args) => (await this.client()).call(...args);
  readonly relay: Mesh["relay"] = async (...args) => (await this.client()).relay(...args);
  readonly upload: Mesh["upload"] = async (...args) => (await this.client()).upload(...args);
  readonly download: Mesh["download"] = async (...args) => (await this.client()).download(...args);

  async *stream(...args: Parameters<Client["stream"]>): AsyncGenerator<unknown, void> {
    yield* (await this.client()).stream(...args);
  }

  async nodes(): Promise<readonly NodeView[]> {
    return (await allPages((page) => this.call(listNodes, page))).items;
  }

  async selectNodes(selector: readonly string[]): Promise<readonly string[]> {
    const label = selector.join(",");
    const { items } = await allPages((page) => this.call(listNodes, { ...page, label }));
    // To a procedure, an empty list may mean all nodes.
    if (items.length === 0) throw new MeshError("NOT_FOUND", `No node matches -l ${label}`);
    return items.map(({ id }) => id);
  }

  /** A login may be limited to other routes. */
  readonly timeZone: Mesh["timeZone"] = once(
    async () => (await ifAllowed(this.call(getTimeZone, {})))?.timeZone ?? undefined,
  );

  async userName(): Promise<string | undefined> {
    const { userName } = await this.#connection();
    // Without a login, only the node knows what it calls the Unix user.
    if (userName !== "") return userName;
    return (await (await this.client()).session.status()).principal?.userName;
  }

  async peerUrl(): Promise<string> {
    const { socketPath, urls } = await this.#connection();
    if (socketPath === undefined) return urls[0] ?? "";
    // A failure to build the link must not hide the original error.
    const status = await (await this.client()).session.status().catch(() => undefined);
    return status?.nodes?.find(({ id }) => id === status.node)?.apiUrls[0] ?? "";
  }

  async rights(): Promise<readonly Rule[] | undefined> {
    const { principal } = await (await this.client()).session.status();
    return principal === null ? undefined : principal.rules;
  }

  /**
   * Runs `work`.
   *
   * @throws its error, with advice on what to type next if the mesh is unreachable or refuses the login, and with a link if the
   *   manual explains it
   */
  async withAdvice<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      const advised = await this.#advised(error);
      if (!(advised instanceof MeshError)) throw advised;
      const { manual, ...details } = advised.details;
      if (manual === undefined) throw advised;
      const link = `Help: ${manualUrl(await this.peerUrl(), manual)}`;
      throw new MeshError(advised.code, `${advised.message}\n${link}`, { ...details, cause: advised });
    }
  }

  async #advised(error: unknown): Promise<unknown> {
    const isTimeout = error instanceof MeshError && error.code === "DEADLINE_EXCEEDED";
    if (isTimeout || isConnectionError(error)) await this.forgetLastCheck();
    // A new router drops the packets for an old address, which looks like a slow node.
    if (isTimeout && (await this.#connection()).isUnreachable)
      return addAdvice(error, await this.#connection());
    return isConnectionError(error) ? addAdvice(error, await this.#connection()) : error;
  }
}

/** Implements `CommandEnvironment.withMesh`. */
export function withMesh<T>(
  env: NodeJS.ProcessEnv,
  context: string | undefined,
  use: (mesh: MeshSession) => Promise<T>,
  options?: SessionOptions,
): Promise<T> {
  const mesh = new MeshSession(env, context, options);
  return mesh.withAdvice(async () => {
    await mesh.client();
    return use(mesh);
  });
}
