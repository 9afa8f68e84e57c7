import { randomUUID } from "node:crypto";
import { type Clock, type Logger, SerialQueue } from "@pi-controller/runtime";
import { MeshError, type PiLogin, requireNoWait } from "@pi-controller/schema";
import { equalBytes, utf8 } from "../../crypto/index.ts";
import { settingOf, unixCrypt } from "../../crypto/unix-crypt.ts";
import { AddressLimit } from "../../limits/attempts.ts";
import { codePolicy } from "../pending/attempt-limits.ts";
import { alreadyMember, type MeshBinding } from "../pending/mesh-binding.ts";
import {
  type LoginRefusal,
  loginRefused,
  MAX_LOGIN_GUESSES,
  normalUserName,
  refuseWellKnown,
  wellKnownPasswords,
  wrongLogin,
} from "./login-rules.ts";

/** A user of the machine, with the hash from /etc/shadow. */
export interface HashedLogin {
  readonly userName: string;
  readonly hash: string;
}

/** Port: reads the login of the machine's owner; null while there is none. */
export type ReadOwnerLogin = () => Promise<HashedLogin | null>;

interface Components {
  readonly clock: Pick<Clock, "monotonic">;
  readonly logger: Logger;
  readonly binding: Pick<MeshBinding, "meshId">;
  readonly readOwnerLogin: ReadOwnerLogin;
}

interface Owner extends HashedLogin {
  readonly setting: string;
}

type Refused = { readonly refusal: LoginRefusal };

const MAX_WAITING = 16;

/**
 * Guards the login of an unclaimed Pi, for the set-up page and the mesh port together.
 *
 * Unlike a set-up code, a password can be guessed, so there is a fixed number of guesses for all addresses. A stranger who uses
 * them up stops the owner too, but only until the owner restarts the Pi. Attempts run one at a time, so that none slips past a
 * limit, and each reads the login again, because Imager's settings may be applied or the password changed at any time.
 */
export class LoginGate {
  readonly #components: Components;
  readonly #addresses: AddressLimit;
  readonly #queue = new SerialQueue({
    maxWaiting: MAX_WAITING,
    refusal: () => new MeshError("RESOURCE_EXHAUSTED", "Too many logins at once", { retryAfterMs: 1_000 }),
  });
  #guesses = 0;
  /** The last verdict of `#isWellKnown`, which takes a small Pi seconds. */
  #judged: (HashedLogin & { readonly isWellKnown: boolean }) | undefined;

  constructor(components: Components) {
    this.#components = components;
    this.#addresses = new AddressLimit(components, { policy: codePolicy });
  }

  /**
   * Checks a login that was typed on the set-up page.
   *
   * @throws MeshError INVALID_ARGUMENT naming `piPassword`, RESOURCE_EXHAUSTED while the address is locked out,
   *   FAILED_PRECONDITION if no login can claim the node
   */
  async check(login: PiLogin, address: string): Promise<void> {
    refuseWellKnown(login);
    await this.#queue.run(async () => {
      const owner = await this.#requireOwner(address);
      const [hash = ""] = await unixCrypt(owner.setting, [login.piPassword]);
      if (equalBytes(utf8(hash), utf8(owner.hash)) && normalUserName(login.piUser) === owner.userName) return;
      this.#countGuess(address);
      throw wrongLogin();
    });
  }

  /** Tells a member how to hash the password, or why it need not try. @throws MeshError RESOURCE_EXHAUSTED */
  describe(address: string): Promise<{ readonly setting: string } | Refused> {
    return this.#queue.run(async () => {
      const owner = await this.#findOwner(address);
      if ("refusal" in owner) return owner;
      // Now, while the member is prepared to wait.
      await this.#isWellKnown(owner);
      return { setting: owner.setting };
    });
  }

  /**
   * Counts a guess, and returns the login for one key exchange, in which this node cannot tell right from wrong.
   *
   * @throws MeshError as `check`, except for INVALID_ARGUMENT
   */
  lend(address: string): Promise<HashedLogin> {
    return this.#queue.run(async () => {
      const owner = await this.#requireOwner(address);
      const isWellKnown = await this.#isWellKnown(owner);
      this.#countGuess(address);
      // A refusal would tell strangers that the Pi has such a password, so the exchange just fails.
      return { userName: owner.userName, hash: isWellKnown ? randomUUID() : owner.hash };
    });
  }

  async #requireOwner(address: string): Promise<Owner> {
    const owner = await this.#findOwner(address);
    if ("refusal" in owner) throw loginRefused(owner.refusal);
    return owner;
  }

  async #findOwner(address: string): Promise<Owner | Refused> {
    const { binding, readOwnerLogin } = this.#components;
    if (binding.meshId !== undefined) throw alreadyMember();
    if (this.#guesses >= MAX_LOGIN_GUESSES) return { refusal: "too-many-guesses" };
    requireNoWait(this.#addresses.retryAfterMs(address), "Too many wrong passwords from this address");
    const login = await readOwnerLogin();
    const setting = settingOf(login?.hash ?? "");
    if (login === null || setting === undefined) return { refusal: "no-password" };
    return { userName: normalUserName(login.userName), hash: login.hash, setting };
  }

  async #isWellKnown({ hash, setting, userName }: Owner): Promise<boolean> {
    if (this.#judged?.hash === hash && this.#judged.userName === userName) return this.#judged.isWellKnown;
    const isWellKnown = (await unixCrypt(setting, wellKnownPasswords(userName))).includes(hash);
    this.#judged = { hash, userName, isWellKnown };
    return isWellKnown;
  }

  #countGuess(address: string): void {
    this.#addresses.failed(address);
    if (++this.#guesses < MAX_LOGIN_GUESSES) return;
    const message = "Too many wrong passwords: only the set-up code can claim this node until it restarts";
    this.#components.logger.warn({ address }, message);
  }
}
