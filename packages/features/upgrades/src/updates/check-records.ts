import { isDeepStrictEqual } from "node:util";
import { defineCollection } from "@pi-controller/document";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { type CheckHistory, checkSchema, historyOf } from "./check-history.ts";
import type { UpdatesComponents } from "./components.ts";
import type { ReleaseKey } from "./openpgp.ts";
import {
  compareReleases,
  openDescription,
  type ReleaseDescription,
  type SignedDescription,
  signedDescriptionSchema,
} from "./release-description.ts";

type Components = Pick<UpdatesComponents, "documents" | "nodes" | "now">;

// Both are in a node's own document. They are separate, so that a daily check writes only the small one.
const checksCollection = defineCollection({ name: "update-check", schema: checkSchema });
export const releasesCollection = defineCollection({
  name: "update-release",
  schema: signedDescriptionSchema.extend({ setting: z.int() }),
});
const OWN = "own";

/** The results of all nodes' release checks since the setting last changed. */
export class CheckRecords {
  readonly #components: Components;
  readonly #setting: number;
  readonly #key: ReleaseKey;
  /** A document returns the same object until a record changes. */
  readonly #opened = new WeakMap<SignedDescription, ReleaseDescription | undefined>();

  constructor(
    components: Components,
    { key, setting }: { readonly key: ReleaseKey; readonly setting: number },
  ) {
    this.#components = components;
    this.#setting = setting;
    this.#key = key;
  }

  history(): CheckHistory {
    const { documents, nodes, now } = this.#components;
    const checks = nodes.all().flatMap((node) => {
      const check = documents.node(node).collection(checksCollection).get(OWN);
      return check?.setting === this.#setting ? [{ ...check, node }] : [];
    });
    return historyOf(checks, now());
  }

  /** The newest release. Each node verifies the signature itself, so no member can invent one. */
  latestRelease(): ReleaseDescription | undefined {
    const { documents, nodes } = this.#components;
    const releases = nodes.all().flatMap((node) => {
      const signed = documents.node(node).collection(releasesCollection).get(OWN);
      return (signed?.setting === this.#setting ? this.#open(signed) : undefined) ?? [];
    });
    return releases.toSorted(compareReleases).at(-1);
  }

  /** @throws MeshError as `Collection.put` */
  async putSuccess(signed: SignedDescription): Promise<void> {
    const releases = this.#components.documents.own.collection(releasesCollection);
    const release = { ...signed, setting: this.#setting };
    if (!isDeepStrictEqual(releases.get(OWN), release)) await releases.put(OWN, release);
    await this.#putCheck(null);
  }

  /** @throws MeshError as `Collection.put` */
  putFailure(failure: NonNullable<z.infer<typeof checkSchema>["failure"]>): Promise<void> {
    return this.#putCheck(failure);
  }

  #putCheck(failure: z.infer<typeof checkSchema>["failure"]): Promise<void> {
    const { documents, now } = this.#components;
    const checks = documents.own.collection(checksCollection);
    const last = checks.get(OWN);
    const triedAt = new Date(now()).toISOString();
    const earlier = last?.setting === this.#setting ? last.succeededAt : null;
    return checks.put(OWN, {
      setting: this.#setting,
      triedAt,
      succeededAt: failure === null ? triedAt : earlier,
      failure,
    });
  }

  #open(signed: SignedDescription): ReleaseDescription | undefined {
    if (this.#opened.has(signed)) return this.#opened.get(signed);
    try {
      this.#opened.set(signed, openDescription(signed, this.#key));
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      this.#opened.set(signed, undefined);
    }
    return this.#opened.get(signed);
  }
}

/** Deletes what this node has found. */
export async function deleteOwnRecords({ documents }: Pick<Components, "documents">): Promise<void> {
  for (const records of [
    documents.own.collection(checksCollection),
    documents.own.collection(releasesCollection),
  ]) {
    if (records.get(OWN) !== undefined) await records.delete(OWN);
  }
}
