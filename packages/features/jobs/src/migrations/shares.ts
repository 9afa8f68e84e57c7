// Up to release 0.4.0, a secret was the XOR of three parts, and each of three keepers had a share that lacked a different one.
// No node can restore it alone, so a keeper holds its share as a secret of its own until another keeper has been upgraded too.
import { isDeepStrictEqual } from "node:util";
import {
  digestOfSecret,
  type KeptSecret,
  type OpenedSecret,
  type Plaintext,
  type Secrets,
  type SecretsContext,
} from "@pi-controller/feature/secrets";
import { askPeer, peerMethod, serveMethod } from "@pi-controller/mesh";
import { Reconciler, type Service, Subscriptions } from "@pi-controller/runtime";
import { MeshError, type NodeId, parseJson, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import { MAX_KEEPERS, type SecretsBinding } from "../contract/attachments.ts";
import { type StandingSecrets, termsSchema } from "../secrets/messages.ts";

const PIECES = [0, 1, 2];
const TIMEOUT_MS = 5_000;
const RETRY = { initialMs: 3_000, maximumMs: 60_000, jitterFraction: 0.2 } as const;

/** Parts in base64, with null for the one that is withheld. */
export const shareSchema = z.array(z.string().nullable()).length(PIECES.length);
type Share = z.infer<typeof shareSchema>;

const shareMethod = peerMethod({
  name: "job-secrets.share",
  input: z.object({ digest: sha256Schema, lock: z.string().max(256).optional() }),
  output: z.object({ share: shareSchema, note: termsSchema }),
  maxRequestBytes: 1_024,
});

type Entry = readonly [digest: string, secret: KeptSecret];

interface Components extends SecretsContext {
  readonly secrets: Secrets;
  readonly standingSecrets: () => Promise<readonly StandingSecrets[]>;
  readonly mayFetch: (node: NodeId, secret: KeptSecret, lock: unknown) => Promise<boolean>;
}

/** What a node keeps of an old deposit: the secret if it had all parts, or else its share. */
export function keptSecretOf(digest: string, shares: readonly Share[], terms: object): KeptSecret {
  const text = combine(shares, digest);
  const note = { ...terms, wasShared: true, shareOf: text === undefined ? digest : undefined };
  return { text: text ?? JSON.stringify(shares[0]), note };
}

/** The digest by which a job names a secret, or the secret that it is a share of. */
export function jobDigestOf([digest, { note }]: Entry): string {
  return shareOf(note) ?? digest;
}

/** The digest of the secret that a node has a share of; undefined if it has the whole. */
export function shareOf(note: unknown): string | undefined {
  return Reflect.get(Object(note) as object, "shareOf") as string | undefined;
}

/** The parts of a share, which a backup brings together with those of other keepers; undefined for a whole secret. */
export function piecesOf(secret: KeptSecret): Plaintext[] | undefined {
  const digest = shareOf(secret.note);
  if (digest === undefined) return undefined;
  return shareIn([digestOfSecret(secret.text), secret]).flatMap((part, piece) =>
    part === null ? [] : [{ digest, piece, content: Buffer.from(part, "base64") }],
  );
}

export function hasAllPieces(copies: readonly OpenedSecret[]): boolean {
  return PIECES.every((piece) => copies.some((copy) => copy.piece === piece));
}

/** Tries every combination of a backup's parts, since a copy may be forged or outdated. */
export function joinPieces(copies: readonly OpenedSecret[], digest: string): string | undefined {
  const contentsOf = (wanted: number) =>
    copies.filter(({ piece }) => piece === wanted).map(({ content }) => content);
  for (const first of contentsOf(0))
    for (const second of contentsOf(1))
      for (const third of contentsOf(2)) {
        const text = combine([[first, second, third]], digest);
        if (text !== undefined) return text;
      }
  return undefined;
}

/** Replaces the shares of schedules and services by their secrets, and gives shares to the nodes that run a job meanwhile. */
export class FormerShares implements Service {
  readonly name = "shares of job secrets";
  readonly #components: Components;
  readonly #reconciler: Reconciler;
  readonly #subscriptions = new Subscriptions();

  constructor(components: Components) {
    this.#components = components;
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#recombine(),
      failureMessage: "Could not combine the shares of job secrets",
      retry: RETRY,
    });
  }

  async start(): Promise<void> {
    const { network, secrets } = this.#components;
    this.#subscriptions.add(
      serveMethod(network, shareMethod, ({ digest, lock }, { from }) => this.#answer(from, digest, lock)),
      secrets.observe(() => {
        if (this.#shares().length > 0) this.#reconciler.retryLater();
      }),
    );
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reconciler.stop();
    await this.#reconciler.settled();
  }

  /** @returns undefined unless two keepers hand over their shares, or this node has one of them */
  async collect(binding: SecretsBinding, lock?: string): Promise<KeptSecret | undefined> {
    const { network, nodes, secrets } = this.#components;
    const { digest } = binding;
    const own = this.#shares().find((entry) => jobDigestOf(entry) === digest);
    const sources = [...new Set([...this.#keepersOf(binding), ...secrets.holdersOf(digest)])];
    const requests = sources
      .filter((node) => node !== nodes.self && nodes.isAlive(node))
      .map((node) => askPeer(network, node, shareMethod, { digest, lock }, { timeoutMs: TIMEOUT_MS }));
    const answers = (await Promise.allSettled(requests)).flatMap((each) =>
      "value" in each ? [each.value] : [],
    );
    const offers = own
      ? [{ share: shareIn(own), note: termsSchema.parse(own[1].note) }, ...answers]
      : answers;
    // The terms say who else gets the secret, so they count only if keepers that together have it agree on the audience.
    for (const { note } of own ? offers.slice(0, 1) : offers) {
      const agreeing = offers.filter((each) => isDeepStrictEqual(each.note.audience, note.audience));
      const shares = agreeing.map(({ share }) => share);
      if (combine(shares, digest) !== undefined) return keptSecretOf(digest, shares, note);
    }
    return undefined;
  }

  async #recombine(): Promise<void> {
    const { secrets } = this.#components;
    for (const { binding, entry } of await this.#standingShares()) {
      const secret = secrets.get(binding.digest) ?? (await this.collect(binding));
      if (secret === undefined) continue;
      await secrets.keep(secret);
      await secrets.erase(entry[0]);
    }
    if (this.#shares().length > 0) this.#reconciler.retryLater();
  }

  async #answer(from: NodeId, digest: string, lock: string | undefined) {
    const { mayFetch, secrets, standingSecrets } = this.#components;
    const entry = secrets.all().find((each) => jobDigestOf(each) === digest);
    const note = termsSchema.safeParse(entry?.[1].note).data;
    if (entry === undefined || note?.["wasShared"] !== true)
      throw new MeshError("NOT_FOUND", "This node has no share of the job's secrets");
    const isKeeper = (await standingSecrets()).some(
      ({ audience, binding }) =>
        binding.digest === digest &&
        isDeepStrictEqual(audience, note.audience) &&
        (audience.kind === "nodes" ? binding.keepers : this.#keepersOf(binding)).includes(from),
    );
    if (isKeeper || (await mayFetch(from, entry[1], lock))) return { share: shareIn(entry), note };
    throw new MeshError("PERMISSION_DENIED", "Could not confirm that the requesting node may run the job");
  }

  /** The signed keepers that are still members, then the oldest other members, which were given shares in their place. */
  #keepersOf({ keepers }: SecretsBinding): NodeId[] {
    const { nodes, trust } = this.#components;
    const seniority = (node: NodeId) => `${trust.view.members.get(node)?.issuedAt}/${node}`;
    const members = nodes.all().toSorted((one, other) => (seniority(one) < seniority(other) ? -1 : 1));
    return [...new Set([...keepers.filter((node) => members.includes(node)), ...members])].slice(
      0,
      MAX_KEEPERS,
    );
  }

  #shares(): Entry[] {
    return this.#components.secrets.all().filter((entry) => jobDigestOf(entry) !== entry[0]);
  }

  async #standingShares(): Promise<{ readonly binding: SecretsBinding; readonly entry: Entry }[]> {
    const standing = this.#shares().length === 0 ? [] : await this.#components.standingSecrets();
    return this.#shares().flatMap((entry) => {
      const job = standing.find(({ binding }) => binding.digest === jobDigestOf(entry));
      return job === undefined ? [] : [{ binding: job.binding, entry }];
    });
  }
}

/** A whole secret is a share that lacks no part. */
function shareIn(entry: Entry): Share {
  const [digest, { text }] = entry;
  if (jobDigestOf(entry) === digest) return [Buffer.from(text).toString("base64"), "", ""];
  return shareSchema.safeParse(parseJson(text)).data ?? [null, null, null];
}

/** Tries every pair of shares, so one that was forged or damaged does no harm. */
function combine(shares: readonly Share[], digest: string): string | undefined {
  for (const one of shares) {
    for (const other of shares) {
      const [first, ...pads] = one.map((part, index) => Buffer.from(part ?? other[index] ?? "", "base64"));
      const bytes = first?.map((byte, at) => pads.reduce((sum, pad) => sum ^ (pad[at] ?? 0), byte));
      const text = Buffer.from(bytes ?? []).toString();
      if (digestOfSecret(text) === digest) return text;
    }
  }
  return undefined;
}
