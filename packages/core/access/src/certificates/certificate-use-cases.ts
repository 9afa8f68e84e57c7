import type { Logger } from "@pi-controller/runtime";
import {
  type CertificateList,
  type CertificateView,
  type ClientCertificateRequest,
  type ClientCertificateView,
  type Confirmation,
  MeshError,
  type NewClientCertificate,
  type NodeId,
} from "@pi-controller/schema";
import {
  type AuthorityKey,
  type CertificateAuthority,
  type CertificateFacts,
  clientTemplate,
  type Keyring,
  type NodeCertificates,
  readCertificate,
  readRequest,
  rootIssuer,
  type StatementOf,
  shownFingerprint,
  type Trust,
  waitingRequests,
} from "@pi-controller/trust";
import { clientCertificateState } from "../authentication/principal.ts";
import type { Acting, CertificateUseCases } from "../use-cases.ts";
import { withOwnAuthority } from "../users/user-rules.ts";

export interface CertificateUseCaseComponents
  extends Pick<ClientCertificateComponents, "keyring" | "logger"> {
  readonly node: NodeId;
  readonly trust: Pick<Trust, "view" | "sign" | "nextVersion" | "publish" | "now">;
  readonly certificates: Pick<NodeCertificates, "served" | "renew">;
  readonly authority: Pick<CertificateAuthority, "publishWaiting">;
}

/** @param options.hsts whether browsers are told to ask over TLS alone */
export function certificateUseCases(
  components: CertificateUseCaseComponents,
  options: { readonly hsts: boolean },
): CertificateUseCases {
  const { authority, certificates, keyring, logger, node, trust } = components;
  const clients = new ClientCertificates({
    trust,
    keyring,
    logger,
    onUnsealed: (key) => authority.publishWaiting(key),
  });
  /** Of a thousand nodes: reading them all takes a Pi a second. */
  const known = new WeakMap<StatementOf<"certificate">, CertificateFacts>();
  const list = (): CertificateList => {
    const { view } = trust;
    const { leaf, authority: issuer, renewsAtMs } = certificates.served();
    const authorities = [...view.certificates.values()].map((statement) => {
      const certificate = known.get(statement) ?? readCertificate(statement.certificate);
      known.set(statement, certificate);
      return viewOf(certificate, "node-authority", statement.node);
    });
    const renewsAt = new Date(renewsAtMs).toISOString();
    return {
      items: [
        viewOf(readCertificate(view.rootCertificate), "root", null),
        ...authorities,
        { ...viewOf(leaf, issuer === undefined ? "self-signed" : "leaf", node), renewsAt },
      ],
      waiting: waitingRequests(view).map((request) => request.node),
      hsts: options.hsts,
    };
  };
  return {
    list,
    rootCertificate: () => trust.view.rootCertificate,
    async renew() {
      await certificates.renew();
      return list();
    },
    clientCertificates: (acting, all) => clients.list(acting, all),
    issueClientCertificate: (request, acting) => clients.issue(request, acting),
    revokeClientCertificate: (fingerprint, confirmation, acting) =>
      clients.revoke(fingerprint, confirmation, acting),
  };
}

function viewOf(
  certificate: CertificateFacts,
  kind: CertificateView["kind"],
  node: NodeId | null,
): CertificateView {
  const { commonName, names, fingerprint, notBeforeMs, notAfterMs } = certificate;
  return {
    kind,
    node,
    subject: commonName,
    names: [...names.dnsNames, ...names.ipAddresses],
    fingerprint: shownFingerprint(fingerprint),
    notBefore: new Date(notBeforeMs).toISOString(),
    notAfter: new Date(notAfterMs).toISOString(),
    renewsAt: null,
  };
}

export interface ClientCertificateComponents {
  readonly trust: Pick<Trust, "view" | "sign" | "nextVersion" | "publish" | "now">;
  readonly keyring: Pick<Keyring, "unlockAuthority">;
  readonly logger: Logger;
  /** Whatever else waits for the authority to be unsealed. */
  readonly onUnsealed: (authority: AuthorityKey) => Promise<void>;
}

