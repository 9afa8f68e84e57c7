import type { Collection } from "@pi-controller/document";
import { imageArchitectureOf } from "@pi-controller/kube/images";
import {
  attemptAll,
  attemptEach,
  backoffMs,
  errorMessage,
  Reconciler,
  SingleTimer,
} from "@pi-controller/runtime";
import type { CatalogContent, CatalogImage } from "./catalog.ts";
import type { ImageState } from "./contract/index.ts";
import { keepsCopy } from "./keepers.ts";
import type { ImagesComponents } from "./ports.ts";
import { type ImageStatus, statusCollection } from "./records.ts";
import { type ImageClient, imageActions } from "./root/index.ts";

/** How often K3s is checked for images that were removed behind our back. Also the longest pause after a failed import. */
const RECHECK_MS = 10 * 60_000;
const FIRST_RETRY_MS = 1_000;
/** The longest pause after a failure that costs little to repeat: no holder is online, or K3s is not running. */
const CHEAP_RETRY_MS = 15_000;
/** The first attempts may fail only because this node has not learned yet which nodes have the file. */
const QUIET_ATTEMPTS = 3;

/** K3s' uploaded images: the digest of each name. Undefined on a node that is in no cluster. */
type Present = Map<string, string> | undefined;

interface Failure {
  readonly attempts: number;
  /** Monotonic. */
  readonly retryAtMs: number;
}

/** Keeps this node's copies, and the images in its K3s, in line with the catalog, and reports their states. */
export class NodeImages {
  readonly #components: ImagesComponents;
  readonly #root: ImageClient;
  readonly #statuses: Collection<ImageStatus>;
  readonly #reconciler: Reconciler;
  readonly #timer: SingleTimer;
  readonly #stopping = new AbortController();
  /** By upload; see `keyOf`. */
  readonly #failures = new Map<string, Failure>();
  /** The file of each image that was seen, by its id. A deletion names no file, so it cannot remove any other. */
  readonly #files = new Map<string, string>();

