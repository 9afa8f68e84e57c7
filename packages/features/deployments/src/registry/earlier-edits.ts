// The revisions and the deletion that a deployment's record names. Each counts only on the strength of its own signature.
import { type Collection, defineCollection } from "@pi-controller/document";
import type { SignedRecord } from "@pi-controller/feature";
import { type Edit, MAIN, type ResourceStore } from "@pi-controller/feature/resources";
import { refusalOf, signRecord } from "@pi-controller/feature/signing";
import type { CallContext } from "@pi-controller/procedures";
import type { Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type SignatureProblem } from "@pi-controller/schema";
import * as z from "zod";
import { formerDigestsBefore } from "../migrations/deployments.ts";
import type { DeploymentSpec } from "./deployment-spec.ts";

const publishedSchema = z.object({
  name: z.string(),
  digest: z.string(),
  record: z.looseObject({}),
  /** The signature of a user who has kept it in a review. */
  keptWith: z.string().optional(),
});
type Published = z.infer<typeof publishedSchema>;

/** By `NAME/DIGEST`. The resource store publishes only the latest edit, and a node that was away has not seen the others. */
const earlierEditsCollection = defineCollection({
  name: "earlier-deployment-edits",
  backup: { omitted: "derived" },
  schema: publishedSchema,
});

export interface EarlierEdit {
  readonly edit: Edit;
  readonly signature: string;
  /** Set while it is up for review. No cluster may act on it then. */
  readonly problem: SignatureProblem | undefined;
}

export class EarlierEdits {
  readonly #records: ResourceStore<DeploymentSpec>;
  readonly #checks = new WeakMap<Published, { view: object; found: Promise<EarlierEdit | undefined> }>();

  constructor(records: ResourceStore<DeploymentSpec>) {
    this.#records = records;
  }

  /** Those that the mesh document or this node has, oldest first. */
  async of(spec: DeploymentSpec): Promise<EarlierEdit[]> {
    const { name } = spec;
    let history: Promise<Edit[]> | undefined;
    const ownEdits = () => (history ??= this.historyOf(name));
    const found: EarlierEdit[] = [];
    for (const digest of spec.earlier ?? formerDigestsBefore(spec.entry, await ownEdits())) {
      const published = await this.#published(name, digest);
      const isValid = published !== undefined && published.problem === undefined;
      const own = isValid ? undefined : (await ownEdits()).find((edit) => edit.digest === digest);
      const best = own === undefined ? published : await this.#checked(own, own.signature);
      if (best !== undefined) found.push(best);
    }
    return found;
  }

  /** The edits that this node has kept. A damaged history must not keep the latest revision from running. */
  historyOf(name: string): Promise<Edit[]> {
    const { context, log } = this.#records;
    return log.history(name).catch((error: unknown) => {
      context.logger.warn(
        { deployment: name, error },
        "Could not read the earlier revisions of a deployment",
      );
      return [];
    });
  }