type ClientCertificate = StatementOf<"client-certificate">;

/** Certificates that programs of users prove themselves with. */
export class ClientCertificates {
  readonly #components: ClientCertificateComponents;

  constructor(components: ClientCertificateComponents) {
    this.#components = components;
  }

  /** The acting user's own, or all, newest first. */
  list(acting: Acting, all: boolean): readonly ClientCertificateView[] {
    const { view } = this.#components.trust;
    const { userId } = acting.principal;
    return [...view.clientCertificates.values()]
      .filter(({ user }) => all || user === userId)
      .toSorted((one, other) => other.createdAt.localeCompare(one.createdAt))
      .map((certificate) => this.#viewOf(certificate));
  }

  /**
   * Certifies the key of a request for a user.
   *
   * @throws MeshError INVALID_ARGUMENT naming `request` or `userId`, UNAUTHENTICATED, PERMISSION_DENIED
   */
  async issue(request: ClientCertificateRequest, acting: Acting): Promise<NewClientCertificate> {
    const { trust } = this.#components;
    const user = trust.view.users.get(request.userId);
    if (user === undefined || user.disabled) throw noSuchUser();
    const key = await readRequest(request.request);
    return this.#withAuthority(acting, request.password, async (authority) => {
      const { buildCertificate } = await import("@pi-controller/trust/x509");
      const root = rootIssuer(trust.view, authority);
      const nowMs = trust.now();
      const subject = { commonName: user.name, key, days: request.expiresInDays };
      const { pem, fingerprint, notAfterMs } = readCertificate(
        buildCertificate(clientTemplate(subject, root, nowMs), root),
      );
      const at = new Date(nowMs).toISOString();
      const statement: ClientCertificate = {
        kind: "client-certificate",
        // No other certificate has its fingerprint.
        version: 1,
        issuedAt: at,
        fingerprint,
        user: user.id,
        name: request.name,
        createdAt: at,
        expiresAt: new Date(notAfterMs).toISOString(),
        revoked: false,
      };
      await trust.publish([trust.sign(statement, [authority])]);
      return { ...this.#viewOf(statement), certificate: pem + trust.view.rootCertificate };
    });
  }

  /** @throws MeshError NOT_FOUND, UNAUTHENTICATED, PERMISSION_DENIED */
  async revoke(fingerprint: string, { password }: Confirmation, acting: Acting): Promise<void> {
    const { trust } = this.#components;
    await this.#withAuthority(acting, password, async (authority) => {
      const certificate = trust.view.clientCertificates.get(fingerprint);
      if (certificate === undefined) throw new MeshError("NOT_FOUND", "Client certificate not found");
      if (certificate.revoked) return;
      const version = trust.nextVersion(`client-certificate/${fingerprint}`);
      const issuedAt = new Date(trust.now()).toISOString();
      await trust.publish([trust.sign({ ...certificate, version, issuedAt, revoked: true }, [authority])]);
    });
  }

  #withAuthority<T>(
    acting: Acting,
    password: string,
    work: (authority: AuthorityKey) => Promise<T>,
  ): Promise<T> {
    const { keyring, logger, onUnsealed } = this.#components;
    return withOwnAuthority(keyring, acting, password, async (authority) => {
      const result = await work(authority);
      try {
        await onUnsealed(authority);
      } catch (error) {
        // What was asked for is done, and shown once.
        logger.error({ error }, "The certificates that waited could not be signed");
      }
      return result;
    });
  }

  #viewOf(certificate: ClientCertificate): ClientCertificateView {
    const { view } = this.#components.trust;
    return {
      fingerprint: certificate.fingerprint,
      name: certificate.name,
      userId: certificate.user,
      userName: view.users.get(certificate.user)?.name ?? certificate.user,
      createdAt: certificate.createdAt,
      expiresAt: certificate.expiresAt,
      state: clientCertificateState(certificate, view, this.#components.trust.now()),
    };
  }
}

function noSuchUser(): MeshError {
  const message = "The user does not exist or is disabled";
  return new MeshError("INVALID_ARGUMENT", message, { fields: [{ field: "userId", message }] });
}
