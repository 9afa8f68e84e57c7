import { readFile } from "node:fs/promises";
import type { SecurityUseCases } from "@pi-controller/access";
import type { SignatureCheck, UserSignatures } from "@pi-controller/feature";
import { ifThere, type Logger, RecentMap, writePrivateFile } from "@pi-controller/runtime";
import type { Access } from "@pi-controller/schema";

/** Enough for a year of several deletions a day. The file stays below 64 KB. */
const MAX_ACCEPTED = 960;
const DIGEST = /^[0-9a-f]{64}$/;

type Security = Pick<SecurityUseCases, "authorize" | "intents">;

/** Creates the checks with which features verify users' signatures. */
export function userSignatures(security: Security, accepted: AcceptedSignatures): UserSignatures {
  return {
    current: (access) => signedBy(security, access),
    accepted: (access) => (signature, digest) =>
      accepted.isGood(digest, () => signedBy(security, access)(signature, digest)),
    former: (access) => signedBy(security, access, "verifyFormer"),
  };
}

/** Creates a check that a signature is valid and that its signer has `access`. */
function signedBy(
  { authorize, intents }: Security,
  access: Access,
  verify: "verifyLasting" | "verifyFormer" = "verifyLasting",
): SignatureCheck {
  return async (signature, digest) => {
    const signer = await intents[verify](signature, digest).catch(() => undefined);
    return signer !== undefined && authorize(signer, access) === undefined;
  };
}

/**
 * Remembers the decisions whose signatures this node has verified, so that they stay valid after the signer logs out or
 * the token expires. A signature that first arrives after that is rejected, because a thief of the token could have
 * backdated it.
 */
export class AcceptedSignatures {
  readonly #path: string;
  readonly #logger: Logger;
  readonly #capacity: number;
  #accepted: Promise<RecentMap<string, true>> | undefined;

  /** @param capacity how many decisions it remembers */
  constructor(path: string, logger: Logger, capacity = MAX_ACCEPTED) {
    this.#capacity = capacity;
    this.#path = path;
    this.#logger = logger;
  }

  /**
   * @param digest the decision's SHA-256, in hexadecimal
   * @param verify checks the signature against the current sessions and rights
   */
  async isGood(digest: string, verify: () => Promise<boolean>): Promise<boolean> {
    this.#accepted ??= this.#read();
    const accepted = await this.#accepted;
    if (accepted.has(digest)) {
      // Marks it as recent, so that decisions that were replaced are forgotten first.
      accepted.set(digest, true);
      return true;
    }
    if (!(await verify())) return false;
    accepted.set(digest, true);
    try {
      await writePrivateFile(this.#path, [...accepted.keys()].join("\n"));
    } catch (error) {
      this.#logger.warn(
        { error },
        "Could not save an accepted user signature, so it may only be valid until the user logs out",
      );
    }
    return true;
  }

  async #read(): Promise<RecentMap<string, true>> {
    const accepted = new RecentMap<string, true>(this.#capacity);
    const text = await ifThere(readFile(this.#path, "utf8")).catch((error: unknown) => {
      this.#logger.warn(
        { error },
        "Could not read the accepted user signatures, so they will be verified again",
      );
      return undefined;
    });
    for (const digest of text?.split("\n") ?? []) if (DIGEST.test(digest)) accepted.set(digest, true);
    return accepted;
  }
}
