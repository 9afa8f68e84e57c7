import type { IncomingMessage } from "node:http";
import { parseRequest } from "../../../packages/core/trust/src/certificates/x509-builder.ts";
import type { KubeClient } from "../client/kube-client.ts";
import { type JsonObject, objectsAt, textAt } from "../client/object.ts";
import { StatusError } from "../client/status-error.ts";
import type { Etcd } from "../datastore/etcd.ts";
import type { Store } from "../datastore/store.ts";
import { certify, type Leaf } from "../pki/authority.ts";
import type { AuthorityName, ClusterFiles } from "../pki/cluster-files.ts";
import { type Caller, identify } from "./authenticator.ts";
import type { CriticalSettings } from "./critical-settings.ts";
import { verifyNodePassword } from "./node-passwords.ts";
import type { Passwords } from "./passwords.ts";
import { rotateToken } from "./rotate-token.ts";
import { SERVER_ROLE } from "./server-node.ts";

export interface SupervisorComponents {
  readonly files: ClusterFiles;
  readonly passwords: Passwords;
  readonly settings: CriticalSettings;
  readonly kube: KubeClient;
  readonly store: Store;
  /** Undefined if the data is in SQLite. */
  readonly etcd: Etcd | undefined;
  /** The port of all servers. */
  readonly port: number;
}

/** K3s' own API: what agents and other servers need in order to join. */
export class Supervisor {
  readonly #components: SupervisorComponents;

  constructor(components: SupervisorComponents) {
    this.#components = components;
  }

  /** @throws StatusError */
  async handle(request: IncomingMessage, body: Buffer): Promise<string | JsonObject> {
    const { files, passwords, settings, kube } = this.#components;
    if (request.url === "/cacerts") return files.authority("server-ca").certificate;
    const caller = await identify(request, passwords, kube);
    if (caller === undefined) throw new StatusError(401, "Unauthorized", "Unauthorized");
    switch (request.url ?? "/") {
      case "/v1-k3s/config":
        return { ...settings };
      case "/v1-k3s/apiservers":
        return { servers: await this.#servers() };
      case "/v1-k3s/client-ca.crt":
        return files.authority("client-ca").certificate;
      case "/v1-k3s/client-kube-proxy.crt":
        return this.#sign(body, "client-ca", { commonName: "system:kube-proxy", usage: "client" });
      case "/v1-k3s/client-kubelet.crt": {
        const commonName = `system:node:${await this.#verifyNode(request, caller)}`;
        return this.#sign(body, "client-ca", {
          commonName,
          organizations: ["system:nodes"],
          usage: "client",
        });
      }
      case "/v1-k3s/serving-kubelet.crt": {
        const name = await this.#verifyNode(request, caller);
        const ipAddresses = ["127.0.0.1", ...String(request.headers["k3s-node-ip"]).split(",")];
        const names = { commonName: name, dnsNames: [name, "localhost"], ipAddresses };
        return this.#sign(body, "server-ca", { ...names, usage: "server" });
      }
      case "/v1-k3s/server-bootstrap":
        this.#etcdFor(caller);
        return { ...files.readShared() };
      case "/v1-k3s/token":
        if (caller !== "server") throw new StatusError(403, "Forbidden", "forbidden");
        return rotateToken(files, this.#components.store, body);
      case "/db/info":
        return { members: (await this.#etcdFor(caller).members()).map((member) => ({ ...member })) };
      default:
        throw new StatusError(404, "NotFound", "404 page not found");
    }
  }

  /** @returns the `host:port` of each server */
  async #servers(): Promise<string[]> {
    const { kube, port } = this.#components;
    const { items } = await kube.list("/api/v1/nodes");
    return items
      .filter(({ metadata }) => metadata.labels?.[SERVER_ROLE] !== undefined)
      .flatMap((node) => objectsAt(node, "status", "addresses"))
      .filter(({ type }) => type === "InternalIP")
      .map((entry) => `${textAt(entry, "address")}:${port}`);
  }

  /** Only servers may join etcd, and only if there is one. */
  #etcdFor(caller: Caller): Etcd {
    const { etcd } = this.#components;
    if (caller !== "server") throw new StatusError(403, "Forbidden", "forbidden");
    if (etcd === undefined) throw new StatusError(400, "BadRequest", "etcd disabled");
    return etcd;
  }

  /** @returns the name of the node, once it has shown its password */
  async #verifyNode({ headers }: IncomingMessage, caller: Caller): Promise<string> {
    const { kube } = this.#components;
    const { "k3s-node-name": name, "k3s-node-password": password } = headers;
    if (typeof name !== "string" || typeof password !== "string")
      throw new StatusError(400, "BadRequest", "node name or password not set");
    // The certificate of a deleted node is worthless: that node needs a token again.
    if (caller === "node" && (await kube.find(`/api/v1/nodes/${name}`)) === undefined)
      throw new StatusError(401, "Unauthorized", `unable to verify node identity: nodes "${name}" not found`);
    await verifyNodePassword(kube, name, password);
    return name;
  }

  /** @param request a certificate request, in DER */
  async #sign(request: Buffer, authorityName: AuthorityName, leaf: Leaf): Promise<string> {
    const authority = this.#components.files.authority(authorityName);
    const { key } = parseRequest(request);
    return (await certify(authority, leaf, key)) + authority.certificate;
  }
}
