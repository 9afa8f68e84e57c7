import type { CallContext } from "@pi-controller/procedures";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { Access, SignatureProblem } from "@pi-controller/schema";
import type { UserSignatures } from "../signatures.ts";
import { refusalOf } from "../signing.ts";

/** Users and their signatures without cryptography. A signature is `USER/DIGEST`, and every user has all rights at first. */
export class TestSignatures {
  /** Replaced by each change, like a trust view. */
  view: object = {};
  readonly #listeners = new Set<() => void>();
  readonly #problems = new Map<string, SignatureProblem>();
  readonly #rights = new Map<string, (access: Access) => boolean>();

  observe(listener: () => void): Unsubscribe {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** A call by this user. */
  signer(user: string): CallContext {
    return {
      requester: { userName: user, userId: user, refusal: (access) => this.#refusal(user, access) },
      correlationId: "test",
      idempotencyKey: undefined,
      timeoutMs: 10_000,
      evidence: async () => user,
      signIntent: async (digest) => `${user}/${digest}`,
    };
  }

  /** Makes all of a user's signatures fail with this problem, or valid again. */
  setProblem(user: string, problem: SignatureProblem | undefined): void {
    if (problem === undefined) this.#problems.delete(user);
    else this.#problems.set(user, problem);
    this.#change();
  }

  setRights(user: string, isAllowed: (access: Access) => boolean): void {
    this.#rights.set(user, isAllowed);
    this.#change();
  }

  /** Creates the verifier of one node, which has accepted nothing yet. */
  forNode(): Pick<UserSignatures, "problemOf" | "wasAccepted"> {
    const accepted = new Set<string>();
    return {
      wasAccepted: async (digest) => accepted.has(digest),
      problemOf: async ({ digest, rights, signature }) => {
        const [user = "", signed] = signature.split("/");
        if (signed !== digest) return "invalid";
        if (this.#problems.has(user)) return this.#problems.get(user);
        if (refusalOf(this.signer(user).requester, rights) !== undefined) return "right-lost";
        accepted.add(digest);
        return undefined;
      },
    };
  }

  #refusal(user: string, access: Access): string | undefined {
    return this.#rights.get(user)?.(access) === false ? "Not allowed" : undefined;
  }

  #change(): void {
    this.view = {};
    for (const listener of this.#listeners) listener();
  }
}
