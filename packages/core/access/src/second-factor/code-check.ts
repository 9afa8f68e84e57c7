import { SerialQueue } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { MAX_WRONG_CODES, type StatementOf, type Trust, type UserKey } from "@pi-controller/trust";
import { matchingStep, openTotpSecret, parseCode, recoveryCodeHash } from "@pi-controller/trust/totp";
import { timestamp } from "../authentication/principal.ts";
import type { CodeClaims, CodeId } from "./code-claims.ts";
import { Resynchronisation } from "./resynchronisation.ts";
import type { Factor } from "./state.ts";
import { waitAfterWrongCodesMs } from "./wrong-codes.ts";

export interface CodeCheckComponents {
  readonly trust: Pick<Trust, "view" | "sign" | "publish" | "merge" | "now" | "clock">;
  readonly claims: Pick<CodeClaims, "claim">;
  /** This node. */
  readonly node: NodeId;
  /** Called when a wrong code starts a lockout. */
  readonly onCodesLocked: (locked: { readonly address: string; readonly userName: string }) => void;
}

type CodeUse = StatementOf<"code-use">;

const TROUBLESHOOTING = "troubleshooting#my-code-is-refused";

/**
 * Checks one-time codes. That needs the user's key, so only somebody who knows the password can try one, or use up the
 * attempts. Used and wrong codes go into a statement that this key signs, which all nodes get, and none can forge or undo.
 */
export class CodeCheck {
  readonly #components: CodeCheckComponents;
  /** Checks guesses one at a time, so that concurrent ones all count. */
  readonly #guesses = new SerialQueue();
  readonly #resynchronisation = new Resynchronisation();

  constructor(components: CodeCheckComponents) {
    this.#components = components;
  }

  /**
   * Checks a code from the app or a recovery code, and uses it up.
   *
   * @returns which of the two it was
   * @throws MeshError UNAUTHENTICATED naming `code`; RESOURCE_EXHAUSTED with `retryAfterMs`; FAILED_PRECONDITION for a code
   *   from the app while this node does not know the time
   */
  async use(key: UserKey, factor: Factor, typed: string, address: string): Promise<"totp" | "recovery"> {
    const code = parseCode(typed);
    // A malformed code is a typo, and does not count as a guess.
    if (code === undefined)
      throw codeError("enter the 6 digits from your authenticator app, or a recovery code of 12 characters");
    if (code.kind === "totp") {
      const step = await this.#guesses.run(() => this.#guess(key, factor, code.text, address));
      await this.claim(key, factor, step);
    } else {
      // Recovery codes need neither a clock nor a limit, so they work when the others do not.
      const hash = recoveryCodeHash(key.seed, code.text);
      if (!factor.recoveryCodes.includes(hash))
        throw codeError("this is not one of your current recovery codes");
      await this.claim(key, factor, hash);
    }
    return code.kind;
  }

