import {
  type ApiTokenRequest,
  type ApiTokenView,
  type Confirmation,
  DAY_MS,
  MeshError,
  type NewApiToken,
  type NodeId,
  requireKnownResources,
} from "@pi-controller/schema";
import {
  datedBy,
  formatApiToken,
  type Keyring,
  newSeed,
  newTokenId,
  publicKeyOfSeed,
  type SigningKey,
  type Trust,
  toBase64Url,
  withAuthority,
} from "@pi-controller/trust";
import { type ApiToken, credentialState } from "../authentication/principal.ts";
import { type Acting, isNewRevocation, revocationBy } from "../caller.ts";
import { keepSignatures, type ValidSignatures } from "./withdrawal.ts";

export interface ApiTokensComponents {
  readonly trust: Pick<Trust, "view" | "sign" | "publish" | "now" | "clock">;
  readonly keyring: Keyring;
  readonly validSignatures: ValidSignatures;
}

export interface ApiTokensOptions {
  /** This node. */
  readonly node: NodeId;
  /** Maximum number of valid tokens per user. */
  readonly maxPerUser?: number;
}

export const DEFAULT_MAX_PER_USER = 100;

/** API tokens. Users create their own, every node accepts them, and the mesh stores only their public keys. */
export class ApiTokens {
  readonly #components: ApiTokensComponents;
  readonly #options: ApiTokensOptions;

  constructor(components: ApiTokensComponents, options: ApiTokensOptions) {
    this.#components = components;
    this.#options = options;
  }

  list(acting: Acting, all: boolean): readonly ApiTokenView[] {
    const { view } = this.#components.trust;
    return [...view.apiTokens.values()]
      .filter((token) => all || token.user === acting.principal.userId)
      .toSorted((one, other) => (one.createdAt < other.createdAt ? -1 : 1))
      .map((token) => apiTokenView(token, this.#components.trust));
  }

  /** Creates a token for the acting user. */
  async create(request: ApiTokenRequest, acting: Acting): Promise<NewApiToken> {
    const seed = newSeed();
    const view = await this.register(request, toBase64Url(publicKeyOfSeed(seed)), acting);
    return { ...view, token: formatApiToken({ id: view.id, seed }) };
  }

  /** Like `create`, for a key pair that the client generated. @param publicKey base64url */
  async register(request: ApiTokenRequest, publicKey: string, acting: Acting): Promise<ApiTokenView> {
    const { trust, keyring } = this.#components;
    requireKnownResources(
      trust.view.accessModel,
      { field: "scope", subject: "API token" },
      request.scope ?? [],
    );
    const userId = requireUser(acting);
    this.#requireRoom(userId);
    const key = await keyring.unlockUser({ id: userId }, request.password);
    const nowMs = trust.now();
    const token: ApiToken = {
      kind: "api-token",
      version: 1,
      issuedAt: new Date(nowMs).toISOString(),
      id: newTokenId(),
      user: userId,
      name: request.name,
      publicKey,
      scope: request.scope ?? null,
      createdAt: new Date(nowMs).toISOString(),
      expiresAt: new Date(nowMs + request.expiresInDays * DAY_MS).toISOString(),
      node: this.#options.node,
      revoked: false,
      ...datedBy(trust.clock, this.#options.node),
    };
    await trust.publish([trust.sign(token, [key])]);
    return apiTokenView(token, trust);
  }

  /**
   * Users revoke their own tokens with their password; revoking another user's needs the authority.
   *
   * @throws MeshError NOT_FOUND
   */
  async revoke(id: string, { password }: Confirmation, acting: Acting): Promise<void> {
    const { trust, keyring } = this.#components;
    const userId = requireUser(acting);
    const token = trust.view.apiTokens.get(id);
    if (token === undefined) throw new MeshError("NOT_FOUND", "API token not found");
    if (token.user === userId) {
      const key = await keyring.unlockUser({ id: userId }, password);
      await this.#publishRevoked(token, key, acting);
      return;
    }
    await withAuthority(keyring, acting, password, (authority) =>
      this.#publishRevoked(token, authority, acting),
    );
  }

  async #publishRevoked(token: ApiToken, key: SigningKey, acting: Acting): Promise<void> {
    if (!isNewRevocation(token, acting)) return;
    await keepSignatures(this.#components, { credentials: [token.id], stolen: acting.stolen }, key);
    const { trust } = this.#components;
    const { version: _, issuedAt: __, ...content } = token;
    await trust.publish([trust.sign({ ...content, ...revocationBy(acting) }, [key])]);
  }

  #requireRoom(userId: string): void {
    const { view } = this.#components.trust;
    const nowMs = this.#components.trust.now();
    const maximum = this.#options.maxPerUser ?? DEFAULT_MAX_PER_USER;
    const valid = [...view.apiTokens.values()].filter(
      (token) => token.user === userId && credentialState(token, view, nowMs) === "valid",
    );
    if (valid.length < maximum) return;
    throw new MeshError(
      "RESOURCE_EXHAUSTED",
      `You already have ${maximum} API tokens: revoke one that you no longer need`,
    );
  }
}

export function apiTokenView(token: ApiToken, trust: Pick<Trust, "now" | "view">): ApiTokenView {
  const { id, name, user, scope, createdAt, expiresAt, node } = token;
  const userName = trust.view.users.get(user)?.name ?? "";
  const state = credentialState(token, trust.view, trust.now());
  return { id, name, userId: user, userName, scope, createdAt, expiresAt, node, state };
}

function requireUser({ principal }: Acting): string {
  if (principal.userId !== null) return principal.userId;
  throw new MeshError("PERMISSION_DENIED", "Only users of this mesh can have API tokens");
}
