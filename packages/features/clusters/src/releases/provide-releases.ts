import type { FeatureContext } from "@pi-controller/feature";
import type { TransferOptions } from "@pi-controller/files";
import { MeshError } from "@pi-controller/schema";
import { architectureText, describeFileName, type ReleaseArchitecture } from "../contract/k3s-release.ts";
import type { K3sReleases } from "../ports.ts";
import { compareVersions } from "../survey/k3s-version.ts";
import type { OfficialFileDownloader } from "./official-file-downloader.ts";
import type { HashedFile, ReleaseCatalogue } from "./release-catalogue.ts";
import type { ReleaseTransfers } from "./release-transfers.ts";
import { fileNamesOf, type ReleaseWebsite } from "./release-website.ts";

export interface ProvideReleasesComponents extends Pick<FeatureContext, "clock" | "files"> {
  readonly catalogue: ReleaseCatalogue;
  readonly downloader: OfficialFileDownloader;
  readonly transfers: Pick<ReleaseTransfers, "isTransferring">;
  readonly website: Pick<ReleaseWebsite, "versions" | "checksums">;
}

type WantedFile = HashedFile & { readonly bytes: number | undefined };

const WEBSITE_WITHIN_MS = 5_000;
const VERSIONS_MAX_AGE_MS = 3_600_000;
/** How long a failed lookup is cached. */
const NO_VERSIONS_MAX_AGE_MS = 30_000;

/** Gets the files of a K3s release onto this node, from other nodes or from the internet. */
export class ReleaseProvider implements K3sReleases {
  readonly #components: ProvideReleasesComponents;
  /** The hashes that K3s publishes, by version and architecture. They never change. */
  readonly #published = new Map<string, readonly WantedFile[]>();
  #offered: { readonly versions: Promise<readonly string[]>; readonly untilMs: number } | undefined;

  constructor(components: ProvideReleasesComponents) {
    this.#components = components;
  }

  async newest(architectures: readonly ReleaseArchitecture[]): Promise<string> {
    const { catalogue } = this.#components;
    const versions = [...new Set(catalogue.all().map(({ version }) => version))].toSorted(compareVersions);
    for (const version of versions.toReversed()) {
      const programs = await Promise.all(
        architectures.map((architecture) => catalogue.find(version, architecture, "program")),
      );
      if (programs.includes(undefined)) continue;
      await this.check(version, architectures);
      return version;
    }
    const [recommended] = await this.available();
    if (recommended !== undefined) return recommended;
    throw new MeshError(
      "FAILED_PRECONDITION",
      `This mesh has no K3s files for ${architectures.map(architectureText).join(" and ")}, and cannot reach the internet: upload the files first`,
    );
  }

  async check(version: string, architectures: readonly ReleaseArchitecture[]): Promise<void> {
    for (const architecture of new Set(architectures)) {
      const [, images] = await this.#wantedFiles(version, architecture);
      // The program is smaller and arrives first. Nodes that were installed now would get no images.
      if (images === undefined && this.#components.transfers.isTransferring(version)) {
        throw new MeshError(
          "FAILED_PRECONDITION",
          `The files of K3s ${version} are still being transferred. Try again when that has finished`,
        );
      }
    }
  }

