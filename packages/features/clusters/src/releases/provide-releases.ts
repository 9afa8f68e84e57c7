import type { FileStore, TransferOptions } from "@pi-controller/files";
import type { K3sFiles } from "@pi-controller/hosts";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ReleaseArchitecture } from "../contract/k3s-release.ts";
import { compareVersions } from "../survey/k3s-version.ts";
import type { OfficialFile, OfficialFiles } from "./official-files.ts";
import type { ReleaseCatalogue } from "./release-catalogue.ts";
import { fileNamesOf, type ReleaseWebsite } from "./release-website.ts";

export interface ProvideReleasesComponents {
  readonly clock: Clock;
  readonly files: FileStore;
  readonly catalogue: ReleaseCatalogue;
  readonly official: OfficialFiles;
  readonly website: Pick<ReleaseWebsite, "versions" | "checksums">;
}

type WantedFile = OfficialFile & { readonly bytes: number | undefined };

const WEBSITE_WITHIN_MS = 5_000;
const VERSIONS_MAX_AGE_MS = 3_600_000;
/** Without internet it is not asked again at once. */
const NO_VERSIONS_MAX_AGE_MS = 30_000;

/** Has the files of a release where they are to be installed, from wherever they can be had. */
export class ProvideReleases {
  readonly #components: ProvideReleasesComponents;
  /** Hashes that K3s publishes, by version and architecture: they never change. */
  readonly #published = new Map<string, readonly WantedFile[]>();
  #available: { readonly versions: Promise<readonly string[]>; readonly untilMs: number } | undefined;

  constructor(components: ProvideReleasesComponents) {
    this.#components = components;
  }

  /** Versions that can be downloaded, the recommended one first; none without internet. */
  async available(): Promise<readonly string[]> {
    const { clock, website } = this.#components;
    if (this.#available === undefined || this.#available.untilMs <= clock.monotonic()) {
      const versions = website.versions(AbortSignal.timeout(WEBSITE_WITHIN_MS)).catch((error: unknown) => {
        if (!(error instanceof MeshError)) throw error;
        this.#available = {
          versions: Promise.resolve([]),
          untilMs: clock.monotonic() + NO_VERSIONS_MAX_AGE_MS,
        };
        return [];
      });
      this.#available = { versions, untilMs: clock.monotonic() + VERSIONS_MAX_AGE_MS };
    }
    return this.#available.versions;
  }

  /**
   * What a cluster gets when nobody names a version: the newest that this mesh has files for, or else the recommended one.
   *
   * @throws MeshError FAILED_PRECONDITION, with what to do
   */
  async newest(architectures: readonly ReleaseArchitecture[]): Promise<string> {
    const { catalogue } = this.#components;
    const versions = [...new Set(catalogue.all().map(({ version }) => version))].toSorted(compareVersions);
    for (const version of versions.toReversed()) {
      const programs = await Promise.all(
        architectures.map((architecture) => catalogue.find(version, architecture, "program")),
      );
      if (programs.every((program) => program !== undefined)) return version;
    }
    const [recommended] = await this.available();
    if (recommended !== undefined) return recommended;
    throw new MeshError(
      "FAILED_PRECONDITION",
      `This mesh has no K3s files for ${architectures.join(" and ")}, and cannot reach the internet: upload the files first`,
    );
  }

  /** @throws MeshError FAILED_PRECONDITION, with what to do, when the version cannot be had for one of them */
  async check(version: string, architectures: readonly ReleaseArchitecture[]): Promise<void> {
    for (const architecture of new Set(architectures)) await this.#wanted(version, architecture);
  }

  /** Whether all files of a version are on this node, as far as is known without asking anybody. */
  has(version: string, architecture: ReleaseArchitecture): boolean {
    const { catalogue, files } = this.#components;
    const inCatalogue = catalogue
      .all()
      .filter((record) => record.version === version && record.architecture === architecture);
    const wanted =
      inCatalogue.length > 0 ? inCatalogue : (this.#published.get(`${version}/${architecture}`) ?? []);
    return wanted.length > 0 && wanted.every(({ sha256 }) => files.has(sha256));
  }

  /**
   * Has the files of a version on this node, each checked against the hash that a user signed or K3s publishes.
   *
   * @throws MeshError FAILED_PRECONDITION as `check`; as `FileStore.fetch`
   */
  async provide(
    version: string,
    architecture: ReleaseArchitecture,
    options: TransferOptions & { readonly onSize?: (totalBytes: number) => void },
  ): Promise<K3sFiles> {
    const wanted = await this.#wanted(version, architecture);
    const totalBytes = wanted.reduce((sum, { bytes }) => sum + (bytes ?? Number.NaN), 0);
    if (!Number.isNaN(totalBytes)) options.onSize?.(totalBytes);
    let beforeBytes = 0;
    const placed: { readonly path: string; readonly sha256: string; readonly fileName: string }[] = [];
    for (const file of wanted) {
      const startBytes = beforeBytes;
      const path = await this.#fetch(file, {
        signal: options.signal,
        onProgress: (doneBytes) => options.onProgress?.(startBytes + doneBytes),
      });
      placed.push({ path, sha256: file.sha256, fileName: file.fileName });
      beforeBytes += file.bytes ?? 0;
    }
    const [program, images = null] = placed;
    if (program === undefined) throw new MeshError("INTERNAL", "A release without a program was provided");
    return { version, program: { path: program.path, sha256: program.sha256 }, images };
  }

  #fetch(file: WantedFile, options: TransferOptions): Promise<string> {
    const { files, official } = this.#components;
    const { bytes, sha256 } = file;
    return bytes === undefined ? official.fetch(file, options) : files.fetch({ sha256, bytes }, options);
  }

  /** The program first, then the images, if there are any. @throws MeshError FAILED_PRECONDITION */
  async #wanted(version: string, architecture: ReleaseArchitecture): Promise<readonly WantedFile[]> {
    const { catalogue } = this.#components;
    const program = await catalogue.find(version, architecture, "program");
    const images = await catalogue.find(version, architecture, "images");
    if (program !== undefined) return images === undefined ? [program] : [program, images];
    return this.#publishedFiles(version, architecture);
  }

  async #publishedFiles(version: string, architecture: ReleaseArchitecture): Promise<readonly WantedFile[]> {
    const key = `${version}/${architecture}`;
    const known = this.#published.get(key);
    if (known !== undefined) return known;
    const hashes = await this.#checksums(version, architecture);
    const wanted = fileNamesOf(architecture).flatMap((fileName) => {
      const sha256 = hashes.get(fileName);
      return sha256 === undefined ? [] : [{ version, fileName, sha256, bytes: undefined }];
    });
    if (wanted[0]?.fileName !== fileNamesOf(architecture)[0])
      throw cannotHave(version, architecture, "it has no program");
    this.#published.set(key, wanted);
    return wanted;
  }

  async #checksums(version: string, architecture: ReleaseArchitecture): Promise<ReadonlyMap<string, string>> {
    try {
      const within = AbortSignal.timeout(WEBSITE_WITHIN_MS);
      return await this.#components.website.checksums(version, architecture, within);
    } catch (error) {
      if (error instanceof MeshError) throw cannotHave(version, architecture, error.message);
      throw error;
    }
  }
}

function cannotHave(version: string, architecture: string, reason: string): MeshError {
  const lapsed = "upload them, or confirm the existing files";
  return new MeshError(
    "FAILED_PRECONDITION",
    `This mesh has no confirmed files of K3s ${version} for ${architecture} (${lapsed}), and cannot download them: ${reason}`,
  );
}
