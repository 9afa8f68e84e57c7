import type { FeatureContext } from "@pi-controller/feature";
import type { TransferOptions } from "@pi-controller/files";
import { MeshError } from "@pi-controller/schema";
import type { ReleaseArchitecture } from "../contract/k3s-release.ts";
import type { K3sReleases } from "../ports.ts";
import { compareVersions } from "../survey/k3s-version.ts";
import type { OfficialFiles } from "./official-files.ts";
import type { HashedFile, ReleaseCatalogue } from "./release-catalogue.ts";
import { fileNamesOf, type ReleaseWebsite } from "./release-website.ts";

export interface ProvideReleasesComponents extends Pick<FeatureContext, "clock" | "files"> {
  readonly catalogue: ReleaseCatalogue;
  readonly official: OfficialFiles;
  readonly website: Pick<ReleaseWebsite, "versions" | "checksums">;
}

export interface ProvideReleases extends K3sReleases {
  /** Versions that can be downloaded, the recommended one first; none without internet. */
  available(): Promise<readonly string[]>;
}

type WantedFile = HashedFile & { readonly bytes: number | undefined };

const WEBSITE_WITHIN_MS = 5_000;
const VERSIONS_MAX_AGE_MS = 3_600_000;
/** Without internet it is not asked again at once. */
const NO_VERSIONS_MAX_AGE_MS = 30_000;

/** Has the files of a release where they are to be installed, from wherever they can be had. */
export function provideReleases(components: ProvideReleasesComponents): ProvideReleases {
  const { catalogue, clock, files, official, website } = components;
  /** Hashes that K3s publishes, by version and architecture: they never change. */
  const published = new Map<string, readonly WantedFile[]>();
  let offered: { readonly versions: Promise<readonly string[]>; readonly untilMs: number } | undefined;
  return {
    available,

    async newest(architectures) {
      const versions = [...new Set(catalogue.all().map(({ version }) => version))].toSorted(compareVersions);
      for (const version of versions.toReversed()) {
        const programs = await Promise.all(
          architectures.map((architecture) => catalogue.find(version, architecture, "program")),
        );
        if (programs.every((program) => program !== undefined)) return version;
      }
      const [recommended] = await available();
      if (recommended !== undefined) return recommended;
      throw new MeshError(
        "FAILED_PRECONDITION",
        `This mesh has no K3s files for ${architectures.join(" and ")}, and cannot reach the internet: upload the files first`,
      );
    },

    async check(version, architectures) {
      for (const architecture of new Set(architectures)) await wantedFiles(version, architecture);
    },

    has(version, architecture) {
      const inCatalogue = catalogue
        .all()
        .filter((record) => record.version === version && record.architecture === architecture);
      const wanted =
        inCatalogue.length > 0 ? inCatalogue : (published.get(`${version}/${architecture}`) ?? []);
      return wanted.length > 0 && wanted.every(({ sha256 }) => files.has(sha256));
    },

    async provide(version, architecture, options) {
      const wanted = await wantedFiles(version, architecture);
      const totalBytes = wanted.reduce((sum, { bytes }) => sum + (bytes ?? Number.NaN), 0);
      if (!Number.isNaN(totalBytes)) options.onSize?.(totalBytes);
      let beforeBytes = 0;
      const placed: { readonly path: string; readonly sha256: string; readonly fileName: string }[] = [];
      for (const file of wanted) {
        const startBytes = beforeBytes;
        const path = await fetchFile(file, {
          signal: options.signal,
          onProgress: (doneBytes) => options.onProgress?.(startBytes + doneBytes),
        });
        placed.push({ path, sha256: file.sha256, fileName: file.fileName });
        beforeBytes += file.bytes ?? 0;
      }
      const [program, images = null] = placed;
      if (program === undefined) throw new MeshError("INTERNAL", "A release without a program was provided");
      return { version, program: { path: program.path, sha256: program.sha256 }, images };
    },
  };

  async function available(): Promise<readonly string[]> {
    if (offered === undefined || offered.untilMs <= clock.monotonic()) {
      const versions = website.versions(AbortSignal.timeout(WEBSITE_WITHIN_MS)).catch((error: unknown) => {
        if (!(error instanceof MeshError)) throw error;
        offered = { versions: Promise.resolve([]), untilMs: clock.monotonic() + NO_VERSIONS_MAX_AGE_MS };
        return [];
      });
      offered = { versions, untilMs: clock.monotonic() + VERSIONS_MAX_AGE_MS };
    }
    return offered.versions;
  }

  function fetchFile(file: WantedFile, options: TransferOptions): Promise<string> {
    const { bytes, sha256 } = file;
    return bytes === undefined ? official.fetch(file, options) : files.fetch({ sha256, bytes }, options);
  }

  /** The program first, then the images, if there are any. @throws MeshError FAILED_PRECONDITION */
  async function wantedFiles(
    version: string,
    architecture: ReleaseArchitecture,
  ): Promise<readonly WantedFile[]> {
    const program = await catalogue.find(version, architecture, "program");
    const images = await catalogue.find(version, architecture, "images");
    if (program !== undefined) return images === undefined ? [program] : [program, images];
    return publishedFiles(version, architecture);
  }

  async function publishedFiles(
    version: string,
    architecture: ReleaseArchitecture,
  ): Promise<readonly WantedFile[]> {
    const key = `${version}/${architecture}`;
    const known = published.get(key);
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
      throw cannotHave(version, architecture, "it has no program");
    published.set(key, wanted);
    return wanted;
  }
}

function cannotHave(version: string, architecture: string, reason: string): MeshError {
  const lapsed = "upload them, or confirm the existing files";
  return new MeshError(
    "FAILED_PRECONDITION",
    `This mesh has no confirmed files of K3s ${version} for ${architecture} (${lapsed}), and cannot download them: ${reason}`,
  );
}
