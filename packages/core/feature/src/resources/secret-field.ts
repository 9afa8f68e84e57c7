import { isDeepStrictEqual } from "node:util";
import type { CallContext } from "@pi-controller/procedures";
import type { ResourceKind } from "@pi-controller/procedures/resource";
import { fieldError, MeshError, type NodeId, parseJson } from "@pi-controller/schema";
import * as z from "zod";
import type { PartSecrets } from "../backup.ts";
import {
  type Candidate,
  digestOfSecret,
  newSalt,
  type OpenedSecret,
  PLACEHOLDER,
  type Placement,
  Secrets,
} from "../secrets/index.ts";
import type { Behaviour, ResourceContext, Saved, SecretOptions } from "./behaviour.ts";
import { type Edit, MAIN } from "./edit.ts";
import type { EditLog } from "./edit-log.ts";

/** What a secret field uses of its kind's `ResourceStore`. */
interface Store<Spec extends object> {
  readonly context: Pick<ResourceContext, "nodes">;
  readonly kind: ResourceKind<Spec>;
  readonly behaviour: Pick<Behaviour<Spec>, "backup" | "formerly">;
  readonly log: EditLog;
  observe(listener: () => void): unknown;
  idOf(name: string): string | undefined;
  subjectOf(name: string): string;
  specWith(edit: Edit): Spec | undefined;
}

interface Opened {
  readonly value: unknown;
  /** The kind and id of its resource. Secrets of earlier releases have none. */
  readonly subject: unknown;
}

/** What a stored spec has in place of its secret field: null if that is not set, and undefined in a spec that a user gives. */
export function secretDigestOf(spec: object | null | undefined): string | null | undefined {
  return Reflect.get(spec ?? {}, "secretDigest") as string | null | undefined;
}

/** The secret field of one kind. Its edits have only the digest, and the value is kept by `Secrets`. */
export class SecretField<Spec extends object> {
  readonly secrets: Secrets;
  readonly #store: Store<Spec>;
  readonly #options: SecretOptions<Spec>;
  readonly #field: string;
  readonly #schema: z.ZodType;
  /** The texts of new secrets, by the specs that name them. */
  readonly #unsaved = new WeakMap<Spec, string>();

  constructor(store: Store<Spec>, options: SecretOptions<Spec>) {
    const { kind, secret = "", spec } = store.kind;
    const { backup } = store.behaviour;
    this.#store = store;
    this.#options = options;
    this.#field = secret;
    this.#schema = spec.shape[secret] as z.ZodType;
    this.secrets = new Secrets(options.context, {
      name: kind,
      part: backup === false ? undefined : backup?.name,
      file: options.file,
      prepare: () => store.log.adopt(),
      placementOf: (secret) => this.#placementOf(secret) ?? options.placementOfOthers?.(secret),
    });
    store.observe(() => this.secrets.update());
  }

