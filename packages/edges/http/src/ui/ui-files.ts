import { hash } from "node:crypto";
import { constants, open, realpath } from "node:fs/promises";
import { basename, dirname, extname, join, sep } from "node:path";
import { errorCode } from "@pi-controller/runtime";
import { clientHas } from "../http/entity-tag.ts";
import { uiPolicy } from "../http/security-headers.ts";
import { percentDecoded } from "../routes/router.ts";

/** Media types of the built UI's files. Any other file is served as a download. */
const types: Readonly<Record<string, string>> = {
  ".css": "text/css; charset=utf-8",
  ".html": "text/html; charset=utf-8",
  ".ico": "image/x-icon",
  ".js": "text/javascript; charset=utf-8",
  ".json": "application/json; charset=utf-8",
  ".map": "application/json; charset=utf-8",
  ".png": "image/png",
  ".py": "text/plain; charset=utf-8",
  ".svg": "image/svg+xml",
  ".txt": "text/plain; charset=utf-8",
  ".webmanifest": "application/manifest+json; charset=utf-8",
  ".woff2": "font/woff2",
};

interface UiAnswer {
  readonly status: number;
  readonly body: Buffer;
  readonly headers: Readonly<Record<string, string>>;
}

/** No UI file is this large; such a file was put there by mistake. */
const MAX_FILE_BYTES = 16 * 1024 * 1024;

/** The base element in the built page, which is relative to the requested path. */
const OWN_BASE = '<base href="./">';

const PAGE = "index.html";
const INLINE_SCRIPT = /<script>(.*?)<\/script>/s;

/** The manual's folder among the UI's files. */
const MANUAL = "manual";

const MISSING = ["ENOENT", "ENOTDIR", "EISDIR", "ENAMETOOLONG", "ELOOP"];

/** The build writes compressed copies of these. */
const COMPRESSIBLE = /\.(css|html|js|json|svg)$/;

const compressed = [
  ["br", ".br"],
  ["gzip", ".gz"],
] as const;

const NOT_BUILT = `<!doctype html>
<html lang="en"><meta charset="utf-8"><title>Pi-Controller</title>
<h1>The web UI is not built</h1>
<p>This node is running, and serves its API. Build the UI with <code>npm run build</code>, then load this page again.</p>
</html>
`;

/**
 * @param path the URL's path, not decoded
 * @param encodings the `Accept-Encoding` header
 * @param knownTags the `If-None-Match` header
 * @returns undefined if the path is neither a file nor a possible page of the UI's router
 */
export type UiFiles = (path: string, encodings: string, knownTags?: string) => Promise<UiAnswer | undefined>;

/**
 * Serves the built UI and the manual. Files are read for every request, so a new build needs no restart, and the
 * kernel's cache holds them instead of the peer's memory.
 */
