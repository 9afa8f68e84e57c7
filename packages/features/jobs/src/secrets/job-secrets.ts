import { isDeepStrictEqual } from "node:util";
import type { FeatureContext } from "@pi-controller/feature";
import {
  type Candidate,
  digestOfSecret,
  type KeptSecret,
  newSalt,
  type Placement,
  Secrets,
  type SecretsContext,
  secretsFormat,
} from "@pi-controller/feature/secrets";
import type { CallContext } from "@pi-controller/procedures";
import {
  attemptEach,
  errorCode,
  errorMessage,
  RateLimiter,
  rendezvousOrder,
  SerialQueue,
  type Service,
  Subscriptions,
} from "@pi-controller/runtime";
import { MeshError, type NodeId, parseJson, requireNoWait } from "@pi-controller/schema";
import { MAX_KEEPERS, type SecretsBinding, type SecretValues } from "../contract/attachments.ts";
import { Sweeper } from "../files/sweeper.ts";
import type { manifest } from "../manifest.ts";
import { FormerShares, jobDigestOf, piecesOf, shareOf } from "../migrations/shares.ts";
import {
  type Audience,
  admitLock,
  type Bundle,
  bundleSchema,
  depositSecrets,
  MAX_EXTRA_LOCKS,
  type StandingSecrets,
  type Terms,
  termsSchema,
} from "./messages.ts";

export interface JobSecretsPorts {
  /** Whether a node's labels match a selector now. */
  readonly matches: (selector: string, node: NodeId) => boolean;
  /** The node that holds a lock, according to a majority of voters. */
  readonly lockHolder: (name: string) => Promise<NodeId | undefined>;
  /** Whether the one-off job that has this lock has finished. */
  readonly hasFinished: (lock: string) => Promise<boolean>;
  /** Whether a job that this node knows still names this hash, as the digest of its secrets or as an input file. */
  readonly isNeeded: (sha256: string) => boolean;
  readonly standingSecrets: () => Promise<readonly StandingSecrets[]>;
}

export type JobSecretsContext = SecretsContext &
  Pick<FeatureContext<typeof manifest>, "calls" | "now" | "state">;

export interface SecretsToDistribute {
  readonly jobId: string;
  readonly values: SecretValues;
  readonly audience: Audience;
  /** The latest moment at which a run may start, in mesh time. Standing jobs keep their secrets beyond it. */
  readonly keepUntilMs: number;
}

export const MAX_DEPOSITS = 2_048;
/** They are in memory, and in one file. */
export const MAX_DEPOSITED_BYTES = 4 * 1024 ** 2;
/** Long enough for a new job to reach the nodes that hold its secrets, so that they see that it needs them. */
const MIN_KEEP_MS = 3_600_000;
/** Short, so that a submission can try other keepers within its own deadline. */
const DEPOSIT_TIMEOUT_MS = 2_500;
/** Each request may cost a majority read of a lock. */
const REQUESTS = { perSecond: 50, burst: 200, maxSenders: 1_024 };

/**
 * Brings a job's secrets to the nodes that run it. Known targets get them directly. Otherwise three keepers stand by, and hand
 * them only to a node that may run the job at that moment.
 */
export class JobSecrets implements Service {
  readonly name = "job secrets";
  readonly secrets: Secrets;
  readonly #components: JobSecretsContext & JobSecretsPorts;
  readonly #shares: FormerShares;
  readonly #rate = new RateLimiter(REQUESTS);
  readonly #changes = new SerialQueue();
  readonly #sweeper: Sweeper;
  readonly #subscriptions = new Subscriptions();
  #standing: readonly StandingSecrets[] = [];

