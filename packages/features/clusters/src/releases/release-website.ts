import { downloadError, WebClient, type WebFile } from "@pi-controller/files/web-client";
import { k3sVersionSchema } from "@pi-controller/hosts/contract";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";
import type { ReleaseArchitecture } from "../contract/k3s-release.ts";
import { parseChecksums } from "./checksums.ts";

export interface ReleaseWebsiteOptions {
  /** The base URL for `<version>/<file name>`, such as `https://github.com/k3s-io/k3s/releases/download`. */
  readonly downloadUrl: string;
  /** Lists the newest versions, such as `https://update.k3s.io/v1-release/channels`. */
  readonly channelsUrl: string;
  /** Supplies `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. */
  readonly env: Readonly<Record<string, string | undefined>>;
}

const MAX_TEXT_BYTES = 1024 * 1024;
const channelsSchema = z.object({
  data: z.array(z.object({ id: z.string(), latest: z.string().optional() })),
});

/** The K3s download site, or a mirror of it. */
export class ReleaseWebsite {
  readonly #options: ReleaseWebsiteOptions;
  readonly #web: WebClient;

  constructor(options: ReleaseWebsiteOptions) {
    this.#options = options;
    this.#web = new WebClient(options.env);
  }

  /** The newest version of each channel, stable first. @throws MeshError UNAVAILABLE */
  async versions(signal: AbortSignal): Promise<readonly string[]> {
    const { channelsUrl } = this.#options;
    const parsed = channelsSchema.safeParse(parseJson(await this.#text(channelsUrl, signal)));
    if (!parsed.success) throw downloadError(channelsUrl, "the response is not a list of K3s channels");
    const channels = parsed.data.data.filter(({ id }) => id !== "testing");
    const stable = channels.filter(({ id }) => id === "stable");
    const latest = [...stable, ...channels].flatMap(({ latest: version }) => version ?? []);
    return [...new Set(latest)].filter((version) => k3sVersionSchema.safeParse(version).success);
  }

  /** @returns hashes by file name. @throws MeshError NOT_FOUND when there is no such version, UNAVAILABLE */
  async checksums(
    version: string,
    architecture: ReleaseArchitecture,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, string>> {
    const url = this.#urlOf(version, checksumsNameOf(architecture));
    const hashes = new Map(parseChecksums(await this.#text(url, signal)));
    if (hashes.size === 0) throw downloadError(url, "the response contains no checksums");
    return hashes;
  }

  /** @throws MeshError NOT_FOUND, UNAVAILABLE; so does reading the content */
  file(version: string, fileName: string, signal: AbortSignal): Promise<WebFile> {
    return this.#web.file(this.#urlOf(version, fileName), signal);
  }

  #urlOf(version: string, fileName: string): string {
    return `${this.#options.downloadUrl.replace(/\/$/, "")}/${encodeURIComponent(version)}/${fileName}`;
  }

  #text(url: string, signal: AbortSignal): Promise<string> {
    return this.#web.text(url, MAX_TEXT_BYTES, signal);
  }
}

function checksumsNameOf(architecture: ReleaseArchitecture): string {
  return architecture === "arm64" ? "sha256sum-arm64.txt" : "sha256sum-amd64.txt";
}

/** The files that K3s needs to start offline. */
export function fileNamesOf(architecture: ReleaseArchitecture): readonly string[] {
  return architecture === "arm64"
    ? ["k3s-arm64", "k3s-airgap-images-arm64.tar.zst"]
    : ["k3s", "k3s-airgap-images-amd64.tar.zst"];
}