  constructor(components: ImagesComponents) {
    const { clock, documents } = components;
    this.#components = components;
    this.#root = components.rootClient(imageActions);
    this.#statuses = documents.own.collection(statusCollection);
    this.#timer = new SingleTimer(clock, () => this.trigger());
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#reconcile(),
      failureMessage: "Could not update this node's container images",
      retry: { initialMs: FIRST_RETRY_MS, maximumMs: CHEAP_RETRY_MS, jitterFraction: 0.2 },
    });
  }

  trigger(): void {
    this.#reconciler.trigger();
  }

  /** Does not wait for a running import, which the root helper finishes by itself. */
  stop(): void {
    this.#reconciler.stop();
    this.#timer.cancel();
    this.#stopping.abort();
  }

  async #reconcile(): Promise<void> {
    const { ownNode } = this.#components;
    const catalog = await this.#components.catalog.read();
    const isInCluster = ownNode.get() !== undefined;
    const wanted = catalog.images.filter((image) => isInCluster || keepsCopy(this.#components, image));
    // Removals come first, because they may free the space that an import needs. One that fails holds up no import.
    await attemptAll(
      () => this.#removeFiles(catalog),
      () => this.#updateImages(catalog, wanted, isInCluster),
    );
  }

  async #updateImages(
    catalog: CatalogContent,
    wanted: readonly CatalogImage[],
    isInCluster: boolean,
  ): Promise<void> {
    await this.#announce(wanted);
    const present = isInCluster ? await this.#listPresent(wanted) : undefined;
    try {
      if (present !== undefined) await this.#removeImages(catalog, present);
    } finally {
      await this.#provideAll(wanted, present);
    }
  }

  async #provideAll(wanted: readonly CatalogImage[], present: Present): Promise<void> {
    const { clock } = this.#components;
    // Current images come first, because pods are more likely to wait for them.
    for (const image of wanted.toSorted((a, b) => Number(b.isCurrent) - Number(a.isCurrent))) {
      if ((this.#failures.get(keyOf(image))?.retryAtMs ?? 0) <= clock.monotonic())
        await this.#provide(image, present);
    }
    this.#stopping.signal.throwIfAborted();
    const delays = [...this.#failures.values()].map(({ retryAtMs }) => retryAtMs - clock.monotonic());
    if (wanted.length > 0) this.#timer.set(Math.max(0, Math.min(RECHECK_MS, ...delays)));
  }

  /** Reports new images as pending, and forgets those that are gone. */
  async #announce(wanted: readonly CatalogImage[]): Promise<void> {
    for (const key of this.#failures.keys()) {
      if (!wanted.some((image) => keyOf(image) === key)) this.#failures.delete(key);
    }
    for (const { id } of this.#statuses.all()) {
      if (!wanted.some((image) => image.id === id)) await this.#statuses.delete(id);
    }
    for (const image of wanted) {
      if (this.#statuses.get(image.id)?.sequence !== image.sequence) await this.#report(image, "pending");
    }
  }

  /** If K3s does not answer, the files are fetched anyway, so that the mesh has its copies. */
  async #listPresent(wanted: readonly CatalogImage[]): Promise<Present> {
    try {
      return new Map((await this.#root.listImages()).map(({ digest, name }) => [name, digest]));
    } catch (error) {
      for (const image of wanted.filter(({ isConfirmed }) => isConfirmed)) {
        // K3s keeps its images while it restarts.
        if (this.#statuses.get(image.id)?.state !== "ready")
          await this.#report(image, "failed", errorMessage(error));
        await this.#fetch(image).catch(() => undefined);
      }
      throw error;
    }
  }

  async #provide(image: CatalogImage, present: Present): Promise<void> {
    const { clock } = this.#components;
    let maxDelayMs = CHEAP_RETRY_MS;
    try {
      if (!image.isConfirmed)
        throw new Error(
          "The uploader's signature is not valid on this node; run `pictl security signatures renew`",
        );
      await this.#fetch(image);
      maxDelayMs = RECHECK_MS;
      await this.#report(image, present === undefined ? "stored" : await this.#import(image, present));
      this.#failures.delete(keyOf(image));
    } catch (error) {
      this.#stopping.signal.throwIfAborted();
      const attempts = (this.#failures.get(keyOf(image))?.attempts ?? 0) + 1;
      const maximumMs = image.isConfirmed ? maxDelayMs : RECHECK_MS;
      const delayMs = backoffMs(attempts, { initialMs: FIRST_RETRY_MS, maximumMs });
      this.#failures.set(keyOf(image), { attempts, retryAtMs: clock.monotonic() + delayMs });
      await this.#report(image, attempts > QUIET_ATTEMPTS ? "failed" : "pending", errorMessage(error));
    }
  }

  async #fetch({ file }: CatalogImage): Promise<void> {
    const { files } = this.#components;
    if (!files.has(file.sha256)) await files.fetch(file, { signal: this.#stopping.signal });
  }

  async #import(image: CatalogImage, present: Map<string, string>): Promise<ImageState> {
    const { boardOf, files, nodes } = this.#components;
    const { architectures, digest, file, isCurrent, name, pinnedReference } = image;
    const architecture = imageArchitectureOf(boardOf(nodes.self)?.architecture ?? process.arch);
    if (architecture === undefined || !architectures.includes(architecture)) {
      // The tag must not keep pointing to an earlier upload.
      if (isCurrent && present.delete(name)) await this.#root.removeImage(name);
      return "unsupported";
    }
    if (!present.has(pinnedReference)) {
      // The root helper checks the hash, so only a failed import is a reason to verify the copy, and to replace it.
      if (this.#failures.has(keyOf(image))) await files.fetch(file, { signal: this.#stopping.signal });
      const path = files.pathOf(file.sha256);
      await this.#root.importImage({ archive: { path, sha256: file.sha256 }, name: pinnedReference });
      present.set(pinnedReference, digest);
    }
    if (isCurrent && present.get(name) !== digest) {
      await this.#root.tagImage({ source: pinnedReference, name });
      present.set(name, digest);
    }
    return "ready";
  }

  /** Only a signed deletion removes an image, never the absence of a record. */
  async #removeImages({ deleted, images }: CatalogContent, present: Map<string, string>): Promise<void> {
    const needed = new Set(images.flatMap(({ name, pinnedReference }) => [name, pinnedReference]));
    await attemptEach(deleted, async ({ digest, name: tag, pinnedReference }) => {
      for (const name of [tag, pinnedReference]) {
        if (needed.has(name) || present.get(name) !== digest) continue;
        await this.#root.removeImage(name);
        present.delete(name);
      }
    });
  }

  async #removeFiles({ deleted, images }: CatalogContent): Promise<void> {
    for (const { file, id } of this.#statuses.all()) if (file !== undefined) this.#files.set(id, file);
    for (const { file, id, isConfirmed } of images) if (isConfirmed) this.#files.set(id, file.sha256);
    await attemptEach(deleted, async ({ id }) => {
      const unused = this.#files.get(id);
      // `trim` spares a file that another image or feature still needs.
      if (unused !== undefined) await this.#components.files.trim(0, ({ sha256 }) => sha256 !== unused);
      this.#files.delete(id);
    });
  }

  async #report(image: CatalogImage, state: ImageState, reason?: string): Promise<void> {
    const { id, isConfirmed, sequence } = image;
    const file = isConfirmed ? { file: image.file.sha256 } : {};
    this.#stopping.signal.throwIfAborted();
    await this.#statuses.put(id, { id, sequence, ...file, state, reason: reason?.slice(0, 500) ?? null });
  }
}

/** Differs for each upload, so that uploading or renewing an image retries it at once. */
function keyOf({ id, isConfirmed, sequence }: CatalogImage): string {
  return `${id}/${sequence}/${isConfirmed}`;
}