  has(version: string, architecture: ReleaseArchitecture): boolean {
    const { catalogue, files } = this.#components;
    const inCatalogue = catalogue
      .all()
      .filter(
        (file) => file.version === version && describeFileName(file.fileName).architecture === architecture,
      );
    const wanted =
      inCatalogue.length > 0 ? inCatalogue : (this.#published.get(`${version}/${architecture}`) ?? []);
    return wanted.length > 0 && wanted.every(({ sha256 }) => files.has(sha256));
  }

  async provide(
    version: string,
    architecture: ReleaseArchitecture,
    options: Parameters<K3sReleases["provide"]>[2],
  ): ReturnType<K3sReleases["provide"]> {
    const wanted = await this.#wantedFiles(version, architecture);
    const totalBytes = wanted.reduce((sum, { bytes }) => sum + (bytes ?? Number.NaN), 0);
    if (!Number.isNaN(totalBytes)) options.onSize?.(totalBytes);
    let beforeBytes = 0;
    const placed: { readonly path: string; readonly sha256: string; readonly fileName: string }[] = [];
    for (const file of wanted) {
      const startBytes = beforeBytes;
      const path = await this.#fetchFile(file, {
        signal: options.signal,
        onProgress: (doneBytes) => options.onProgress?.(startBytes + doneBytes),
      });
      placed.push({ path, sha256: file.sha256, fileName: file.fileName });
      beforeBytes += file.bytes ?? 0;
    }
    const [program, images = null] = placed;
    if (program === undefined) throw new MeshError("INTERNAL", "The K3s release has no binary");
    return { version, program: { path: program.path, sha256: program.sha256 }, images };
  }

  /** The versions that can be downloaded, the recommended one first; none without internet. */
  async available(): Promise<readonly string[]> {
    const { clock, website } = this.#components;
    if (this.#offered === undefined || this.#offered.untilMs <= clock.monotonic()) {
      const versions = website.versions(AbortSignal.timeout(WEBSITE_WITHIN_MS)).catch((error: unknown) => {
        if (!(error instanceof MeshError)) throw error;
        this.#offered = {
          versions: Promise.resolve([]),
          untilMs: clock.monotonic() + NO_VERSIONS_MAX_AGE_MS,
        };
        return [];
      });
      this.#offered = { versions, untilMs: clock.monotonic() + VERSIONS_MAX_AGE_MS };
    }
    return this.#offered.versions;
  }

  #fetchFile(file: WantedFile, options: TransferOptions): Promise<string> {
    const { files, downloader } = this.#components;
    const { bytes, sha256 } = file;
    return bytes === undefined ? downloader.fetch(file, options) : files.fetch({ sha256, bytes }, options);
  }

  /** The program first, then the images, if there are any. @throws MeshError FAILED_PRECONDITION */
  async #wantedFiles(version: string, architecture: ReleaseArchitecture): Promise<readonly WantedFile[]> {
    const { catalogue } = this.#components;
    const program = await catalogue.find(version, architecture, "program");
    const images = await catalogue.find(version, architecture, "images");
    if (program !== undefined) return images === undefined ? [program] : [program, images];
    return this.#publishedFiles(version, architecture);
  }

  async #publishedFiles(version: string, architecture: ReleaseArchitecture): Promise<readonly WantedFile[]> {
    const { website } = this.#components;
    const key = `${version}/${architecture}`;
    const known = this.#published.get(key);
    if (known !== undefined) return known;
    const within = AbortSignal.timeout(WEBSITE_WITHIN_MS);
    const hashes = await website.checksums(version, architecture, within).catch((error: unknown) => {
      throw error instanceof MeshError ? cannotHave(version, architecture, error.message) : error;
    });
    const wanted = fileNamesOf(architecture).flatMap((fileName) => {
      const sha256 = hashes.get(fileName);
      return sha256 === undefined ? [] : [{ version, fileName, sha256, bytes: undefined }];
    });
    if (wanted[0]?.fileName !== fileNamesOf(architecture)[0])
      throw cannotHave(version, architecture, "the release has no binary");
    this.#published.set(key, wanted);
    return wanted;
  }
}

function cannotHave(version: string, architecture: string, reason: string): MeshError {
  const remedy = 'upload them, or run "pictl security signatures renew"';
  return new MeshError(
    "FAILED_PRECONDITION",
    `This mesh has no confirmed files of K3s ${version} for ${architectureText(architecture)} (${remedy}), and cannot download them: ${reason}`,
    { manual: "guides/clusters#without-internet" },
  );
}