  constructor(components: JobSecretsContext & JobSecretsPorts) {
    const mayFetch = (node: NodeId, { note }: KeptSecret, lock: unknown) => this.#mayFetch(node, note, lock);
    this.#components = components;
    this.secrets = new Secrets(components, {
      name: "jobs",
      file: components.state.open("secrets", secretsFormat),
      prepare: async () => (this.#standing = await components.standingSecrets()),
      placementOf: (secret) => this.#placementOf(secret),
      mayFetch,
      sealedAs: piecesOf,
    });
    this.#shares = new FormerShares({ ...components, mayFetch, secrets: this.secrets });
    this.#sweeper = new Sweeper(components, () => this.#sweep());
  }

  async start(): Promise<void> {
    this.#subscriptions.add(
      this.secrets.observe(() => {
        if (this.secrets.all().length > 0) this.#sweeper.schedule();
      }),
    );
    await this.#shares.start();
    await this.secrets.start();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#sweeper.stop();
    await Promise.all([this.#shares.stop(), this.secrets.stop(), this.#changes.drained()]);
  }

  /** Call it when a schedule or service has changed. */
  update(): void {
    this.secrets.update();
  }

  /**
   * Stores secrets on other nodes for a job that is about to be signed.
   *
   * @returns the binding that replaces them in the signed job
   * @throws MeshError UNAVAILABLE if no node can store them; RESOURCE_EXHAUSTED if the nodes are full
   */
  async distribute(secrets: SecretsToDistribute, call: CallContext): Promise<SecretsBinding> {
    const { audience, jobId, values } = secrets;
    const { calls, nodes, now } = this.#components;
    const bundle: Bundle = { jobId, salt: newSalt(), isFixed: audience.kind !== "lock", values };
    const text = JSON.stringify(bundle);
    const terms = { audience, keepUntilMs: Math.max(secrets.keepUntilMs, now() + MIN_KEEP_MS) };
    const failures: unknown[] = [];
    async function depositAtFirst(candidates: Iterable<NodeId>): Promise<NodeId[]> {
      for (const node of candidates) {
        try {
          await calls.call(depositSecrets, { node, text, terms }, { ...call, timeoutMs: DEPOSIT_TIMEOUT_MS });
          return [node];
        } catch (error) {
          failures.push(error);
        }
      }
      return [];
    }
    const depositAtEach = async (lists: readonly Iterable<NodeId>[]) =>
      (await Promise.all(lists.map(depositAtFirst))).flat().slice(0, MAX_KEEPERS);
    // Targets that have the secrets pass them on to those that were away.
    const reached = await depositAtEach(
      audience.kind === "nodes" ? audience.nodes.map((node) => [node]) : [],
    );
    // One iterator for all keepers. A node that is not known to be alive comes last, since it may well answer.
    const others = this.#aliveFirst(rendezvousOrder("jobs\0", nodes.all())).values();
    const keepers = reached.length > 0 ? reached : await depositAtEach(Array(MAX_KEEPERS).fill(others));
    if (keepers.length > 0)
      return { names: Object.keys(values).toSorted(), digest: digestOfSecret(text), keepers };
    const full = failures.find((error) => errorCode(error) === "RESOURCE_EXHAUSTED");
    const message = `Could not store the job's secrets: ${errorMessage(full ?? failures.at(-1))}`;
    throw new MeshError(full === undefined ? "UNAVAILABLE" : "RESOURCE_EXHAUSTED", message);
  }

  /** Handles `depositSecrets`. The first terms stay, since later ones could widen the audience. @throws MeshError RESOURCE_EXHAUSTED */
  deposit(text: string, terms: unknown): Promise<void> {
    return this.#changes.run(async () => {
      await this.secrets.load();
      if (this.secrets.get(digestOfSecret(text)) !== undefined) return;
      const held = this.secrets.all();
      const bytes = held.reduce((sum, [, each]) => sum + each.text.length, text.length);
      if (held.length < MAX_DEPOSITS && bytes <= MAX_DEPOSITED_BYTES)
        return this.secrets.keep({ text, note: terms });
      const limits = `${MAX_DEPOSITS} jobs, and ${MAX_DEPOSITED_BYTES / 1024 ** 2} MiB`;
      throw new MeshError("RESOURCE_EXHAUSTED", `A node can store the secrets of at most ${limits}`);
    });
  }

