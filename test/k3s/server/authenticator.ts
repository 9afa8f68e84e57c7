import { timingSafeEqual } from "node:crypto";
import type { IncomingMessage } from "node:http";
import type { TLSSocket } from "node:tls";
import type { User } from "../api/authorization.ts";
import { textAt } from "../api/object.ts";
import { type AccountComponents, accountOf } from "../api/service-account-tokens.ts";

/** May ask what servers ask of each other. */
export const SERVER_GROUP = "k3s:server";
/** May ask what agents need to join. */
export const AGENT_GROUP = "k3s:agent";
export const NODES_GROUP = "system:nodes";
const BOOTSTRAPPERS = "system:bootstrappers";

export interface Passwords {
  readonly server: string;
  /** The server's is good for agents, too. */
  readonly agent: string | undefined;
}

/** Finds out who asks: by client certificate, the cluster's passwords, a bootstrap token, or a service account's token. */
export class Authenticator {
  readonly #components: AccountComponents;
  readonly #passwords: Passwords;

  constructor(components: AccountComponents, passwords: Passwords) {
    this.#components = components;
    this.#passwords = passwords;
  }

  /** @returns undefined for a client that proves nothing */
  async identify(request: IncomingMessage): Promise<User | undefined> {
    const [scheme = "", credentials = ""] = (request.headers.authorization ?? "").split(" ");
    if (scheme.toLowerCase() === "basic") return this.#byPassword(credentials);
    if (scheme.toLowerCase() === "bearer") return this.#byToken(credentials);
    return byCertificate(request.socket as TLSSocket);
  }

  #byPassword(credentials: string): User | undefined {
    const [, name = "", password = ""] =
      /^([^:]*):(.*)$/s.exec(Buffer.from(credentials, "base64").toString()) ?? [];
    const { server, agent } = this.#passwords;
    const isServer = same(password, server);
    if (name === "server" && isServer) return { name, groups: [SERVER_GROUP] };
    if (name === "node" && (isServer || same(password, agent ?? server)))
      return { name, groups: [AGENT_GROUP] };
    return undefined;
  }

  async #byToken(token: string): Promise<User | undefined> {
    const { registry, catalog } = this.#components;
    const [, id, secret = ""] = /^([a-z0-9]{6})\.([a-z0-9]{16})$/.exec(token) ?? [];
    if (id !== undefined) {
      const found = await registry
        .get(catalog.get("", "secrets"), "kube-system", `bootstrap-token-${id}`)
        .catch(() => undefined);
      const field = (name: string): string =>
        Buffer.from(textAt(found, "data", name) ?? "", "base64").toString();
      const expires = field("expiration");
      const isGood =
        found !== undefined &&
        same(secret, field("token-secret")) &&
        field("usage-bootstrap-authentication") === "true" &&
        (expires === "" || Date.parse(expires) > Date.now());
      return isGood
        ? { name: `system:bootstrap:${id}`, groups: [BOOTSTRAPPERS, AGENT_GROUP, "system:authenticated"] }
        : undefined;
    }
    return accountOf(this.#components, token);
  }
}

/** @returns the user that a client's certificate names; undefined when it has none of the authority that is asked for */
export function byCertificate(socket: TLSSocket): User | undefined {
  if (!socket.authorized) return undefined;
  const { subject } = socket.getPeerCertificate();
  const organizations = subject?.O ?? [];
  const name = String(subject?.CN ?? "");
  return name === "" ? undefined : { name, groups: [organizations, "system:authenticated"].flat() };
}

function same(given: string, expected: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(expected)];
  return a.length === b.length && a.length > 0 && timingSafeEqual(a, b);
}
