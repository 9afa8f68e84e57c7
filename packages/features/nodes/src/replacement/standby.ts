import { hash } from "node:crypto";
import { Reconciler, SingleTimer } from "@pi-controller/runtime";
import { type NodeId, parseJson, type Rule } from "@pi-controller/schema";
import type { ReplacementComponents } from "./ports.ts";
import { DEPOSIT, type FormerNode, type Grant, grantSchema, isUnderway, WITHDRAW } from "./records.ts";

const CHECK_MS = 5_000;
const REQUEST_TIMEOUT_MS = 2_000;
/** How long a new grant waits for its record, which travels separately. */
const RECORD_WAIT_MS = 60_000;

/** No step needs these. Renewing a signature, or moving a job with a role, can need almost any other right. */
const UNNEEDED_RESOURCES: readonly string[] = [
  "api-tokens",
  "audit",
  "client-certificates",
  "join-tokens",
  "kubeconfigs",
  "pending-nodes",
  "sessions",
  "terminals",
  "users",
];

/** Describes the API token in a grant. Its scope also keeps it from changing any credentials. */
export function tokenTerms(
  { name }: FormerNode,
  accessModel: { readonly resources: readonly string[] },
): { name: string; expiresInDays: number; scope: Rule[] } {
  const resources = accessModel.resources.filter((each) => !UNNEEDED_RESOURCES.includes(each));
  return { name: `Replacement of ${name}`, expiresInDays: 1, scope: [{ verbs: ["*"], resources }] };
}

/** See `Grant.digest`. */
export function grantDigest({ name, node, progress, saved }: FormerNode): string {
  const { keepName, newNode, stolen } = progress ?? {};
  return hash("sha256", JSON.stringify([node, name, newNode, stolen, keepName, saved]));
}

/**
 * Continues the interrupted replacements in which this is the new node. Their tokens never reach a card, because a thief could
 * backdate signatures with one even after its expiry. To outlast a restart, they are sealed, and kept in the other nodes' memory.
 */
export class Standby {
  readonly #components: ReplacementComponents;
  readonly #resume: (former: FormerNode, grant: Grant) => Promise<void>;
  /** By the old node. `waitsUntilMs` is monotonic. */
  readonly #held = new Map<NodeId, { readonly grant: Grant; readonly waitsUntilMs: number }>();
  readonly #reconciler: Reconciler;
  readonly #timer: SingleTimer;

  /** @param resume continues a replacement, unless it is running somewhere */
  constructor(
    components: ReplacementComponents,
    resume: (former: FormerNode, grant: Grant) => Promise<void>,
  ) {
    this.#components = components;
    this.#resume = resume;
    this.#timer = new SingleTimer(components.clock, () => this.#reconciler.trigger());
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#check(),
      failureMessage: "Could not continue a node's replacement",
    });
  }

  /** Checks regularly, until no replacement is underway. */
  watch(): void {
    if (!this.#reconciler.isStopped) this.#timer.ensure(CHECK_MS);
  }

  stop(): void {
    this.#reconciler.stop();
    this.#timer.cancel();
  }

  /** @throws MeshError UNAUTHENTICATED if this node could not use the token */
  async accept(grant: Grant): Promise<void> {
    await this.#components.callWith(grant.token, grant.correlationId);
    this.#held.set(grant.oldNode, {
      grant,
      waitsUntilMs: this.#components.clock.monotonic() + RECORD_WAIT_MS,
    });
    this.watch();
    await this.#deposit();
  }

  async #check(): Promise<void> {
    const { clock, nodes, records } = this.#components;
    const own = (await records.read()).inEffect.filter(
      (former) => isUnderway(former) && former.progress?.newNode === nodes.self,
    );
    if (own.some(({ node }) => !this.#held.has(node))) await this.#withdraw();
    const hadGrants = this.#held.size > 0;
    const attempts: (() => Promise<void>)[] = [];
    for (const [oldNode, { grant, waitsUntilMs }] of this.#held) {
      const former = own.find((each) => grantDigest(each) === grant.digest);
      if (former !== undefined) attempts.push(() => this.#resume(former, grant));
      else if (clock.monotonic() >= waitsUntilMs) this.#held.delete(oldNode);
    }
    // Each time, as the others forget it when they restart.
    if (hadGrants) await this.#deposit();
    await Promise.all(attempts.map((attempt) => attempt()));
    if (own.length > 0 || this.#held.size > 0) this.watch();
  }

  async #deposit(): Promise<void> {
    const grants = [...this.#held.values()].map(({ grant }) => grant);
    await this.#askOthers(
      DEPOSIT,
      grants.length === 0 ? "" : this.#components.vault.seal(JSON.stringify(grants)),
    );
  }

  async #withdraw(): Promise<void> {
    for (const grant of (await this.#askOthers(WITHDRAW, "")).flatMap((sealed) => this.#open(sealed)))
      if (!this.#held.has(grant.oldNode)) this.#held.set(grant.oldNode, { grant, waitsUntilMs: 0 });
  }

  #open(sealed: string): Grant[] {
    try {
      return grantSchema.array().parse(parseJson(this.#components.vault.open(sealed)));
    } catch {
      // That node has none, or has made one up.
      return [];
    }
  }

  /** @returns the answers of those that gave one */
  async #askOthers(method: string, text: string): Promise<string[]> {
    const { network, nodes } = this.#components;
    const others = nodes.all().filter((node) => node !== nodes.self && nodes.isAlive(node));
    const results = await Promise.allSettled(
      others.map((node) =>
        network.request(node, method, Buffer.from(text), { timeoutMs: REQUEST_TIMEOUT_MS }),
      ),
    );
    return results.flatMap((each) =>
      each.status === "fulfilled" ? [Buffer.from(each.value).toString()] : [],
    );
  }
}