export function uiFiles(directory: string | undefined): UiFiles {
  const readBytes = fileReader(directory);

  async function answer(path: string, encodings: string, knownTags?: string): Promise<UiAnswer | undefined> {
    const found = await find(path, encodings);
    if (found?.status !== 200) return found;
    // From the bytes that are sent: each encoding needs its own tag, and a package's files have no useful times.
    const etag = `"${hash("sha256", found.body, "base64url").slice(0, 16)}"`;
    return { ...found, status: clientHas(knownTags, etag) ? 304 : 200, headers: { ...found.headers, etag } };
  }

  async function find(path: string, encodings: string): Promise<UiAnswer | undefined> {
    const asset = assetPathOf(path);
    if (asset === undefined) return undefined;
    if (asset === MANUAL || asset.startsWith(`${MANUAL}/`)) return readManual(path, asset, encodings);
    // A missing script must not be answered with a page; a page of the UI's router has no extension.
    if (extname(asset) !== "" && asset !== PAGE) return read(asset, encodings);
    const page = await readPage(path, encodings);
    if (page !== undefined) return page;
    const headers = { "content-type": contentTypeOf(".html"), "cache-control": "no-store" };
    return { status: 503, body: Buffer.from(NOT_BUILT), headers };
  }

  /** The manual is a static site. Its links are relative, so a page is served only at its own URL. */
  async function readManual(path: string, asset: string, encodings: string): Promise<UiAnswer | undefined> {
    if (path.endsWith("/")) return read(`${asset}/index.html`, encodings);
    if (extname(asset) !== "") return read(asset, encodings);
    const isPage = (await readBytes(`${asset}.html`)) !== undefined;
    if (!isPage && (await readBytes(`${asset}/index.html`)) === undefined) return undefined;
    const location = `${encodeURIComponent(basename(asset))}${isPage ? ".html" : "/"}`;
    return { status: 302, body: Buffer.alloc(0), headers: { location } };
  }

  /** Allows the page's inline script, and sets its base relative to the requested path, because a proxy may have stripped a prefix. */
  async function readPage(path: string, encodings: string): Promise<UiAnswer | undefined> {
    const folders = path.split("/").length - 2;
    const [page, plain] = await Promise.all([read(PAGE, folders > 0 ? "" : encodings), readBytes(PAGE)]);
    if (page === undefined || plain === undefined) return undefined;
    const html = plain.toString();
    const script = INLINE_SCRIPT.exec(html)?.[1];
    const policy = uiPolicy(script && hash("sha256", script, "base64"));
    const body =
      folders > 0 ? Buffer.from(html.replace(OWN_BASE, `<base href="${"../".repeat(folders)}">`)) : page.body;
    return { ...page, body, headers: { ...page.headers, "content-security-policy": policy } };
  }

  async function read(asset: string, encodings: string): Promise<UiAnswer | undefined> {
    const headers = {
      "content-type": contentTypeOf(extname(asset)),
      "cache-control": isImmutable(asset) ? "public, max-age=31536000, immutable" : "no-cache",
      vary: "Accept-Encoding",
    };
    for (const [encoding, suffix] of COMPRESSIBLE.test(asset) ? compressed : []) {
      if (!acceptsEncoding(encodings, encoding)) continue;
      const body = await readBytes(asset + suffix);
      if (body !== undefined)
        return { status: 200, body, headers: { ...headers, "content-encoding": encoding } };
    }
    const body = await readBytes(asset);
    return body === undefined ? undefined : { status: 200, body, headers };
  }

  return answer;
}

/** Creates a function that reads a file by its path within `directory`, and returns undefined for a missing file or a link. */
function fileReader(directory: string | undefined): (asset: string) => Promise<Buffer | undefined> {
  /** The folders that exist and do not lead out of the directory. Resolving one takes a system call for each segment. */
  const checkedFolders = new Set<string>();

  async function isInside(root: string, folder: string): Promise<boolean> {
    if (checkedFolders.has(folder)) return true;
    const [realRoot, realFolder] = await Promise.all([realpath(root), realpath(join(root, folder))]);
    if (!(realFolder + sep).startsWith(realRoot + sep)) return false;
    checkedFolders.add(folder);
    return true;
  }

  return async (asset) => {
    try {
      if (directory === undefined || !(await isInside(directory, dirname(asset)))) return undefined;
      await using file = await open(join(directory, asset), constants.O_RDONLY | constants.O_NOFOLLOW);
      const status = await file.stat();
      return status.isFile() && status.size <= MAX_FILE_BYTES ? await file.readFile() : undefined;
    } catch (error) {
      if (MISSING.includes(errorCode(error) ?? "")) return undefined;
      throw error;
    }
  };
}

/** True when `Accept-Encoding` names the encoding and does not give it a weight of zero. */
export function acceptsEncoding(header: string, encoding: string): boolean {
  return header
    .split(",")
    .map((entry) => entry.trim().toLowerCase())
    .some((entry) => {
      const [name, ...parameters] = entry.split(/\s*;\s*/);
      return name === encoding && !parameters.some((parameter) => /^q=0(\.0*)?$/.test(parameter));
    });
}

function contentTypeOf(extension: string): string {
  return types[extension.toLowerCase()] ?? "application/octet-stream";
}

/**
 * Maps a URL's path to a file, relative to the UI's directory.
 *
 * @param path not decoded, with a leading slash
 * @returns undefined for a hidden file, or a path that leaves the directory
 */
function assetPathOf(path: string): string | undefined {
  const decoded = percentDecoded(path);
  if (decoded === undefined) return undefined;
  // Built files have no backslash or NUL in their names. A leading dot covers `..` and hidden files.
  const segments = decoded.split("/").filter((segment) => segment !== "");
  const proper = segments.every((segment) => /^[^.\\\0:][^\\\0:]*$/.test(segment));
  return proper ? segments.join("/") : undefined;
}

/** True for files whose name changes with their content, as Vite names them: `assets/page-B4dsf8_2.js` or `assets/B4dsf8_2.js`. */
function isImmutable(assetPath: string): boolean {
  return /^assets\/(.*-)?[\w-]{8,}\.[a-z0-9]+$/.test(assetPath);
}
