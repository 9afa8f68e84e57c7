import { isDeepStrictEqual } from "node:util";
import { defineCollection } from "@pi-controller/document";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { type Check, type CheckHistory, checkSchema, historyOf, isCheckDue } from "./check-history.ts";
import type { UpdatesComponents } from "./components.ts";
import type { CurrentKeys, PublisherKeys } from "./publisher-keys.ts";
import {
  compareReleases,
  openDescription,
  type ReleaseDescription,
  type SignedDescription,
  signedDescriptionSchema,
} from "./release-description.ts";

type Components = Pick<UpdatesComponents, "documents" | "nodes" | "now">;

// Both are in a node's own document. They are separate, so that a daily check writes only the small one.
export const checksCollection = defineCollection({
  name: "update-check",
  backup: { omitted: "derived" },
  schema: checkSchema,
});
export const releasesCollection = defineCollection({
  name: "update-release",
  backup: { omitted: "derived" },
  schema: signedDescriptionSchema.extend({ setting: z.int() }),
});
const OWN = "own";

/** The results of all nodes' release checks since the setting last changed. */
export class CheckRecords {
  readonly #components: Components;
  readonly #setting: number;
  readonly #keys: PublisherKeys;
  /** A document returns the same object until a record changes. */
  #opened = new WeakMap<SignedDescription, Promise<ReleaseDescription | undefined>>();
  /** The length of the key chain with which those were verified. */
  #openedWith = 0;

  constructor(
    components: Components,
    { keys, setting }: { readonly keys: PublisherKeys; readonly setting: number },
  ) {
    this.#components = components;
    this.#setting = setting;
    this.#keys = keys;
  }

  history(): CheckHistory {
    return historyOf(this.#checks(), this.#components.now());
  }

  /** Checks by nodes that lack the newest keys do not count. */
  async isCheckDue(): Promise<boolean> {
    const { chain } = await this.#keys.current();
    const nowMs = this.#components.now();
    const checks = this.#checks().filter(({ keyListCount }) => keyListCount >= chain.length);
    return isCheckDue(historyOf(checks, nowMs), nowMs);
  }

  #checks(): readonly Check[] {
    const { documents, nodes } = this.#components;
    return nodes.all().flatMap((node) => {
      const check = documents.node(node).collection(checksCollection).get(OWN);
      return check?.setting === this.#setting ? [{ ...check, node }] : [];
    });
  }

  /**
   * The newest release with the current key, so that a version that was made up with a stolen key blocks no later release.
   * Each node verifies the signature itself, so no member can invent one.
   */
  async latestRelease(): Promise<ReleaseDescription | undefined> {
    const { documents, nodes } = this.#components;
    const keys = await this.#keys.current();
    if (this.#openedWith !== keys.chain.length) this.#opened = new WeakMap();
    this.#openedWith = keys.chain.length;
    const opening = nodes.all().flatMap((node) => {
      const signed = documents.node(node).collection(releasesCollection).get(OWN);
      return signed?.setting === this.#setting ? [this.#open(signed, keys)] : [];
    });
    const releases = (await Promise.all(opening)).filter((release) => release !== undefined);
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

  async #putCheck(failure: z.infer<typeof checkSchema>["failure"]): Promise<void> {
    const { documents, now } = this.#components;
    const { chain } = await this.#keys.current();
    const checks = documents.own.collection(checksCollection);
    const last = checks.get(OWN);
    const triedAt = new Date(now()).toISOString();
    const earlier = last?.setting === this.#setting ? last.succeededAt : null;
    await checks.put(OWN, {
      setting: this.#setting,
      keyListCount: chain.length,
      triedAt,
      succeededAt: failure === null ? triedAt : earlier,
      failure,
    });
  }

  #open(signed: SignedDescription, keys: CurrentKeys): Promise<ReleaseDescription | undefined> {
    const opened =
      this.#opened.get(signed) ??
      openDescription(signed, keys).catch((error: unknown) => {
        if (error instanceof MeshError) return undefined;
        throw error;
      });
    this.#opened.set(signed, opened);
    return opened;
  }
}

/** Deletes the results of this node's checks. The key lists stay. */
export async function deleteOwnRecords({ documents }: Pick<Components, "documents">): Promise<void> {
  for (const records of [
    documents.own.collection(checksCollection),
    documents.own.collection(releasesCollection),
  ]) {
    if (records.get(OWN) !== undefined) await records.delete(OWN);
  }
}