  /** Calls back with the names of the deployments whose published edits have changed. */
  observe(listener: (names: readonly string[]) => void): Unsubscribe {
    return this.#collection.observe((changes) =>
      listener(changes.map(({ id }) => id.slice(0, id.lastIndexOf("/")))),
    );
  }

  /** The characters that they take in the mesh document. */
  length(): number {
    return this.#collection.all().reduce((sum, each) => sum + JSON.stringify(each).length, 0);
  }

  /** Writes those that the mesh document lacks, or has with a spoiled signature. @throws MeshError as `Collection.put` */
  async publish(edits: readonly Edit[]): Promise<void> {
    for (const edit of edits) {
      const published = await this.#published(edit.id, edit.digest);
      const isSpoiled =
        published?.problem !== undefined && (await this.#checked(edit, edit.signature)).problem === undefined;
      if (published === undefined || isSpoiled) await this.#put(edit);
    }
  }

  /** Makes the mesh document hold the edits that the deployment's record names. @throws MeshError as `Collection.put` */
  async reconcile(name: string): Promise<void> {
    const { log } = this.#records;
    await log.adopt();
    const [winner] = log.headsOf({ id: name, part: MAIN });
    const spec = winner && this.#records.specWith(winner);
    // Other nodes may have a later record, which names other edits.
    if (spec?.earlier === undefined || this.#records.isContested(name)) return;
    // The winner is published just before it is replaced.
    const wanted = [...spec.earlier, winner?.digest];
    const surplus = this.#collection
      .all()
      .filter((each) => each.name === name && !wanted.includes(each.digest));
    for (const { digest } of surplus) await this.#collection.delete(keyOf(name, digest));
    await this.publish((await this.of(spec)).map(({ edit }) => edit));
  }

  /** For the list of signed records, which preserves their signatures when an author leaves, and has them reviewed after a theft. */
  async signedRecords(describe: (spec: DeploymentSpec) => string): Promise<SignedRecord[]> {
    const records = this.#records;
    const listed: SignedRecord[] = [];
    for (const { name, spec } of records.all())
      for (const { edit, problem, signature } of await this.of(spec))
        listed.push({
          key: `${name} (earlier ${edit.digest})`,
          description: describe(records.specWith(edit) ?? spec),
          ...{ signature, problem, digest: edit.digest, rights: records.rightsOf(edit) },
          isInEffect: false,
          // It needs nobody's attention while its signature is valid.
          isObsolete: problem === undefined,
          keep: (call) => this.#keep(edit, call),
          remove: (call) => this.#remove(edit, call),
        });
    return listed;
  }

  async #keep(edit: Edit, call: CallContext): Promise<void> {
    const refusal = refusalOf(call.requester, this.#records.rightsOf(edit));
    if (refusal !== undefined) throw new MeshError("PERMISSION_DENIED", refusal);
    const { problem, signature } = await this.#checked(edit, await signRecord(call, edit.digest));
    if (problem !== undefined)
      throw new MeshError("PERMISSION_DENIED", "You do not have the rights to sign this change");
    call.beginChange?.();
    await this.#put(edit, signature);
  }

  /** This signs the latest revision again, so that one must not be in doubt. */
  async #remove({ digest, id: name }: Edit, call: CallContext): Promise<void> {
    const records = this.#records;
    const without = async (spec: DeploymentSpec | undefined) => {
      const earlier = (spec ? await this.of(spec) : []).map(({ edit }) => edit.digest);
      if (spec === undefined || !earlier.includes(digest)) return spec;
      if (await records.isUnderReview(name))
        throw new MeshError("FAILED_PRECONDITION", `Review the latest revision of the app ${name} first`);
      return { ...spec, earlier: earlier.filter((each) => each !== digest) };
    };
    await records.edit(name, without, call);
  }

  /** It is verified once for each state of users and members. @returns undefined if the document has no such edit */
  #published(name: string, digest: string): Promise<EarlierEdit | undefined> {
    const { context, log } = this.#records;
    const published = this.#collection.get(keyOf(name, digest));
    if (published?.digest !== digest) return Promise.resolve(undefined);
    const known = this.#checks.get(published);
    if (known?.view === context.trust.view) return known.found;
    const edit = log.decode(published.record);
    const isNamed = edit?.digest === digest && edit.id === name && edit.part === MAIN;
    const found = Promise.resolve(
      isNamed ? this.#checked(edit, published.keptWith ?? edit.signature) : undefined,
    );
    this.#checks.set(published, { view: context.trust.view, found });
    return found;
  }

  async #checked(edit: Edit, signature: string): Promise<EarlierEdit> {
    const signed = { digest: edit.digest, rights: this.#records.rightsOf(edit), signature };
    return { edit, signature, problem: await this.#records.context.signatures.problemOf(signed) };
  }

  #put({ digest, id: name, record }: Edit, keptWith?: string): Promise<void> {
    return this.#collection.put(keyOf(name, digest), { name, digest, record, ...(keptWith && { keptWith }) });
  }

  get #collection(): Collection<Published> {
    return this.#records.context.documents.mesh.collection(earlierEditsCollection);
  }
}

function keyOf(name: string, digest: string): string {
  return `${name}/${digest}`;
}