  /**
   * Lets the holder of another lock obtain a job's secrets, for an extra run that a user starts by hand.
   *
   * @throws MeshError UNAVAILABLE if no keeper is reachable
   */
  async admit(binding: SecretsBinding, lock: string, call: CallContext): Promise<void> {
    const { calls } = this.#components;
    const results = await Promise.allSettled(
      this.#sourcesOf(binding).map((node) =>
        calls.call(
          admitLock,
          { node, digest: binding.digest, lock },
          { ...call, timeoutMs: DEPOSIT_TIMEOUT_MS },
        ),
      ),
    );
    if (results.every(({ status }) => status === "rejected"))
      throw new MeshError("UNAVAILABLE", "None of the nodes that store the job's secrets responded");
  }

  /** Handles `admitLock`. @throws MeshError NOT_FOUND */
  addLock(digest: string, lock: string): Promise<void> {
    return this.#changes.run(async () => {
      const secret = this.secrets.all().find((entry) => jobDigestOf(entry) === digest)?.[1];
      const terms = termsSchema.safeParse(secret?.note).data;
      if (!secret || !terms) throw new MeshError("NOT_FOUND", "This node does not have the job's secrets");
      const extraLocks = [...(terms.extraLocks ?? []), lock].slice(-MAX_EXTRA_LOCKS);
      await this.secrets.keep({ ...secret, note: { ...terms, extraLocks } });
    });
  }

  /**
   * Gets the secrets of a job that this node is about to run. If the job needs a lock, this node must hold it.
   *
   * @param binding from the verified job
   * @param lock the name of the lock that it holds, if that was passed to `admit`
   * @throws MeshError UNAVAILABLE if no keeper hands them over, which may pass; PERMISSION_DENIED if they were given for another job
   */
  async obtain(jobId: string, binding: SecretsBinding, lock?: string): Promise<SecretValues> {
    const own = this.secrets.get(binding.digest);
    const { note, text } = own ?? (await this.#fetch(binding, lock));
    const bundle = bundleSchema.safeParse(parseJson(text)).data;
    if (bundle?.jobId !== jobId)
      throw new MeshError("PERMISSION_DENIED", "The secrets belong to another job");
    // Later runs on this node then need no keeper.
    if (own === undefined && bundle.isFixed)
      await this.deposit(text, note).catch((error: unknown) =>
        this.#components.logger.warn({ error }, "Could not store a job's secrets for later runs"),
      );
    return bundle.values;
  }

  async #fetch(binding: SecretsBinding, lock: string | undefined): Promise<KeptSecret> {
    const { nodes } = this.#components;
    const sources = this.#sourcesOf(binding);
    try {
      return await this.secrets.fetch(binding.digest, sources, () => lock);
    } catch (error) {
      const combined = await this.#shares.collect(binding, lock);
      if (combined !== undefined) return combined;
      const down = sources.filter((node) => !nodes.isAlive(node)).map((node) => nodes.nameOf(node));
      const advice = down.length === 0 ? "If that lasts," : `Start ${down.join(" or ")}, or`;
      throw new MeshError(
        "UNAVAILABLE",
        `Could not fetch the job's secrets from the nodes that store them (${errorMessage(error)}). ${advice} submit the job again with its secrets`,
      );
    }
  }

  /** The secrets of a one-off job have no receipts, so only the job names their keepers. */
  #sourcesOf({ digest, keepers }: SecretsBinding): NodeId[] {
    const signed = keepers.filter((node) => this.#components.nodes.all().includes(node));
    return this.#aliveFirst([...new Set([...this.secrets.holdersOf(digest), ...signed])]);
  }

  #aliveFirst(candidates: readonly NodeId[]): NodeId[] {
    const { nodes } = this.#components;
    return candidates.toSorted((one, other) => Number(nodes.isAlive(other)) - Number(nodes.isAlive(one)));
  }

  async #mayFetch(node: NodeId, note: unknown, lock: unknown): Promise<boolean> {
    const { clock, lockHolder, matches } = this.#components;
    requireNoWait(this.#rate.take(node, clock.monotonic()), "Too many requests for secrets");
    const { audience, extraLocks = [] } = termsSchema.parse(note);
    if (audience.kind === "nodes") return audience.nodes.includes(node);
    if (audience.kind === "selector") return matches(audience.selector, node);
    return (await lockHolder(extraLocks.find((each) => each === lock) ?? audience.name)) === node;
  }

  /** Only the secrets of schedules and services are passed on. `#sweep` erases the others. */
  #placementOf({ digest, isHeld, note }: Candidate): Placement | "kept" | undefined {
    const { matches, nodes } = this.#components;
    const whole = shareOf(note);
    if (whole !== undefined && isHeld && this.#standing.some(({ binding }) => binding.digest === whole))
      return { copies: 0, isUsedHere: true };
    // Digests are public, so another job could name these secrets with nodes of its own choice.
    const audience = this.#standing.find(
      (job) =>
        job.binding.digest === digest &&
        isDeepStrictEqual(job.audience, termsSchema.safeParse(note).data?.audience),
    )?.audience;
    if (audience === undefined) return isHeld ? "kept" : undefined;
    if (audience.kind === "nodes") return { recipients: audience.nodes, copies: 0 };
    return { isUsedHere: audience.kind === "selector" && matches(audience.selector, nodes.self) };
  }

  async #sweep(): Promise<boolean> {
    const { isNeeded } = this.#components;
    await attemptEach(this.secrets.all(), async (entry) => {
      const [digest, { note }] = entry;
      const isNamed = () => isNeeded(jobDigestOf(entry));
      if (!isNamed() && !(await this.#mayBeNeeded(termsSchema.safeParse(note).data)) && !isNamed())
        await this.secrets.erase(digest);
    });
    return this.secrets.all().length > 0;
  }

  /** A keeper need not know the job, but the job's lock tells it when the job has finished. */
  async #mayBeNeeded(terms: Terms | undefined): Promise<boolean> {
    const { hasFinished, trust } = this.#components;
    if (terms === undefined || terms.keepUntilMs <= trust.clock.retentionNow()) return false;
    return terms.audience.kind !== "lock" || !(await hasFinished(terms.audience.name).catch(() => false));
  }
}
