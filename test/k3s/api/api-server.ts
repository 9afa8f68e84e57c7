import type { IncomingMessage, ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import type { Authorizer, User } from "./authorization.ts";
import { coreVersions, groupList, groupOf, resourceList } from "./discovery.ts";
import type { KubeletProxy } from "./kubelet-proxy.ts";
import type { JsonObject } from "./object.ts";
import { openApiDocument, openApiIndex } from "./openapi.ts";
import { asStatusError } from "./registry.ts";
import { asKubeObject, isSet, type ResourcePath, readBody, resourcePath, verbOf } from "./request.ts";
import type { ResourceHandler } from "./resource-handler.ts";
import { answerReview, REVIEWS } from "./reviews.ts";
import type { AccountComponents } from "./service-account-tokens.ts";
import { StatusError } from "./status.ts";
import type { TypeCatalog } from "./type-catalog.ts";

export interface ApiServerComponents {
  readonly catalog: TypeCatalog;
  readonly authorizer: Authorizer;
  readonly accounts: AccountComponents;
  readonly resources: ResourceHandler;
  readonly kubelets: KubeletProxy;
  /** Looks for kinds that were defined a moment ago. */
  readonly refreshTypes: () => Promise<void>;
  /** Whether the store answers. */
  readonly isReady: () => Promise<boolean>;
}

export interface ApiServerOptions {
  /** As `v1.37.2+k3s1`. */
  readonly version: string;
  /** Where clients reach it, as `10.0.0.1:6443`. */
  readonly address: string;
}

/** Answers what clients of Kubernetes ask, for a user who is known. */
export class ApiServer {
  readonly #components: ApiServerComponents;
  readonly #options: ApiServerOptions;

  constructor(components: ApiServerComponents, options: ApiServerOptions) {
    this.#components = components;
    this.#options = options;
  }

  async handle(request: IncomingMessage, response: ServerResponse, user: User): Promise<void> {
    try {
      const url = new URL(request.url ?? "/", "https://server");
      const path = resourcePath(url.pathname);
      if (path === undefined) await this.#answerRoot(url.pathname, response);
      else await this.#answerResource(path, url.searchParams, request, response, user);
    } catch (error) {
      answerError(response, error);
    }
  }

  /** What goes on after an answer: commands in containers. @throws StatusError when there is no such thing, or no right to it */
  async upgrade(request: IncomingMessage, socket: Duplex, head: Buffer, user: User): Promise<void> {
    const { pathname, searchParams: query } = new URL(request.url ?? "/", "https://server");
    const { group, plural, namespace = "", name: pod = "", subresource } = resourcePath(pathname) ?? {};
    const resource = `${plural}/${subresource}`;
    if (resource !== "pods/exec") throw notThere();
    await this.#components.authorizer.require(user, {
      ...{ verb: "create", group: group ?? "", resource, namespace, name: pod },
    });
    this.#components.kubelets.exec(request, socket, head, { namespace, pod, query });
  }

  async #answerRoot(path: string, response: ServerResponse): Promise<void> {
    if (["/readyz", "/livez", "/healthz"].includes(path)) {
      if (!(await this.#components.isReady()))
        throw new StatusError(500, "InternalError", "[-]etcd failed: reason withheld");
      response.writeHead(200, { "content-type": "text/plain; charset=utf-8" }).end("ok");
      return;
    }
    const body = this.#rootDocument(path.replace(/\/$/, ""));
    if (body === undefined) throw notThere();
    answerJson(response, 200, body);
  }

  #rootDocument(path: string): JsonObject | undefined {
    const { catalog } = this.#components;
    const [, root, group = "", version, ...rest] = path.split("/");
    if (path === "/version") return versionInfo(this.#options.version);
    if (path === "/api") return coreVersions(this.#options.address);
    if (path === "/apis") return groupList(catalog);
    if (path === "/openapi/v3") return openApiIndex(catalog);
    if (path.startsWith("/openapi/v3/")) return openApiDocument(catalog, path.slice("/openapi/v3/".length));
    if (root === "api" && version === undefined) return resourceList(catalog, "", group);
    if (root !== "apis" || rest.length > 0) return undefined;
    return version === undefined ? groupOf(catalog, group) : resourceList(catalog, group, version);
  }

  async #answerResource(
    path: ResourcePath,
    query: URLSearchParams,
    request: IncomingMessage,
    response: ServerResponse,
    user: User,
  ): Promise<void> {
    const { accounts, authorizer, catalog, kubelets, refreshTypes, resources } = this.#components;
    const { group, version, plural, namespace, name, subresource } = path;
    const verb = verbOf(request.method ?? "GET", query, name !== undefined);
    const resource = subresource === undefined ? plural : `${plural}/${subresource}`;
    const body = ["POST", "PUT", "PATCH", "DELETE"].includes(request.method ?? "")
      ? await readBody(request)
      : undefined;
    const fieldSelector = query.get("fieldSelector") ?? undefined;
    await authorizer.require(user, { verb, group, resource, namespace, name, fieldSelector, object: body });
    if (resource === "pods/log" && verb === "get") {
      const log = await kubelets.logs({ namespace: namespace ?? "", pod: name ?? "", query });
      response.writeHead(200, { "content-type": "text/plain" }).end(log);
      return;
    }
    const review = group.startsWith("auth") ? REVIEWS[plural] : undefined;
    if (review !== undefined) {
      const answer = await answerReview(plural, asKubeObject(body, review), user, { authorizer, accounts });
      answerJson(response, 201, answer);
      return;
    }
    if (catalog.find(group, version, plural) === undefined) await refreshTypes();
    const type = catalog.find(group, version, plural);
    if (type === undefined) throw notThere();
    const accept = request.headers.accept ?? "";
    const contentType = request.headers["content-type"] ?? "";
    const agent = (request.headers["user-agent"] ?? "unknown").split("/")[0] as string;
    const call = {
      type,
      verb,
      namespace,
      name,
      subresource,
      query,
      body,
      accept,
      contentType,
      manager: query.get("fieldManager") ?? agent,
      warn: (texts: readonly string[]) =>
        void response.setHeader(
          "warning",
          texts.map((text) => `299 - ${JSON.stringify(text)}`),
        ),
    };
    const answer = await resources.handle(call, response);
    if (answer !== undefined) answerJson(response, answer.code, answer.body, isSet(query, "pretty"));
  }
}

export function answerJson(response: ServerResponse, code: number, body: JsonObject, pretty = false): void {
  const text = pretty ? JSON.stringify(body, undefined, 2) : JSON.stringify(body);
  response.writeHead(code, { "content-type": "application/json" }).end(text);
}

/** An error is a `Status`; a client that evicts a pod too early is told when to try again. */
export function answerError(response: ServerResponse, error: unknown): void {
  const status = asStatusError(error);
  if (response.headersSent) {
    response.destroy();
    return;
  }
  if (status.code === 429) response.setHeader("retry-after", "1");
  answerJson(response, status.code, status.toJson());
}

function notThere(): StatusError {
  return new StatusError(404, "NotFound", "the server could not find the requested resource");
}

function versionInfo(version: string): JsonObject {
  const [, major = "", minor = ""] = /^v(\d+)\.(\d+)/.exec(version) ?? [];
  return {
    major,
    minor,
    gitVersion: version,
    gitCommit: "",
    gitTreeState: "clean",
    buildDate: "1970-01-01T00:00:00Z",
    goVersion: "",
    compiler: "",
    platform: `linux/${process.arch === "x64" ? "amd64" : process.arch}`,
  };
}
