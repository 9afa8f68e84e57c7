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
  type RootStatus,
} from "@pi-controller/schema";
import {
  type AuthorityKey,
  addressConflicts,
  type CertificateFacts,
  type CertifyOrder,
  clientTemplate,
  formatFingerprint,
  isOverlapping,
  type Keyring,
  type NodeCertificates,
  type NodePlaces,
  nodesToCertify,
  readCertificate,
  readRequest,
  rootIssuer,
  type StatementOf,
  type Trust,
  waitingRequests,
} from "@pi-controller/trust";
import { credentialState } from "../authentication/principal.ts";
import { type Acting, isNewRevocation, revocationBy } from "../caller.ts";
import { certificateLoginSeed, loginKeyOf } from "../tokens/login-key.ts";
import { keepSignatures, type ValidSignatures } from "../tokens/withdrawal.ts";
import { withOwnAuthority } from "../users/user-rules.ts";

type RootChange = "replacing" | "replaced" | "kept";

export interface CertificateUseCaseComponents {
  readonly keyring: Pick<Keyring, "unlockAuthority">;
  readonly logger: Logger;
  readonly validSignatures: ValidSignatures;
  readonly node: NodeId;
  readonly trust: Pick<Trust, "view" | "sign" | "nextVersion" | "publish" | "now">;
  readonly certificates: Pick<NodeCertificates, "served" | "renew">;
  /** Signs the pending certificate requests of nodes: see `certifyWaiting`. */
  readonly signCertificates: (authority: AuthorityKey, order?: CertifyOrder) => Promise<void>;
  readonly places: NodePlaces;
  /** Looks up a node's name in the roster. */
  readonly nodeName: (node: NodeId) => string | undefined;
  readonly onRootChanged: (
    change: RootChange,
    data: { readonly by: string; readonly fingerprint: string },
  ) => void;
}

const loadRootReplacement = () => import("@pi-controller/trust/root-replacement");

type ClientCertificate = StatementOf<"client-certificate">;

/** Lists and renews the mesh's certificates, replaces its root, and issues and revokes client certificates. */
export class CertificateUseCases {
  readonly #components: CertificateUseCaseComponents;
  readonly #hsts: boolean;
  /** A cache, because parsing the certificates of a thousand nodes takes a Pi a second. */
  readonly #parsed = new WeakMap<StatementOf<"certificate">, CertificateFacts>();

  /** @param options.hsts whether browsers are told to use only TLS */
  constructor(components: CertificateUseCaseComponents, options: { readonly hsts: boolean }) {
    this.#components = components;
    this.#hsts = options.hsts;
  }

  list(): CertificateList {
    const { certificates, node, places, trust } = this.#components;
    const { view } = trust;
    const { leaf, namesOnly, authority: issuer, renewsAtMs } = certificates.served();
    const isReplacing = isOverlapping(view, trust.now());
    const authorities = [...view.certificates.values()].map((statement) => {
      const pem = (isReplacing ? undefined : statement.nextCertificate) ?? statement.certificate;
      const cached = this.#parsed.get(statement);
      const certificate = cached?.pem === pem ? cached : readCertificate(pem);
      this.#parsed.set(statement, certificate);
      return viewOf(certificate, "node-authority", statement.node);
    });
    const renewsAt = renewsAtMs === undefined ? null : new Date(renewsAtMs).toISOString();
    const byName = namesOnly && {
      fingerprintByName: formatFingerprint(readCertificate(namesOnly).fingerprint),
    };
    return {
      items: [
        viewOf(readCertificate(view.rootCertificate), "root", null),
        ...authorities,
        { ...viewOf(leaf, issuer === undefined ? "self-signed" : "leaf", node), ...byName, renewsAt },
      ],
      waiting: waitingRequests(view).map((request) => request.node),
      conflicts: addressConflicts(view, places),
      hsts: this.#hsts,
    };
  }

  /** The mesh's root certificate, as PEM. */
  rootCertificate(): string {
    return this.#components.trust.view.rootCertificate;
  }

