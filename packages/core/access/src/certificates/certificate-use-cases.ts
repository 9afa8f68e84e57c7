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
import { credentialState } from "../authentication/principal.ts";
import type { Acting } from "../use-cases.ts";
import { withOwnAuthority } from "../users/user-rules.ts";

export interface CertificateUseCaseComponents {
  readonly keyring: Pick<Keyring, "unlockAuthority">;
  readonly logger: Logger;
  readonly node: NodeId;
  readonly trust: Pick<Trust, "view" | "sign" | "nextVersion" | "publish" | "now">;
  readonly certificates: Pick<NodeCertificates, "served" | "renew">;
  /** Those that nodes wait for: see `certifyWaiting`. */
  readonly signCertificates: (authority: AuthorityKey) => Promise<void>;
}

type ClientCertificate = StatementOf<"client-certificate">;

export type CertificateUseCases = ReturnType<typeof certificateUseCases>;

/** @param options.hsts whether browsers are told to ask over TLS alone */
export function certificateUseCases(
  components: CertificateUseCaseComponents,
  options: { readonly hsts: boolean },
) {
  const { certificates, keyring, logger, node, signCertificates, trust } = components;
  /** Of a thousand nodes: reading them all takes a Pi a second. */
  const known = new WeakMap<StatementOf<"certificate">, CertificateFacts>();

  return {
    list,
    /** Of the mesh: PEM. */
    rootCertificate: (): string => trust.view.rootCertificate,
    /** Renews this node's leaf now. */
    async renew(): Promise<CertificateList> {
      await certificates.renew();
      return list();
    },
    /** Certificates that programs of users prove themselves with: those of the acting user, or all; newest first. */
    clientCertificates: (acting: Acting, all: boolean): readonly ClientCertificateView[] =>
      [...trust.view.clientCertificates.values()]
        .filter(({ user }) => all || user === acting.principal.userId)
        .toSorted((one, other) => other.createdAt.localeCompare(one.createdAt))
        .map(clientViewOf),
    /** Certifies a key for a user. @throws MeshError INVALID_ARGUMENT naming `request` or `userId`, UNAUTHENTICATED, PERMISSION_DENIED */
    async issueClientCertificate(
      request: ClientCertificateRequest,
      acting: Acting,
    ): Promise<NewClientCertificate> {
      const user = trust.view.users.get(request.userId);
      if (user === undefined || user.disabled) {
        const message = "The user does not exist or is disabled";
        throw new MeshError("INVALID_ARGUMENT", message, { fields: [{ field: "userId", message }] });
      }
      const key = await readRequest(request.request);
      return withAuthorityThenWaiting(acting, request.password, async (authority) => {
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
        return { ...clientViewOf(statement), certificate: pem + trust.view.rootCertificate };
      });
    },
    /** @throws MeshError NOT_FOUND, UNAUTHENTICATED, PERMISSION_DENIED */
    revokeClientCertificate: (
      fingerprint: string,
      { password }: Confirmation,
      acting: Acting,
    ): Promise<void> =>
      withAuthorityThenWaiting(acting, password, async (authority) => {
        const certificate = trust.view.clientCertificates.get(fingerprint);
        if (certificate === undefined) throw new MeshError("NOT_FOUND", "Client certificate not found");
        if (certificate.revoked) return;
        const version = trust.nextVersion(`client-certificate/${fingerprint}`);
        const issuedAt = new Date(trust.now()).toISOString();
        await trust.publish([trust.sign({ ...certificate, version, issuedAt, revoked: true }, [authority])]);
      }),
  };

  function list(): CertificateList {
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
  }

  /** Unseals the authority for some work, and then has it sign the nodes' certificates that wait for it. */
  function withAuthorityThenWaiting<T>(
    acting: Acting,
    password: string,
    work: (authority: AuthorityKey) => Promise<T>,
  ): Promise<T> {
    return withOwnAuthority(keyring, acting, password, async (authority) => {
      const result = await work(authority);
      try {
        await signCertificates(authority);
      } catch (error) {
        // What was asked for is done, and shown once.
        logger.error({ error }, "The certificates that waited could not be signed");
      }
      return result;
    });
  }

  function clientViewOf(certificate: ClientCertificate): ClientCertificateView {
    const { fingerprint, name, user: userId, createdAt, expiresAt } = certificate;
    const userName = trust.view.users.get(userId)?.name ?? userId;
    const state = credentialState(certificate, trust.view, trust.now());
    return { fingerprint, name, userId, userName, createdAt, expiresAt, state };
  }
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
