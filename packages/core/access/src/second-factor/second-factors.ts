import type { IncomingRequest } from "@pi-controller/mesh";
import {
  type CodeConfirmation,
  type Confirmation,
  MeshError,
  type RecoveryCodes,
  type SecondFactorConfirmation,
  type SecondFactorPolicy,
  type SecondFactorPolicyChange,
  type SecondFactorRequirement,
  type SecondFactorSetup,
  type SecondFactorStatus,
} from "@pi-controller/schema";
import { type Keyring, newTokenId, type StatementOf, type Trust, type UserKey } from "@pi-controller/trust";
import { newRecoveryCodes, newTotpSecret, otpauthUri, sealTotpSecret } from "@pi-controller/trust/totp";
import { timestamp } from "../authentication/principal.ts";
import type { Acting } from "../caller.ts";
import type { ChangeGate } from "../gateway/change-gate.ts";
import type { Sessions } from "../sessions/sessions.ts";
import { withOwnAuthority } from "../users/user-rules.ts";
import { CodeCheck, type CodeCheckComponents } from "./code-check.ts";
import { CodeClaims, type CodeClaimsComponents } from "./code-claims.ts";
import { type Factor, factorOf, isRequiredOf, unusedRecoveryCodes } from "./state.ts";

type Origin = Pick<Acting, "address" | "correlationId">;

export interface SecondFactorsComponents
  extends Omit<CodeClaimsComponents, "trust">,
    Pick<CodeCheckComponents, "onCodesLocked"> {
  readonly trust: Trust;
  readonly keyring: Keyring;
  readonly gate: Pick<ChangeGate, "noteCode">;
  readonly sessions: Pick<Sessions, "publishKeepingSession">;
  readonly onUserChanged: (
    changed: { readonly userName: string; readonly change: string },
    origin: Origin,
  ) => void;
  readonly onRequirementChanged: (
    changed: { readonly requiredOf: SecondFactorRequirement },
    origin: Origin,
  ) => void;
}

const GUIDE = "guides/users#add-a-second-factor";
/**
 * Lets an admin's reset beat this many concurrent changes by the user. The version of a new factor counts seconds, and a larger
 * lead would let an old reset remove it.
 */
const RESET_LEAD = 20;
const STRICTNESS: readonly SecondFactorRequirement[] = ["nobody", "admins", "everybody"];

/** Users' second factors, and who must have one. Users sign their own; the authority signs resets and the requirement. */
export class SecondFactors {
  readonly #components: SecondFactorsComponents;
  readonly #claims: CodeClaims;
  readonly #codes: CodeCheck;

  constructor(components: SecondFactorsComponents) {
    this.#components = components;
    this.#claims = new CodeClaims(components);
    this.#codes = new CodeCheck({ ...components, claims: this.#claims, node: components.network.self });
  }

