import { readFile } from "node:fs/promises";
import type { SecurityUseCases } from "@pi-controller/access";
import type { SignatureCheck, UserSignatures } from "@pi-controller/feature";
import { ifThere, type Logger, RecentMap, writePrivateFile } from "@pi-controller/runtime";
import type { Access } from "@pi-controller/schema";

/** A year of deletions, some a day. The file stays below 64 KB. */
const MAX_ACCEPTED = 960;
const DIGEST = /^[0-9a-f]{64}$/;

type Security = Pick<SecurityUseCases, "authorize" | "intents">;

/** Checks of what users have signed, by what security knows of them. */
export function userSignatures(security: Security, accepted: AcceptedSignatures): UserSignatures {
  return {
    current: (access) => signedBy(security, access),
    accepted: (access) => (signature, digest) =>
      accepted.isGood(digest, () => signedBy(security, access)(signature, digest)),
    former: (access) => signedBy(security, access, "verifyFormer"),
  };
}

/** Whether the user who has signed something has a right. */
export function signedBy(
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
 * What this node has once found signed by a user who may decide it. That goes on counting when the login or the token that it was signed with
 * is gone, as people log out and tokens expire. A signature that comes only then proves nothing: a thief
 * of the token could date it back.
 */
export class AcceptedSignatures {
  readonly #path: string;
  readonly #logger: Logger;
  #accepted: Promise<RecentMap<string, true>> | undefined;

  constructor(path: string, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
  }

  /**
   * @param digest SHA-256 of all that was decided, hexadecimal
   * @param verify whether somebody stands behind it now
   */
  async isGood(digest: string, verify: () => Promise<boolean>): Promise<boolean> {
    this.#accepted ??= this.#read();
    const accepted = await this.#accepted;
    if (accepted.has(digest)) return true;
    if (!(await verify())) return false;
    accepted.set(digest, true);
    try {
      await writePrivateFile(this.#path, [...accepted.keys()].join("\n"));
    } catch (error) {
      this.#logger.warn({ error }, "Could not note what users have decided: it counts until they log out");
    }
    return true;
  }

  async #read(): Promise<RecentMap<string, true>> {
    const accepted = new RecentMap<string, true>(MAX_ACCEPTED);
    const text = await ifThere(readFile(this.#path, "utf8")).catch((error: unknown) => {
      this.#logger.warn({ error }, "Could not read what users have decided: it is checked again");
      return undefined;
    });
    for (const digest of text?.split("\n") ?? []) if (DIGEST.test(digest)) accepted.set(digest, true);
    return accepted;
  }
}