  /**
   * Checks the first code of a new secret. There is no limit, because the caller knows the secret.
   *
   * @returns its time step, for `claim`
   * @throws MeshError as `use`
   */
  firstStep(secret: string, typed: string): number {
    const code = parseCode(typed);
    if (code?.kind !== "totp") throw codeError("enter the 6 digits from your authenticator app");
    const step = matchingStep(secret, code.text, this.#times());
    if (step === undefined) throw this.#wrongCode("correct the clock");
    return step;
  }

  /** Uses up a right code. @throws MeshError UNAUTHENTICATED if it has been used on this node or a connected one */
  async claim(key: UserKey, factor: Factor, value: CodeId["value"]): Promise<void> {
    const isStep = typeof value === "number";
    const record = () =>
      this.#record(key, factor, ({ recoveryCodes, step }) =>
        isStep ? { step: Math.max(step, value) } : { recoveryCodes: [...recoveryCodes, value] },
      );
    if (await this.#components.claims.claim({ user: key.user.id, factor: factor.id, value }, record)) return;
    throw codeError(
      isStep
        ? "this code has already been used: wait for the next one"
        : "this recovery code has already been used",
    );
  }

  async #guess(key: UserKey, factor: Factor, code: string, address: string): Promise<number> {
    const { onCodesLocked, trust } = this.#components;
    const retryAfterMs = this.#waitMs(key, factor);
    if (retryAfterMs > 0) {
      const message = "Too many wrong codes: wait, or use a recovery code";
      throw new MeshError("RESOURCE_EXHAUSTED", message, {
        retryAfterMs,
        manual: TROUBLESHOOTING,
        reason: "RATE_LIMITED",
      });
    }
    const step = await this.#stepOf(key, factor, code);
    if (step !== undefined) return step;
    await this.#record(key, factor, ({ wrong }) => ({
      wrong: { ...wrong, at: [...wrong.at, timestamp(trust.now())].slice(-MAX_WRONG_CODES) },
    }));
    if (this.#waitMs(key, factor) > 0) onCodesLocked({ address, userName: key.user.name });
    throw this.#wrongCode(
      trust.clock.isConfirmed() ? "use a recovery code" : "enter its next code too, or use a recovery code",
    );
  }

  async #stepOf({ seed }: UserKey, { id, sealedSecret }: Factor, code: string): Promise<number | undefined> {
    const { clock } = this.#components.trust;
    const secret = openTotpSecret(seed, id, sealedSecret);
    if (clock.isConfirmed()) return matchingStep(secret, code, this.#times());
    const step = clock.status().basis === "unknown" ? undefined : matchingStep(secret, code, this.#times());
    return step ?? this.#resynchronisation.stepOf({ id, secret }, code, clock.now());
  }

  #waitMs(key: UserKey, factor: Factor): number {
    const credentialVersion = this.#credentialVersion(key);
    const wrongAtMs = this.#usesOf(key, factor)
      .filter(({ wrong }) => wrong.credentialVersion === credentialVersion)
      .flatMap(({ wrong }) => wrong.at.map((at) => Date.parse(at)));
    return Math.ceil(waitAfterWrongCodesMs(wrongAtMs, this.#components.trust.now()));
  }

  /** This node's time and the majority's, which may be two steps apart before a clock counts as wrong. */
  #times(): readonly number[] {
    const { clock } = this.#components.trust;
    if (clock.status().basis !== "unknown") return [clock.now(), clock.agreedNow() ?? clock.now()];
    throw new MeshError(
      "FAILED_PRECONDITION",
      "This node does not know the time, so it cannot check codes from an app: use a recovery code, or another node",
      { manual: TROUBLESHOOTING },
    );
  }

  /** Names the time, because a node without others cannot notice that its clock is wrong. */
  #wrongCode(remedy: string): MeshError {
    const time = timestamp(this.#components.trust.now()).slice(0, 19).replace("T", " ");
    return codeError(`wrong code. This node's time is ${time} UTC; if your phone disagrees, ${remedy}`);
  }

  /** Publishes a change of this node's statement. */
  async #record(
    key: UserKey,
    factor: Factor,
    change: (before: Pick<CodeUse, "recoveryCodes" | "step" | "wrong">) => Partial<CodeUse>,
  ): Promise<void> {
    const { node, trust } = this.#components;
    const credentialVersion = this.#credentialVersion(key);
    const own = this.#usesOf(key, factor).find((use) => use.node === node);
    const before = {
      step: own?.step ?? 0,
      recoveryCodes: own?.recoveryCodes.filter((hash) => factor.recoveryCodes.includes(hash)) ?? [],
      wrong: own?.wrong.credentialVersion === credentialVersion ? own.wrong : { credentialVersion, at: [] },
    };
    const use = { kind: "code-use", user: key.user.id, node, factor: factor.id } as const;
    const envelope = trust.sign({ ...use, ...before, ...change(before) }, [key]);
    try {
      await trust.publish([envelope]);
    } catch (error) {
      // People have to log in to deal with a full disk, and a merged statement applies even if it cannot be saved.
      if (!(error instanceof MeshError) || (await trust.merge([envelope])).rejected.length > 0) throw error;
    }
  }

  #usesOf({ user }: UserKey, { id }: Factor): readonly CodeUse[] {
    return this.#components.trust.view.codeUses.get(user.id)?.filter(({ factor }) => factor === id) ?? [];
  }

  #credentialVersion({ user }: UserKey): number {
    return this.#components.trust.view.credentials.get(user.id)?.version ?? 0;
  }
}

function codeError(message: string): MeshError {
  const sentence = message.charAt(0).toUpperCase() + message.slice(1);
  return new MeshError("UNAUTHENTICATED", sentence, {
    fields: [{ field: "code", message }],
    manual: TROUBLESHOOTING,
  });
}