  async rootStatus(): Promise<RootStatus> {
    const { nodeName, places, trust } = this.#components;
    return {
      ...(await loadRootReplacement()).rootStatus(this.#components),
      nodesToCertify: nodesToCertify(trust.view, places, trust.now()).map((node) => nodeName(node) ?? node),
    };
  }

  /** Starts replacing the root, and certifies all nodes for it. @throws MeshError FAILED_PRECONDITION, UNAUTHENTICATED, PERMISSION_DENIED */
  async replaceRoot({ password }: Confirmation, acting: Acting): Promise<RootStatus> {
    const { startRootReplacement } = await loadRootReplacement();
    await this.#withAuthority(acting, password, (authority) =>
      startRootReplacement(this.#components, authority),
    );
    return this.#announceRoot("replacing", acting);
  }

  /** @throws MeshError FAILED_PRECONDITION, UNAUTHENTICATED, PERMISSION_DENIED */
  async finishRootReplacement(
    { force = false, password }: Confirmation & { readonly force?: boolean | undefined },
    acting: Acting,
  ): Promise<RootStatus> {
    const { finishRootReplacement } = await loadRootReplacement();
    await this.#withAuthority(acting, password, (authority) =>
      finishRootReplacement(this.#components, authority, { force }),
    );
    return this.#announceRoot("replaced", acting);
  }

  /** @throws MeshError FAILED_PRECONDITION, UNAUTHENTICATED, PERMISSION_DENIED */
  async cancelRootReplacement({ password }: Confirmation, acting: Acting): Promise<RootStatus> {
    const { cancelRootReplacement } = await loadRootReplacement();
    await this.#withAuthority(acting, password, (authority) =>
      cancelRootReplacement(this.#components, authority),
    );
    return this.#announceRoot("kept", acting);
  }

  /** Certifies the waiting nodes. @throws MeshError INVALID_ARGUMENT naming `shareAddress`, UNAUTHENTICATED, PERMISSION_DENIED */
  async certify(
    { password, shareAddress }: Confirmation & CertifyOrder,
    acting: Acting,
  ): Promise<CertificateList> {
    const { keyring, signCertificates } = this.#components;
    await withOwnAuthority(keyring, acting, password, async (authority) => {
      if (shareAddress !== undefined) this.#requireShareable(shareAddress);
      await signCertificates(authority, { shareAddress });
    });
    return this.list();
  }

  /** Renews this node's leaf certificate now. */
  async renew(): Promise<CertificateList> {
    await this.#components.certificates.renew();
    return this.list();
  }

  /** The acting user's client certificates, or those of all users; newest first. */
  clientCertificates(acting: Acting, all: boolean): readonly ClientCertificateView[] {
    return [...this.#components.trust.view.clientCertificates.values()]
      .filter(({ user }) => all || user === acting.principal.userId)
      .toSorted((one, other) => other.createdAt.localeCompare(one.createdAt))
      .map((certificate) => this.#clientViewOf(certificate));
  }

  /** Certifies a key for a user. @throws MeshError INVALID_ARGUMENT naming `request` or `userId`, UNAUTHENTICATED, PERMISSION_DENIED */
  async issueClientCertificate(
    request: ClientCertificateRequest,
    acting: Acting,
  ): Promise<NewClientCertificate> {
    const { trust } = this.#components;
    const user = trust.view.users.get(request.userId);
    if (user === undefined || user.disabled) {
      const message = "The user does not exist or is disabled";
      throw new MeshError("INVALID_ARGUMENT", message, { fields: [{ field: "userId", message }] });
    }
    const key = await readRequest(request.request);
    return this.#withAuthority(acting, request.password, async (authority) => {
      const { buildCertificate } = await import("@pi-controller/trust/x509");
      const root = rootIssuer(trust.view, authority);
      const nowMs = trust.now();
      const subject = { commonName: user.name, key, days: request.expiresInDays };
      const { pem, fingerprint, notAfterMs, parsed } = readCertificate(
        await buildCertificate(clientTemplate(subject, root, nowMs), root),
      );
      const at = new Date(nowMs).toISOString();
      const statement: ClientCertificate = {
        kind: "client-certificate",
        // The fingerprint is unique, so this is its first statement.
        version: 1,
        issuedAt: at,
        fingerprint,
        user: user.id,
        name: request.name,
        createdAt: at,
        expiresAt: new Date(notAfterMs).toISOString(),
        loginKey: loginKeyOf(certificateLoginSeed(parsed.raw)),
        revoked: false,
      };
      await trust.publish([trust.sign(statement, [authority])]);
      return { ...this.#clientViewOf(statement), certificate: pem + trust.view.rootCertificate };
    });
  }

  /** @throws MeshError NOT_FOUND, UNAUTHENTICATED, PERMISSION_DENIED */
  revokeClientCertificate(fingerprint: string, { password }: Confirmation, acting: Acting): Promise<void> {
    const { trust } = this.#components;
    return this.#withAuthority(acting, password, async (authority) => {
      const certificate = trust.view.clientCertificates.get(fingerprint);
      if (certificate === undefined) throw new MeshError("NOT_FOUND", "Client certificate not found");
      if (!isNewRevocation(certificate, acting)) return;
      await keepSignatures(
        this.#components,
        { credentials: [fingerprint], stolen: acting.stolen },
        authority,
      );
      const version = trust.nextVersion(`client-certificate/${fingerprint}`);
      const issuedAt = new Date(trust.now()).toISOString();
      await trust.publish([
        trust.sign({ ...certificate, version, issuedAt, ...revocationBy(acting) }, [authority]),
      ]);
    });
  }

  #requireShareable(address: string): void {
    const { places, trust } = this.#components;
    const conflict = addressConflicts(trust.view, places).find((each) => each.address === address);
    if (conflict?.isAcrossSites) return;
    const message =
      conflict === undefined
        ? "No node is refused this address"
        : "Nodes can only share an address if their site labels differ";
    throw new MeshError("INVALID_ARGUMENT", message, { fields: [{ field: "shareAddress", message }] });
  }

  async #announceRoot(change: RootChange, { principal }: Acting): Promise<RootStatus> {
    const status = await this.rootStatus();
    this.#components.onRootChanged(change, { by: principal.userName, fingerprint: status.fingerprint });
    return status;
  }

  /** Unseals the authority for `work`, and uses the occasion to sign pending certificate requests. */
  #withAuthority<T>(
    acting: Acting,
    password: string,
    work: (authority: AuthorityKey) => Promise<T>,
  ): Promise<T> {
    const { keyring, logger, signCertificates } = this.#components;
    return withOwnAuthority(keyring, acting, password, async (authority) => {
      const result = await work(authority);
      try {
        await signCertificates(authority);
      } catch (error) {
        // Not rethrown: the request has succeeded, and its result is shown only once.
        logger.error({ error }, "Failed to sign the pending certificate requests");
      }
      return result;
    });
  }

  #clientViewOf(certificate: ClientCertificate): ClientCertificateView {
    const { trust } = this.#components;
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
    fingerprint: formatFingerprint(fingerprint),
    notBefore: new Date(notBeforeMs).toISOString(),
    notAfter: new Date(notAfterMs).toISOString(),
    renewsAt: null,
  };
}
