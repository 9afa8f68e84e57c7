import { Agent as HttpAgent, get as httpGet, type IncomingMessage } from "node:http";
import { Agent as HttpsAgent, get as httpsGet } from "node:https";
import { k3sVersionSchema } from "@pi-controller/hosts/contract";
import { describeNetworkError, MeshError, parseJson } from "@pi-controller/schema";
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

export interface WebFile {
  /** Null when the server does not say. */
  readonly bytes: number | null;
  readonly content: AsyncIterable<Uint8Array>;
  /** Must be called, however much of the content was read. */
  readonly close: () => void;
}

const SILENCE_MS = 30_000;
const MAX_REDIRECTS = 5;
const MAX_TEXT_BYTES = 1024 * 1024;
/** The maximum number of times that an interrupted download is resumed. */
const MAX_RESUMES = 10;
const channelsSchema = z.object({
  data: z.array(z.object({ id: z.string(), latest: z.string().optional() })),
});

/** The K3s download site, or a mirror of it. */
export class ReleaseWebsite {
  readonly #options: ReleaseWebsiteOptions;
  /** Created on first use, because the second one loads TLS. */
  #agents: { readonly http: HttpAgent; readonly https: HttpsAgent } | undefined;

  constructor(options: ReleaseWebsiteOptions) {
    this.#options = options;
  }

  /** The newest version of each channel, stable first. @throws MeshError UNAVAILABLE */
  async versions(signal: AbortSignal): Promise<readonly string[]> {
    const { channelsUrl } = this.#options;
    const parsed = channelsSchema.safeParse(parseJson(await this.#text(channelsUrl, signal)));
    if (!parsed.success) throw unavailable(channelsUrl, "the response is not a list of K3s channels");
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
    if (hashes.size === 0) throw unavailable(url, "the response contains no checksums");
    return hashes;
  }

  /** @throws MeshError NOT_FOUND, UNAVAILABLE; so does reading the content */
  async file(version: string, fileName: string, signal: AbortSignal): Promise<WebFile> {
    const url = this.#urlOf(version, fileName);
    const response = await this.#get(url, signal);
    const length = response.headers["content-length"];
    const bytes = length === undefined ? null : Number(length);
    return { bytes, content: this.#content(url, response, bytes, signal), close: () => response.destroy() };
  }

  /** Resumes after a broken connection, if the server supports that. */
  async *#content(
    url: string,
    first: IncomingMessage,
    bytes: number | null,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    let response = first;
    let done = 0;
    for (let resumes = 0; ; resumes++) {
      let reason = "the connection was interrupted";
      try {
        for await (const chunk of response as AsyncIterable<Buffer>) {
          done += chunk.byteLength;
          yield chunk;
        }
        if (bytes === null || done === bytes) return;
      } catch (error) {
        if (signal.aborted) throw failure(url, error, signal);
        reason = describeNetworkError(error);
      }
      if (bytes === null || resumes >= MAX_RESUMES) throw unavailable(url, reason);
      response = await this.#get(url, signal, { range: `bytes=${done}-` });
      const range = response.headers["content-range"];
      if (response.statusCode !== 206 || range?.startsWith(`bytes ${done}-`) !== true) {
        response.destroy();
        throw unavailable(url, reason);
      }
    }
  }

  #urlOf(version: string, fileName: string): string {
    return `${this.#options.downloadUrl.replace(/\/$/, "")}/${encodeURIComponent(version)}/${fileName}`;
  }

  async #text(url: string, signal: AbortSignal): Promise<string> {
    const response = await this.#get(url, signal);
    const chunks: Buffer[] = [];
    let bytes = 0;
    try {
      for await (const chunk of response as AsyncIterable<Buffer>) {
        bytes += chunk.byteLength;
        if (bytes > MAX_TEXT_BYTES) throw unavailable(url, "the response is too large");
        chunks.push(chunk);
      }
    } catch (error) {
      throw failure(url, error, signal);
    }
    return Buffer.concat(chunks).toString("utf8");
  }

  async #get(
    url: string,
    signal: AbortSignal,
    headers: Record<string, string> = {},
  ): Promise<IncomingMessage> {
    let target = new URL(url);
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      const response = await this.#ask(target, signal, headers);
      const { statusCode = 0 } = response;
      if (statusCode === 200 || statusCode === 206) return response;
      response.destroy();
      const { location } = response.headers;
      if (statusCode === 404) throw new MeshError("NOT_FOUND", `${url} not found`);
      if (statusCode < 300 || statusCode > 399 || location === undefined) {
        throw unavailable(url, `the server responded with status ${statusCode}`);
      }
      const next = new URL(location, target);
      if (next.protocol !== "https:" && next.protocol !== target.protocol) {
        throw unavailable(
          url,
          `the server redirected to ${next.protocol}//${next.host}, which is not encrypted`,
        );
      }
      target = next;
    }
    throw unavailable(url, "too many redirects");
  }

  #ask(url: URL, signal: AbortSignal, headers: Record<string, string>): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      const isSecure = url.protocol === "https:";
      const proxyEnv = { ...this.#options.env };
      this.#agents ??= { http: new HttpAgent({ proxyEnv }), https: new HttpsAgent({ proxyEnv }) };
      const agent = isSecure ? this.#agents.https : this.#agents.http;
      const options = { agent, headers: { "user-agent": "pi-controller", ...headers }, signal };
      const request = (isSecure ? httpsGet : httpGet)(url, options, resolve);
      request.setTimeout(SILENCE_MS, () => request.destroy(new Error("no data received for 30 s")));
      request.on("error", (error) => reject(failure(url.href, error, signal)));
    });
  }
}

function failure(url: string, error: unknown, signal: AbortSignal): MeshError {
  if (error instanceof MeshError) return error;
  if (signal.aborted && signal.reason instanceof MeshError) return signal.reason;
  return unavailable(url, signal.aborted ? "the request timed out" : describeNetworkError(error), error);
}

function unavailable(url: string, reason: string, cause?: unknown): MeshError {
  return new MeshError("UNAVAILABLE", `Download from ${new URL(url).host} failed: ${reason}`, { cause });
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
