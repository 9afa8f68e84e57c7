// Reads from a repository with the OCI distribution protocol.
import { once } from "node:events";
import * as http from "node:http";
import * as https from "node:https";
import { getCACertificates } from "node:tls";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import type { RegistryEndpoint } from "./docker-settings.ts";

/** The protocol's limit for a manifest. */
const MAX_BODY_BYTES = 4 * 1_024 * 1_024;
const MAX_REDIRECTS = 5;
/** A registry answers with one platform's manifest, and so with another digest, unless the client accepts an index. */
const ACCEPT = [
  "application/vnd.oci.image.index.v1+json",
  "application/vnd.docker.distribution.manifest.list.v2+json",
  "application/vnd.oci.image.manifest.v1+json",
  "application/vnd.docker.distribution.manifest.v2+json",
].join(", ");

const grantSchema = z.object({ token: z.string().optional(), access_token: z.string().optional() });

type Method = "GET" | "HEAD";

export interface Reply {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: Buffer;
}

export class RepositoryClient {
  readonly #endpoint: RegistryEndpoint;
  readonly #repository: string;
  #agents: { readonly http: http.Agent; readonly https: https.Agent } | undefined;
  #authorization: string | undefined;

  constructor(endpoint: RegistryEndpoint, repository: string) {
    this.#endpoint = endpoint;
    this.#repository = repository;
  }

  /**
   * Logs in if the registry asks for it.
   *
   * @param path such as `manifests/latest`
   * @throws MeshError NOT_FOUND or PERMISSION_DENIED if the registry says so; any other error if it gives no usable answer
   */
  async read(method: Method, path: string, signal: AbortSignal): Promise<Reply> {
    const url = new URL(`${this.#endpoint.url}/v2/${this.#repository}/${path}`);
    const reply = await this.#follow(method, url, this.#authorization, signal);
    if (reply.status !== 401) return requireSuccess(reply);
    this.#authorization = await this.#authorize(reply.headers["www-authenticate"] ?? "", signal);
    return requireSuccess(await this.#follow(method, url, this.#authorization, signal));
  }

  close(): void {
    this.#agents?.http.destroy();
    this.#agents?.https.destroy();
  }

  async #authorize(challenge: string, signal: AbortSignal): Promise<string | undefined> {
    const { login } = this.#endpoint;
    const basic = login === undefined ? undefined : `Basic ${Buffer.from(login).toString("base64")}`;
    if (!/^bearer /i.test(challenge)) return basic;
    const field = (name: string) => new RegExp(`\\b${name}="([^"]*)"`, "i").exec(challenge)?.[1];
    const url = new URL(field("realm") ?? "");
    const service = field("service");
    if (service !== undefined) url.searchParams.set("service", service);
    url.searchParams.set("scope", `repository:${this.#repository}:pull`);
    const { body } = requireSuccess(await this.#follow("GET", url, basic, signal));
    const grant = grantSchema.parse(JSON.parse(body.toString()));
    return `Bearer ${grant.token ?? grant.access_token ?? ""}`;
  }

  async #follow(
    method: Method,
    first: URL,
    authorization: string | undefined,
    signal: AbortSignal,
  ): Promise<Reply> {
    let url = first;
    for (let redirects = 0; ; redirects++) {
      // Blobs are often on somebody else's servers.
      const credentials = authorization !== undefined && url.origin === first.origin && { authorization };
      const reply = await this.#send(url, { method, signal, headers: { accept: ACCEPT, ...credentials } });
      const { location } = reply.headers;
      if (reply.status < 300 || location === undefined || redirects === MAX_REDIRECTS) return reply;
      url = new URL(location, url);
    }
  }

  async #send(url: URL, options: http.RequestOptions): Promise<Reply> {
    const { authorities, isInsecure, proxies } = this.#endpoint;
    this.#agents ??= {
      http: new http.Agent({ keepAlive: true, proxyEnv: proxies }),
      https: new https.Agent({
        keepAlive: true,
        proxyEnv: proxies,
        rejectUnauthorized: !isInsecure,
        ca: [...getCACertificates("system"), ...authorities],
      }),
    };
    const request =
      url.protocol === "http:"
        ? http.request(url, { ...options, agent: this.#agents.http })
        : https.request(url, { ...options, agent: this.#agents.https });
    request.setHeader("user-agent", "pi-controller");
    // A later error also ends the response.
    request.on("error", () => undefined);
    const [response] = (await once(request.end(), "response")) as [http.IncomingMessage];
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > MAX_BODY_BYTES) throw new MeshError("UNAVAILABLE", "its answer is too large");
      chunks.push(chunk);
    }
    return { status: response.statusCode ?? 0, headers: response.headers, body: Buffer.concat(chunks) };
  }
}

function requireSuccess(reply: Reply): Reply {
  switch (reply.status) {
    case 200:
      return reply;
    case 401:
    case 403:
      throw new MeshError("PERMISSION_DENIED", "it refuses access");
    case 404:
      throw new MeshError("NOT_FOUND", "it has no such image");
    case 429:
      throw new MeshError("UNAVAILABLE", "its rate limit is reached");
    default:
      throw new MeshError("UNAVAILABLE", `it answered with status ${reply.status}`);
  }
}