  /** The stored spec with its secret field, if this node holds that. */
  reveal(spec: Spec): Spec {
    const digest = secretDigestOf(spec) ?? "";
    const opened = this.#open(digest, this.secrets.get(digest)?.text);
    const name = this.#store.kind.nameOf(spec);
    const isOwn = opened !== undefined && this.#belongsTo(opened, this.#store.idOf(name) ?? name);
    return isOwn ? { ...spec, [this.#field]: opened.value } : spec;
  }

  /** See `Secrets.holdersOf`. */
  holdersOf(spec: Spec): NodeId[] {
    const digest = secretDigestOf(spec);
    return digest ? this.secrets.holdersOf(digest) : [];
  }

  /** The spec as users may save it again. */
  conceal(spec: Spec): Spec {
    return without(spec, "secretDigest", this.#field);
  }

  /**
   * Replaces the secret field by its digest. If the field is left out, the spec keeps the digest that it has, or the present one.
   *
   * @throws MeshError INVALID_ARGUMENT if the kind requires the field; FAILED_PRECONDITION if an earlier secret is out of reach
   */
  seal(id: string, before: Spec | undefined, spec: Spec): Spec {
    const present = this.#digestFor(spec, before);
    const value: unknown = Reflect.get(spec, this.#field);
    const given = secretDigestOf(spec);
    const withDigest = (secretDigest: string | null): Spec => ({ ...this.conceal(spec), secretDigest });
    if (value !== undefined && value !== null) {
      if (before && present !== null && this.#isValueOf(before, value)) return withDigest(present);
      const text = JSON.stringify([newSalt(), value, this.#subjectOf(id)]);
      const sealed = withDigest(digestOfSecret(text));
      this.#unsaved.set(sealed, text);
      return sealed;
    }
    const digest = value === null ? null : given === undefined ? present : given;
    if (digest === null && this.#isRequired())
      throw fieldError(`Invalid ${this.#store.kind.noun}: ${this.#field}`, this.#field, "is required");
    if (digest !== null && digest !== present) this.#requireEarlier(id, digest, spec);
    return withDigest(digest);
  }

  /** Runs `commit` once a new secret of the sealed spec is on this node's disk. */
  save(sealed: Spec | undefined, call: CallContext, commit: () => Promise<void>): Promise<void> {
    const text = sealed && this.#unsaved.get(sealed);
    return text === undefined || call.isDryRun ? commit() : this.secrets.add({ text }, commit);
  }

  /** Why a deleted resource cannot come back with this spec. The secret outlasts the deletion only in an edit that has lost to it. */
  refusalAfterDeletion(id: string, spec: Spec): string | undefined {
    const digest = secretDigestOf(spec);
    const heads = this.#store.log.headsOf({ id, part: MAIN });
    const isDeleted = heads[0]?.content === null;
    if (!isDeleted || !digest || heads.some(({ content }) => secretDigestOf(content) === digest))
      return undefined;
    return `Deleting the ${this.#store.kind.noun} erased its secret, so it has to be set up again`;
  }

  /** For the kind's backup part. */
  inBackups(): PartSecrets<Saved<Spec>> {
    const { kind } = this.#store;
    const withSecrets = ({ resources }: Saved<Spec>) => resources.filter((spec) => secretDigestOf(spec));
    return {
      neededBy: (saved) => withSecrets(saved).flatMap((spec) => secretDigestOf(spec) ?? []),
      namesIn: (saved) => withSecrets(saved).map((spec) => this.#store.subjectOf(kind.nameOf(spec))),
    };
  }

  /**
   * Puts a backup's secret into a saved spec. If the resource has that secret now, the spec gets its present digest instead.
   *
   * @returns `isMissing` if the backup lacks it. The present secret then stays; undefined if there is none, and one is required
   */
  fromBackup(
    saved: Spec,
    current: Spec | undefined,
    copies: readonly OpenedSecret[] | undefined,
  ): { readonly spec: Spec; readonly isMissing: boolean } | undefined {
    const [digest, present] = [secretDigestOf(saved), this.#digestFor(saved, current)];
    const bare = this.conceal(saved);
    const unchanged = { spec: { ...bare, secretDigest: present }, isMissing: false };
    if (digest && digest === present && this.holdersOf(saved).length > 0) return unchanged;
    const value: unknown = this.valueAmong(copies, saved) ?? Reflect.get(saved, this.#field);
    if (value === undefined && !digest) return { ...unchanged, spec: { ...bare, secretDigest: null } };
    if (value === undefined)
      return present === null && this.#isRequired() ? undefined : { ...unchanged, isMissing: true };
    if (current && present !== null && this.#isValueOf(current, value)) return unchanged;
    return { spec: { ...bare, [this.#field]: value }, isMissing: false };
  }

  /** A saved spec's secret among those of a backup, or a placeholder in a trial restore. Any member can add false copies. */
  valueAmong(copies: readonly OpenedSecret[] | undefined, saved: Spec): unknown {
    for (const { content, digest } of copies?.filter((copy) => copy.digest === secretDigestOf(saved)) ?? []) {
      if (content === null) return this.#options.placeholder?.(saved) ?? PLACEHOLDER;
      const opened = this.#open(digest, Buffer.from(content, "base64").toString());
      if (opened !== undefined) return opened.value;
    }
    return undefined;
  }

  /** The digest of a stored spec's secret, if `spec` may take it over. Otherwise an editor could have it sent to a server of their own. */
  #digestFor(spec: Spec, stored: Spec | undefined): string | null {
    const isSame = stored !== undefined && this.#options.isSameLogin?.(stored, spec) !== false;
    return isSame ? (secretDigestOf(stored) ?? null) : null;
  }

  /** An unchanged secret keeps its salt, so that saving it again changes nothing. */
  #isValueOf(stored: Spec, value: unknown): boolean {
    return isDeepStrictEqual(Reflect.get(this.reveal(stored), this.#field), parseJson(JSON.stringify(value)));
  }

  #isRequired(): boolean {
    return !z.safeParse(this.#schema, null).success;
  }

  /** The present holders erase their secret, so the resource would be left without any. */
  #requireEarlier(id: string, digest: string, spec: Spec): void {
    const { context, kind, log } = this.#store;
    const isKept = log
      .headsOf({ id, part: MAIN })
      .some((head) => this.#digestFor(spec, this.#store.specWith(head)) === digest);
    if (isKept && this.secrets.holdersOf(digest).some((node) => context.nodes.isAlive(node))) return;
    if (
      !isKept &&
      log.unverified().some((edit) => edit.id === id && secretDigestOf(edit.content) === digest)
    ) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `That revision is up for review, so its secret cannot be used. Save the ${kind.noun} again with the secret`,
      );
    }
    throw new MeshError(
      "FAILED_PRECONDITION",
      isKept
        ? `No running node has the secret of this edit. Start the nodes that are off, or make the edit by hand and discard this one`
        : (this.refusalAfterDeletion(id, spec) ??
            `That revision had another secret, which has been erased. Save the ${kind.noun} again with it`),
    );
  }

  #placementOf({ digest, text }: Candidate): Placement | "kept" | undefined {
    const { log } = this.#store;
    const namesIt = ({ content }: Edit) => secretDigestOf(content) === digest;
    const heads = log.ids().flatMap((id) => log.headsOf({ id, part: MAIN }).filter(namesIt));
    const opened = heads.length === 0 ? undefined : this.#open(digest, text);
    // Otherwise a user who may edit one resource could have another one's secret sent to nodes of their choice.
    const edit = heads.find(({ id }) => opened === undefined || this.#belongsTo(opened, id));
    const spec = edit && this.#store.specWith(edit);
    if (spec !== undefined) return this.#options.placementOf?.(spec) ?? {};
    return log.unverified().some(namesIt) ? "kept" : undefined;
  }

  /** @returns undefined unless the text is the secret with this digest, in the format of any release */
  #open(digest: string, text: string | undefined): Opened | undefined {
    if (text === undefined) return undefined;
    const json = parseJson(text);
    const form = Array.isArray(json)
      ? { text, value: json[1] as unknown }
      : this.#store.behaviour.formerly?.secret?.(json);
    if (form === undefined || digestOfSecret(form.text) !== digest) return undefined;
    const value = z.safeParse(this.#schema, form.value).data;
    return value ? { value, subject: Array.isArray(json) ? json[2] : undefined } : undefined;
  }

  #belongsTo({ subject }: Opened, id: string): boolean {
    return subject === undefined || subject === this.#subjectOf(id);
  }

  #subjectOf(id: string): string {
    return `${this.#store.kind.kind}/${id}`;
  }
}

function without<Spec extends object>(spec: Spec, ...fields: readonly string[]): Spec {
  return Object.fromEntries(Object.entries(spec).filter(([field]) => !fields.includes(field))) as Spec;
}
