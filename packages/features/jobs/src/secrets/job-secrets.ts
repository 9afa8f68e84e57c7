import { hash, randomBytes } from "node:crypto";
import type { MeshContext } from "@pi-controller/feature";
import { answerRequest, askPeer, encodeJson, type IncomingRequest, readPayload } from "@pi-controller/mesh";
import type { CallContext } from "@pi-controller/procedures";
import { errorMessage, RateLimiter, rendezvousOrder } from "@pi-controller/runtime";
import { MeshError, type NodeId, requireNoWait } from "@pi-controller/schema";
import { MAX_KEEPERS, type SecretsBinding, type SecretValues } from "../contract/attachments.ts";
import type { DepositStore } from "./deposit-store.ts";
import {
  type Audience,
  admitLock,
  type Bundle,
  bundleSchema,
  type Deposit,
  depositSecrets,
  type ShareRequest,
  shareMethod,
} from "./messages.ts";
import { combine, type Share, sharesOf, split } from "./shares.ts";

export interface JobSecretsComponents
  extends Pick<MeshContext, "calls" | "clock" | "logger" | "network" | "nodes" | "now" | "trust"> {
  readonly store: Pick<DepositStore, "get" | "update">;
  /** Whether a node's labels match a selector now. */
  readonly matches: (selector: string, node: NodeId) => boolean;
  /** The node that holds a lock, according to a majority of voters. */
  readonly lockHolder: (name: string) => Promise<NodeId | undefined>;
}

export interface SecretsToDistribute {
  readonly jobId: string;
  readonly values: SecretValues;
  readonly audience: Audience;
  /** The latest moment at which a run may start, in mesh time. Standing jobs keep their secrets beyond it. */
  readonly keepUntilMs: number;
}

const NOBODY: Audience = { kind: "nodes", nodes: [] };
/** Long enough for a new job to reach the nodes that hold its secrets, so that they see that it needs them. */
export const MIN_KEEP_MS = 3_600_000;
/** Short, so that a submission can try other keepers within its own deadline. */
const DEPOSIT_TIMEOUT_MS = 2_500;
const SHARE_TIMEOUT_MS = 5_000;
/** Each request may cost a disk read and a majority read of a lock. */
const SHARE_REQUESTS = { perSecond: 50, burst: 200, maxSenders: 1_024 };

/**
 * A job's keepers today: the signed ones that are still members, then the oldest other members. Every node computes the same
 * list without talking to others, and a node that joins displaces nobody.
 */
export function keepersOf(
  { nodes, trust }: Pick<MeshContext, "nodes" | "trust">,
  { keepers }: SecretsBinding,
): readonly NodeId[] {
  const seniority = (node: NodeId) => `${trust.view.members.get(node)?.issuedAt}/${node}`;
  const members = nodes.all().toSorted((one, other) => (seniority(one) < seniority(other) ? -1 : 1));
  return [...new Set([...keepers.filter((node) => members.includes(node)), ...members])].slice(
    0,
    MAX_KEEPERS,
  );
}

/**
 * Brings a job's secrets to the nodes that run it, and to no other. Known targets get them directly. Otherwise three keepers
 * get a share each, and hand it only to a node that may run the job at that moment.
 */
export class JobSecrets {
  readonly #components: JobSecretsComponents;
  readonly #rate = new RateLimiter(SHARE_REQUESTS);

  constructor(components: JobSecretsComponents) {
    this.#components = components;
  }

