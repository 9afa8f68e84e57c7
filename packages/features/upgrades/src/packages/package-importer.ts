import { createReadStream } from "node:fs";
import { requireSigner } from "@pi-controller/feature/signing";
import type { FileStore } from "@pi-controller/files";
import type { CallContext, Procedures } from "@pi-controller/procedures";
import type { UploadedFile } from "@pi-controller/procedures/upload";
import { type Clock, type Logger, sleep } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { SignedPackage } from "../contract/index.ts";
import { MAX_PACKAGE_BYTES, type PeerPackage, packVersion, type UpgradeList } from "../contract/index.ts";
import type { OwnPackages } from "../ports.ts";
import type { PackageCatalogue } from "./package-catalogue.ts";

export interface PackageImporterComponents {
  readonly files: FileStore;
  readonly catalogue: PackageCatalogue;
  readonly packages: OwnPackages;
  readonly calls: Pick<Procedures, "call">;
  readonly clock: Clock;
  readonly logger: Logger;
}

const LOOK_EVERY_MS = 2_000;
/** A Pi Zero 2 W takes several minutes to build the package. */
const PACKED_WITHIN_MS = 15 * 60_000;

/** Adds Pi-Controller packages to the mesh, by upload or from a node's installation. */
export class PackageImporter {
  readonly #components: PackageImporterComponents;
  readonly #stopping = new AbortController();
  #sharing: UpgradeList["sharing"] = null;
  #packing: Promise<SignedPackage> | undefined;

  constructor(components: PackageImporterComponents) {
    this.#components = components;
  }

  get sharing(): UpgradeList["sharing"] {
    return this.#sharing;
  }

  stop(): void {
    this.#stopping.abort(new MeshError("CANCELLED", "The peer is shutting down"));
  }

  /** @throws MeshError INVALID_ARGUMENT if the file is not a Pi-Controller package; as `FileStore.add` */
  async upload(
    { bytes, content }: UploadedFile,
    sha256: string | undefined,
    author: CallContext,
  ): Promise<PeerPackage> {
    await requireSigner(author);
    const expected = {
      maxBytes: MAX_PACKAGE_BYTES,
      ...(bytes === undefined ? {} : { bytes }),
      ...(sha256 === undefined ? {} : { sha256 }),
    };
    return this.#components.catalogue.add(await this.#store(content, expected), author);
  }

  /** Asks a node, in the background, to package its installed version. */
  share(node: NodeId, author: CallContext): void {
    if (this.#sharing?.state === "running") {
      throw new MeshError("ABORTED", "A package is already being built. Wait until it appears in the list");
    }
    this.#sharing = { state: "running", reason: null };
    this.#share(node, author).then(
      () => {
        this.#sharing = null;
      },
      (error: unknown) => {
        this.#components.logger.warn({ error, node }, "A node could not share its version");
        const reason = error instanceof MeshError ? error.message : "Internal error: see this node's log";
        this.#sharing = { state: "failed", reason };
      },
    );
  }

  /** Packages this node's installed version. @returns null until that is done, so the caller polls */
  async pack(): Promise<SignedPackage | null> {
    const packing = (this.#packing ??= this.#pack());
    try {
      const packed = await Promise.race([packing, this.#oneLook()]);
      if (packed !== null) this.#packing = undefined;
      return packed;
    } catch (error) {
      this.#packing = undefined;
      throw error;
    }
  }

  #pack(): Promise<SignedPackage> {
    const packing = this.#components.packages
      .installed()
      .then(({ path, sha256 }) =>
        this.#store(createReadStream(path), { maxBytes: MAX_PACKAGE_BYTES, sha256 }),
      );
    // The next caller gets the error.
    packing.catch(() => undefined);
    return packing;
  }

  async #oneLook(): Promise<null> {
    await sleep(this.#components.clock, LOOK_EVERY_MS, this.#stopping.signal);
    return null;
  }

  async #share(node: NodeId, author: CallContext): Promise<void> {
    const { calls, catalogue, clock, files, packages } = this.#components;
    const { signal } = this.#stopping;
    const startedMs = clock.monotonic();
    for (;;) {
      const packed = await calls.call(packVersion, { node }, author);
      if (packed !== null) {
        await files.fetch(packed, { signal });
        // Read the version from the file, rather than trusting the other node.
        const facts = await packages.read(files.pathOf(packed.sha256));
        await catalogue.add({ ...packed, ...facts }, author);
        return;
      }
      if (clock.monotonic() - startedMs > PACKED_WITHIN_MS) {
        throw new MeshError("DEADLINE_EXCEEDED", "Timed out waiting for the node to package its version");
      }
      signal.throwIfAborted();
    }
  }

  /** Stores a file if it is a Pi-Controller package, and otherwise leaves nothing behind. */
  async #store(
    content: AsyncIterable<Uint8Array>,
    expected: Parameters<FileStore["add"]>[1],
  ): Promise<SignedPackage> {
    const { files, packages } = this.#components;
    const before = new Set(files.list().map((file) => file.sha256));
    const file = await files.add(content, expected, { signal: this.#stopping.signal });
    try {
      return { ...file, ...(await packages.read(files.pathOf(file.sha256))) };
    } catch (error) {
      if (!before.has(file.sha256)) await files.remove(file.sha256);
      throw error;
    }
  }
}
