import type { CallContext, Requester, UserEvidence } from "@pi-controller/procedures";
import type { Unsubscribe } from "@pi-controller/runtime";
import { type Access, MeshError, type NodeId, type SignatureProblem } from "@pi-controller/schema";
import type { UserSignatures } from "../signatures.ts";
import { refusalOf } from "../signing.ts";

/** The node to which a user is connected. */
interface Login {
  readonly node: NodeId;
  /** Unix time in ms. */
  readonly now: () => number;
}

/**
 * Users and their signatures without cryptography. Every user has all rights at first. A signature is `USER/DIGEST`, followed
 * by `/NODE/EXPIRY/SERIAL` if it was made on a node. The serial counts how often the user's logins had been ended.
 */
export class TestSignatures {
  /** Replaced by each change, like a trust view. */
  view: object = {};
  readonly #listeners = new Set<() => void>();
  readonly #problems = new Map<string, SignatureProblem>();
  readonly #rights = new Map<string, (access: Access) => boolean>();
  readonly #loginSerials = new Map<string, number>();
  readonly #removedNodes = new Set<NodeId>();
  readonly #stolenUsers = new Set<string>();
  readonly #made = new Set<string>();
  /** The signatures that have outlived their users, each with its signer as they were. */
  readonly #kept = new Map<string, Requester>();

  observe(listener: () => void): Unsubscribe {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** A call by this user. */
  signer(user: string, login?: Login): CallContext {
    return {
      requester: this.#requester(user),
      correlationId: "test",
      idempotencyKey: undefined,
      timeoutMs: 10_000,
      evidence: async () => user,
      signIntent: async (digest, validForMs) => {
        const origin = login ? [login.node, login.now() + validForMs, this.#loginSerialOf(user)] : [];
        const signature = [user, digest, ...origin].join("/");
        this.#made.add(signature);
        return signature;
      },
    };
  }

  /** Makes all of a user's signatures fail with this problem, or valid again. */
  setProblem(user: string, problem: SignatureProblem | undefined): void {
    if (problem === undefined) this.#problems.delete(user);
    else this.#problems.set(user, problem);
    this.notify();
  }

  /** What the user has validly signed so far stays valid, with their present rights. Later signatures fail. */
  removeUser(user: string): void {
    const signer = requesterOf(user, this.#rights.get(user));
    for (const signature of this.#made) {
      const signed = parse(signature);
      if (signed.user === user && this.#problemOf(signature, signed.digest) === undefined)
        this.#kept.set(signature, signer);
    }
    this.setProblem(user, "user-removed");
  }

  removeAsStolen(user: string): void {
    for (const [signature, { userId }] of this.#kept) if (userId === user) this.#kept.delete(signature);
    this.#stolenUsers.add(user);
    this.setProblem(user, "user-removed");
  }

  /** Makes the signatures that a user has made on any node so far fail with `login-ended`. Later ones are valid. */
  endLogins(user: string): void {
    this.#loginSerials.set(user, this.#loginSerialOf(user) + 1);
    this.notify();
  }

  setRights(user: string, isAllowed: (access: Access) => boolean): void {
    this.#rights.set(user, isAllowed);
    this.notify();
  }

  /** Makes the signatures that were made on this node fail. */
  removeNode(node: NodeId): void {
    this.#removedNodes.add(node);
    this.notify();
  }

  /** Simulates a change of users, rights or members, so that signatures are verified again. */
  notify(): void {
    this.view = {};
    for (const listener of this.#listeners) listener();
  }

  /** Creates the verifier of one node, which has accepted nothing yet. */
  forNode(): Pick<UserSignatures, "problemOf" | "wasAccepted"> {
    const accepted = new Set<string>();
    return {
      wasAccepted: async (digest) => accepted.has(digest),
      problemOf: async ({ authorName, digest, rights, signature }) => {
        const problem = this.#problemOf(signature, digest);
        if (problem !== undefined) return problem;
        const signer = this.#kept.get(signature) ?? this.#requester(parse(signature).user);
        if (refusalOf(signer, rights) !== undefined) return "right-lost";
        if (authorName !== undefined && authorName !== signer.userName) return "invalid";
        accepted.add(digest);
        return undefined;
      },
    };
  }

  /** Verifies forwarded calls and signed intents. @param now Unix time in ms */
  evidence(now: () => number): UserEvidence {
    const isRemoved = (user: string) => this.#problems.get(user) === "user-removed";
    return {
      verify: async (user) => {
        if (isRemoved(user)) throw new MeshError("UNAUTHENTICATED", `The user ${user} no longer exists`);
        return this.#requester(user);
      },
      verifyIntent: async (signature, digest, options) => {
        const { expiresAtMs, user } = parse(signature);
        const isExpired = options?.isLasting !== true && (now() > expiresAtMs || isRemoved(user));
        if (isExpired || this.#problemOf(signature, digest) !== undefined)
          throw new MeshError("UNAUTHENTICATED", "The signature is not valid");
        return this.#kept.get(signature) ?? this.#requester(user);
      },
      recallIntent: (signature) => {
        const { node, user } = parse(signature);
        const signer = this.#kept.get(signature) ?? (isRemoved(user) ? undefined : this.#requester(user));
        const lapse = this.#problems.get(user) === "credential-revoked" ? "revoked" : "gone";
        const credential = this.#problems.has(user) && !this.#kept.has(signature) ? lapse : "valid";
        // Roles have no rules here, so only an admin holds one.
        const holdsRole = () =>
          signer !== undefined && signer.refusal({ verb: "update", resource: "mesh" }) === undefined;
        return {
          signer,
          credential,
          holdsRole,
          userId: user,
          node,
          isUserStolen: this.#stolenUsers.has(user),
          isNodeTrusted: !this.#removedNodes.has(node),
        };
      },
    };
  }

  #problemOf(signature: string, digest: string): SignatureProblem | undefined {
    const signed = parse(signature);
    if (signed.digest !== digest) return "invalid";
    if (this.#removedNodes.has(signed.node)) return "node-removed";
    if (this.#kept.has(signature)) return undefined;
    const hasLoginEnded = signed.loginSerial < this.#loginSerialOf(signed.user);
    return this.#problems.get(signed.user) ?? (hasLoginEnded ? "login-ended" : undefined);
  }

  #loginSerialOf(user: string): number {
    return this.#loginSerials.get(user) ?? 0;
  }

  #requester(user: string): Requester {
    return requesterOf(user, (access) => this.#rights.get(user)?.(access) !== false);
  }
}

function requesterOf(user: string, isAllowed: (access: Access) => boolean = () => true): Requester {
  return {
    userName: user,
    userId: user,
    refusal: (access) => (isAllowed(access) ? undefined : "Not allowed"),
  };
}

function parse(signature: string) {
  const [user = "", digest = "", node = "", expiry = "Infinity", serial = "Infinity"] = signature.split("/");
  return { user, digest, node, expiresAtMs: Number(expiry), loginSerial: Number(serial) };
}