  /**
   * Stores secrets on other nodes for a job that is about to be signed.
   *
   * @returns the binding that replaces them in the signed job
   * @throws MeshError UNAVAILABLE if neither a target nor two keepers can store them; RESOURCE_EXHAUSTED if they are full
   */
  async distribute(secrets: SecretsToDistribute, call: CallContext): Promise<SecretsBinding> {
    const { audience, jobId, values } = secrets;
    const { nodes, now } = this.#components;
    const salt = randomBytes(32).toString("base64");
    const bundle = encodeJson({ jobId, salt, isFixed: audience.kind !== "lock", values } satisfies Bundle);
    const whole: Deposit = {
      digest: hash("sha256", bundle),
      share: split(bundle),
      audience,
      keepUntilMs: Math.max(secrets.keepUntilMs, now() + MIN_KEEP_MS),
    };
    // A mesh of one node has nobody to share with.
    const targets = audience.kind === "nodes" ? audience.nodes : nodes.all().length === 1 ? [nodes.self] : [];
    const reached = await Promise.all(targets.map((node) => this.#depositAtFirst([node], whole, call)));
    // Targets that have the secrets pass them on to those that were away.
    const holders = reached.filter((node) => node !== undefined).slice(0, MAX_KEEPERS);
    const keepers = holders.length > 0 ? holders : await this.#depositShares(whole, call);
    return { names: Object.keys(values).toSorted(), digest: whole.digest, keepers };
  }

  /**
   * Lets the holder of another lock obtain a job's secrets, for an extra run that a user starts by hand.
   *
   * @throws MeshError UNAVAILABLE if too few keepers are reachable
   */
  async admit(binding: SecretsBinding, lock: string, call: CallContext): Promise<void> {
    const { calls } = this.#components;
    const { digest, keepers } = binding;
    const results = await Promise.allSettled(
      keepersOf(this.#components, binding).map((node) =>
        calls.call(admitLock, { node, digest, lock }, { ...call, timeoutMs: DEPOSIT_TIMEOUT_MS }),
      ),
    );
    if (results.filter(({ status }) => status === "fulfilled").length < Math.min(keepers.length, 2)) {
      throw new MeshError("UNAVAILABLE", "Too few of the nodes that store the job's secrets responded");
    }
  }

  /**
   * Gets the secrets of a job that this node is about to run. If the job needs a lock, this node must hold it.
   *
   * @param binding from the verified job
   * @param lock the name of the lock that it holds, if that was passed to `admit`
   * @throws MeshError UNAVAILABLE if too few keepers hand over their shares, which may pass; PERMISSION_DENIED if the secrets
   *   were given for another job
   */
  async obtain(jobId: string, binding: SecretsBinding, lock?: string): Promise<SecretValues> {
    const { nodes, store } = this.#components;
    const problems: string[] = [];
    // The other keepers may make up for this node's file.
    const own = await store.get(binding.digest).catch((error: unknown) => {
      problems.push(`${nodes.nameOf(nodes.self)}: ${errorMessage(error)}`);
      return undefined;
    });
    const shares = own === undefined ? [] : [own.share];
    const local = combine(shares, binding.digest);
    const bytes = local ?? (await this.#collect(binding, lock, shares, problems));
    const bundle = readPayload(bundleSchema, bytes);
    if (bundle?.jobId !== jobId)
      throw new MeshError("PERMISSION_DENIED", "The secrets belong to another job");
    if (local === undefined && bundle.isFixed) await this.#keepCopy(binding.digest, bytes);
    return bundle.values;
  }

  /**
   * Answers another node's request for this node's share.
   *
   * @throws MeshError NOT_FOUND, PERMISSION_DENIED, RESOURCE_EXHAUSTED, INVALID_ARGUMENT; and as `DepositStore.get`
   */
  async answer({ from, payload }: Pick<IncomingRequest, "from" | "payload">): Promise<Uint8Array> {
    requireNoWait(this.#rate.take(from, this.#components.clock.monotonic()), "Too many requests for secrets");
    return answerRequest(shareMethod, payload, (request) => this.#shareFor(from, request));
  }

  async #shareFor(from: NodeId, request: ShareRequest): Promise<Share> {
    const deposit = await this.#components.store.get(request.digest);
    if (deposit === undefined)
      throw new MeshError("NOT_FOUND", "This node has no share of the job's secrets");
    if (!(await this.#includes(deposit, from, request.lock))) {
      throw new MeshError("PERMISSION_DENIED", "Could not confirm that the requesting node may run the job");
    }
    return deposit.share;
  }

  /** Stores the whole secrets, so that later runs on this node need no keeper. */
  async #keepCopy(digest: string, bundle: Uint8Array): Promise<void> {
    const { logger, now, store } = this.#components;
    const terms = { audience: NOBODY, keepUntilMs: now() + MIN_KEEP_MS };
    await store
      .update(digest, (own) => ({ ...terms, ...own, digest, share: split(bundle) }))
      .catch((error: unknown) => logger.warn({ error }, "Could not store a job's secrets for later runs"));
  }

  async #includes(
    { audience, extraLocks = [] }: Deposit,
    node: NodeId,
    lock: string | undefined,
  ): Promise<boolean> {
    if (audience.kind === "nodes") return audience.nodes.includes(node);
    if (audience.kind === "selector") return this.#components.matches(audience.selector, node);
    const name = lock !== undefined && extraLocks.includes(lock) ? lock : audience.name;
    return (await this.#components.lockHolder(name)) === node;
  }

  async #depositShares(whole: Deposit, call: CallContext): Promise<NodeId[]> {
    const { nodes } = this.#components;
    // Nodes that are not known to be alive come last: a suspect may well answer, and a call to a node that is down fails at
    // once.
    const ordered = rendezvousOrder(`${whole.digest}/`, nodes.all()).toSorted(
      (one, other) => Number(nodes.isAlive(other)) - Number(nodes.isAlive(one)),
    );
    // One iterator for all shares: no node is offered two, not even one whose answer was lost.
    const candidates = ordered.values();
    const failures: unknown[] = [];
    const stored = await Promise.all(
      sharesOf(whole.share).map((share) =>
        this.#depositAtFirst(candidates, { ...whole, share }, call, failures),
      ),
    );
    const keepers = stored.filter((node) => node !== undefined);
    if (keepers.length >= 2) return keepers;
    const full = failures.find((error) => error instanceof MeshError && error.code === "RESOURCE_EXHAUSTED");
    if (full !== undefined)
      throw new MeshError("RESOURCE_EXHAUSTED", `Could not store the job's secrets: ${errorMessage(full)}`);
    throw new MeshError(
      "UNAVAILABLE",
      "Could not store the job's secrets: this requires a node that will run the job, or two available nodes that support jobs",
    );
  }

  /** @param failures gets the error of each candidate that fails. @returns the first that stored the deposit */
  async #depositAtFirst(
    candidates: Iterable<NodeId>,
    deposit: Deposit,
    call: CallContext,
    failures: unknown[] = [],
  ): Promise<NodeId | undefined> {
    const { calls, logger } = this.#components;
    for (const node of candidates) {
      try {
        await calls.call(depositSecrets, { node, deposit }, { ...call, timeoutMs: DEPOSIT_TIMEOUT_MS });
        return node;
      } catch (error) {
        failures.push(error);
        logger.debug({ error, node }, "Could not store a job's secrets on a node");
      }
    }
    return undefined;
  }

  /** Adds to `shares` and `problems`, which start with those of this node. */
  async #collect(
    binding: SecretsBinding,
    lock: string | undefined,
    shares: Share[],
    problems: string[],
  ): Promise<Buffer> {
    const { nodes } = this.#components;
    const request = { digest: binding.digest, lock };
    const keepers = keepersOf(this.#components, binding);
    // A node that was admitted under a wrong clock can displace a keeper, which still has its share.
    const hasChanged = keepers.some((node) => !binding.keepers.includes(node));
    const others = nodes.all().filter((node) => hasChanged && !keepers.includes(node) && nodes.isAlive(node));
    const secret =
      (await this.#ask(keepers, request, shares, problems)) ?? (await this.#ask(others, request, shares, []));
    if (secret !== undefined) return secret;
    const reasons =
      problems.length > 0 ? problems.toSorted().join("; ") : "their shares are missing or damaged";
    const down = keepers.filter((keeper) => !nodes.isAlive(keeper)).map((keeper) => nodes.nameOf(keeper));
    const hasLostKeeper = binding.keepers.some((node) => !keepers.includes(node));
    const lost = hasLostKeeper
      ? ". One of them has left the mesh: submit the job again with its secrets"
      : "";
    const advice =
      down.length === 0 ? lost : `. Start ${down.join(" or ")}, or submit the job again with its secrets`;
    throw new MeshError(
      "UNAVAILABLE",
      `Could not fetch the job's secrets from the nodes that store them (${reasons})${advice}`,
    );
  }

  /** Asks the nodes at once, and returns as soon as their shares suffice. It adds to `shares` and `problems`. */
  #ask(
    keepers: readonly NodeId[],
    request: ShareRequest,
    shares: Share[],
    problems: string[],
  ): Promise<Buffer | undefined> {
    const { network, nodes } = this.#components;
    const { promise, resolve } = Promise.withResolvers<Buffer | undefined>();
    const ask = async (keeper: NodeId): Promise<void> => {
      try {
        shares.push(await askPeer(network, keeper, shareMethod, request, { timeoutMs: SHARE_TIMEOUT_MS }));
        const secret = combine(shares, request.digest);
        if (secret !== undefined) resolve(secret);
      } catch (error) {
        problems.push(`${nodes.nameOf(keeper)}: ${errorMessage(error)}`);
      }
    };
    void Promise.all(keepers.filter((keeper) => keeper !== nodes.self).map(ask)).then(() =>
      resolve(undefined),
    );
    return promise;
  }
}