  /** Checks a code of a user whose password was right, and uses it up. @throws MeshError as `CodeCheck.use` */
  async useCode(key: UserKey, factor: Factor, code: string, origin: Origin): Promise<void> {
    if ((await this.#codes.use(key, factor, code, origin.address)) === "totp") return;
    const left = unusedRecoveryCodes(key.user.id, this.#components.trust.view).length;
    this.#tell(key.user, `recovery code used, ${left} left`, origin);
  }

  /** Handles the request `CLAIM_METHOD` of another node. */
  answerClaim(request: IncomingRequest): Promise<Uint8Array> {
    return this.#claims.answer(request);
  }

  status(acting: Acting): SecondFactorStatus {
    const { view } = this.#components.trust;
    const user = this.#caller(acting);
    return {
      enabledAt: factorOf(user.id, view)?.enabledAt ?? null,
      recoveryCodesLeft: unusedRecoveryCodes(user.id, view).length,
      isRequired: isRequiredOf(user, view),
    };
  }

  /** Generates a secret for the user's app. Nothing is stored until `confirm`. @throws MeshError ALREADY_EXISTS */
  async begin(acting: Acting): Promise<SecondFactorSetup> {
    const { meshDisplayName, meshName } = this.#components.trust.view;
    const user = this.#caller(acting);
    this.#requireNone(user);
    const secret = newTotpSecret();
    const uri = otpauthUri(secret, {
      issuer: `Pi-Controller ${meshDisplayName ?? meshName}`,
      account: user.name,
    });
    return { secret, uri, olderNodes: [] };
  }

  /** Turns the factor on, which ends the user's other sessions. @throws MeshError ALREADY_EXISTS, and as `CodeCheck.use` */
  async confirm(
    { code, password, secret }: SecondFactorConfirmation,
    acting: Acting,
  ): Promise<RecoveryCodes> {
    const { keyring, sessions, trust } = this.#components;
    const user = this.#caller(acting);
    const key = await keyring.unlockUser({ id: user.id }, password);
    this.#requireNone(user);
    const step = this.#codes.firstStep(secret, code);
    const id = newTokenId();
    const { codes, hashes } = newRecoveryCodes(key.seed);
    const sealedSecret = sealTotpSecret(key.seed, id, secret);
    const factor = { id, enabledAt: timestamp(trust.now()), sealedSecret, recoveryCodes: hashes };
    await this.#codes.claim(key, factor, step);
    // Another request may have been faster.
    this.#requireNone(user);
    // A password reset voids the user's statement, and the count starts again. An admin's earlier reset of the factor stays
    // valid, and must not win if some node still has it. The right code has just shown that the time is right.
    const version = Math.max(trust.nextVersion(`second-factor/${user.id}`), Math.floor(trust.now() / 1_000));
    const envelope = trust.sign(
      { kind: "second-factor", version, user: user.id, factor, sessionsSince: version },
      [key],
    );
    await sessions.publishKeepingSession(envelope, key, acting, { secondFactorVersion: version });
    this.#components.gate.noteCode(acting.principal);
    this.#tell(user, "second factor turned on", acting);
    return { recoveryCodes: codes };
  }

  /** Lets the caller's session or token make sensitive changes for a while. @throws MeshError as `disable` */
  async verify({ code, password }: CodeConfirmation, acting: Acting): Promise<void> {
    const { gate, keyring } = this.#components;
    const user = this.#caller(acting);
    const { factor } = this.#requireFactor(user);
    await this.useCode(await keyring.unlockUser({ id: user.id }, password), factor, code, acting);
    gate.noteCode(acting.principal);
  }

  /** @throws MeshError FAILED_PRECONDITION without a factor, and as `CodeCheck.use` */
  async disable(confirmation: CodeConfirmation, acting: Acting): Promise<void> {
    const key = await this.#change(confirmation, acting, () => null);
    this.#tell(key.user, "second factor turned off", acting);
  }

  /** Replaces all recovery codes. @throws MeshError as `disable` */
  async renewRecoveryCodes(confirmation: CodeConfirmation, acting: Acting): Promise<RecoveryCodes> {
    const recoveryCodes: string[] = [];
    const key = await this.#change(confirmation, acting, (factor, { seed }) => {
      const { codes, hashes } = newRecoveryCodes(seed);
      recoveryCodes.push(...codes);
      return { ...factor, recoveryCodes: hashes };
    });
    this.#tell(key.user, "recovery codes renewed", acting);
    return { recoveryCodes };
  }

  /** Removes another user's factor, and ends their sessions. @throws MeshError NOT_FOUND, FAILED_PRECONDITION */
  async reset(id: string, { password }: Confirmation, acting: Acting): Promise<void> {
    const { keyring, trust } = this.#components;
    const user = trust.view.users.get(id);
    if (user === undefined) throw new MeshError("NOT_FOUND", "User not found");
    if (id === acting.principal.userId) {
      const message =
        "You cannot reset your own second factor: turn it off with a code, or ask another admin";
      throw new MeshError("FAILED_PRECONDITION", message, { manual: GUIDE });
    }
    this.#requireFactor(user);
    await withOwnAuthority(keyring, acting, password, (authority) => {
      const version = trust.nextVersion(`second-factor/${id}`) + RESET_LEAD;
      return trust.publish([
        trust.sign({ kind: "second-factor", version, user: id, factor: null, sessionsSince: version }, [
          authority,
        ]),
      ]);
    });
    this.#tell(user, "second factor reset", acting);
  }

  async policy(): Promise<SecondFactorPolicy> {
    return { requiredOf: this.#components.trust.view.secondFactorRequiredOf, olderNodes: [] };
  }

  /** @throws MeshError FAILED_PRECONDITION for a stricter rule while the caller has no factor */
  async require(
    { password, requiredOf }: SecondFactorPolicyChange,
    acting: Acting,
  ): Promise<SecondFactorPolicy> {
    const { keyring, onRequirementChanged, trust } = this.#components;
    const before = trust.view.secondFactorRequiredOf;
    await withOwnAuthority(keyring, acting, password, async (authority) => {
      if (requiredOf === before) return;
      if (STRICTNESS.indexOf(requiredOf) > STRICTNESS.indexOf(before)) this.#requireOwnFactor(acting);
      await trust.publish([trust.sign({ kind: "login-policy", secondFactor: requiredOf }, [authority])]);
      onRequirementChanged({ requiredOf }, acting);
    });
    return { requiredOf, olderNodes: [] };
  }

  #requireOwnFactor(acting: Acting): void {
    // With recovery codes, one admin gets in even where a wrong clock keeps everybody from setting up a factor.
    if (factorOf(this.#caller(acting).id, this.#components.trust.view) === undefined)
      throw new MeshError("FAILED_PRECONDITION", "Set up your own second factor first", { manual: GUIDE });
  }

  /** Checks the caller's password and code, and publishes a change of their factor. */
  async #change(
    { code, password }: CodeConfirmation,
    acting: Acting,
    change: (factor: Factor, key: UserKey) => Factor | null,
  ): Promise<UserKey> {
    const { keyring, trust } = this.#components;
    const user = this.#caller(acting);
    const { factor, sessionsSince, version } = this.#requireFactor(user);
    const key = await keyring.unlockUser({ id: user.id }, password);
    await this.useCode(key, factor, code, acting);
    // Otherwise this could undo an admin's reset.
    if (trust.view.secondFactors.get(user.id)?.version !== version)
      throw new MeshError("ABORTED", "Your second factor was changed in the meantime: try again");
    const statement = {
      kind: "second-factor",
      user: user.id,
      factor: change(factor, key),
      sessionsSince,
    } as const;
    await trust.publish([trust.sign(statement, [key])]);
    return key;
  }

  #caller({ principal: { userId } }: Acting): StatementOf<"user"> {
    const user = userId === null ? undefined : this.#components.trust.view.users.get(userId);
    if (user !== undefined) return user;
    throw new MeshError(
      "PERMISSION_DENIED",
      "Only users with a password in this mesh can have a second factor",
    );
  }

  #requireFactor({
    id,
    name,
  }: StatementOf<"user">): StatementOf<"second-factor"> & { readonly factor: Factor } {
    const statement = this.#components.trust.view.secondFactors.get(id);
    if (statement?.factor) return { ...statement, factor: statement.factor };
    throw new MeshError("FAILED_PRECONDITION", `${name} has no second factor`, { manual: GUIDE });
  }

  #requireNone({ id }: StatementOf<"user">): void {
    if (factorOf(id, this.#components.trust.view) === undefined) return;
    throw new MeshError("ALREADY_EXISTS", "You already have a second factor: turn it off first", {
      manual: GUIDE,
    });
  }

  #tell({ name: userName }: StatementOf<"user">, change: string, origin: Origin): void {
    this.#components.onUserChanged({ userName, change }, origin);
  }
}
