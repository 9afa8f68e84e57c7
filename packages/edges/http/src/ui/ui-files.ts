import { open, realpath } from "node:fs/promises";
import { extname, join, sep } from "node:path";
import { errorCode } from "@pi-controller/runtime";
import { percentDecoded } from "../routes/router.ts";

/** Kinds of files that a built UI has; anything else is offered as a download. */
const types: Readonly<Record<string, string>> = {
  ".css": "text/css; charset=utf-8",
  ".html": "text/html; charset=utf-8",
  ".ico": "image/x-icon",
  ".js": "text/javascript; charset=utf-8",
  ".json": "application/json; charset=utf-8",
  ".map": "application/json; charset=utf-8",
  ".png": "image/png",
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

/** No file of a UI is larger; one that is was put there by mistake. */
const MAX_FILE_BYTES = 16 * 1024 * 1024;

/** As it stands in the page that is built: the folder of the path that was asked for. */
const OWN_BASE = '<base href="./">';

const MISSING = ["ENOENT", "ENOTDIR", "EISDIR", "ENAMETOOLONG", "ELOOP"];

const compressed = [
  ["br", ".br"],
  ["gzip", ".gz"],
] as const;

const page = (body: string) => `<!doctype html>
<html lang="en"><meta charset="utf-8"><title>Pi-Controller</title>
<h1>The web UI is not built</h1>
${body}
<p>Build the UI with <code>npm run build</code>, then load this page again.</p>
</html>
`;

/** In the place of the UI's page. */
export const UI_NOT_BUILT = page(
  `<p>This peer runs and serves its API: see <a href="/api/v1/openapi.json">its description</a>, once you are
logged in.</p>`,
);

/** The same of a node that belongs to no mesh; it can be set up without the UI. */
export const SETUP_UI_NOT_BUILT =
  page(`<p>This node belongs to no mesh yet. Its set-up code is on its console, in its log, and in the file
<code>setup-code</code> of its data directory. To make a mesh with this node in it, write</p>
<pre>{
  "code": "XXXXX-XXXXX-XXXXX-XXXXX",
  "meshName": "home",
  "userName": "ada",
  "password": "at least 12 characters"
}</pre>
<p>to a file <code>setup.json</code> and send it to this address:</p>
<pre>curl --json @setup.json http://127.0.0.1:8080/api/v1/setup</pre>
<p>To have this node join a mesh that there is, approve it on any of the mesh's nodes, with the same code.</p>`);

/**
 * @param path of the URL, not decoded
 * @param encodings that the client takes, as in `Accept-Encoding`
 * @returns undefined when there is no such file, nor can it be a page of the UI's own router
 */
export type UiFiles = (path: string, encodings: string) => Promise<UiAnswer | undefined>;

/**
 * The built UI's files. They are read at every request, so that a new build shows without a restart.
 *
 * @param notBuilt the page that is shown while there is no UI, HTML
 */
export function uiFiles(directory: string | undefined, notBuilt: string): UiFiles {
  async function answer(path: string, encodings: string): Promise<UiAnswer | undefined> {
    const asset = assetPathOf(path);
    if (asset === undefined) return undefined;
    const file = asset === "" ? undefined : await read(asset, encodings);
    if (file !== undefined) return file;
    // A missing script must not be answered with a page; a page of the UI's router has no extension.
    if (extname(asset) !== "") return undefined;
    const page = await readPage(path, encodings);
    if (page !== undefined) return page;
    const headers = { "content-type": contentTypeOf(".html"), "cache-control": "no-store" };
    return { status: 503, body: Buffer.from(notBuilt), headers };
  }

  /**
   * The UI's page says where the UI begins, as seen from the path that was asked for: a proxy may have taken another one
   * off before it.
   */
  async function readPage(path: string, encodings: string): Promise<UiAnswer | undefined> {
    const folders = path.split("/").length - 2;
    const page = await read("index.html", folders > 0 ? "" : encodings);
    if (page === undefined || folders <= 0) return page;
    const body = page.body.toString().replace(OWN_BASE, `<base href="${"../".repeat(folders)}">`);
    return { ...page, body: Buffer.from(body) };
  }

  async function read(asset: string, encodings: string): Promise<UiAnswer | undefined> {
    const headers = {
      "content-type": contentTypeOf(extname(asset)),
      "cache-control": isImmutable(asset) ? "public, max-age=31536000, immutable" : "no-cache",
      vary: "Accept-Encoding",
    };
    for (const [encoding, suffix] of compressed) {
      if (!acceptsEncoding(encodings, encoding)) continue;
      const body = await readBytes(asset + suffix);
      if (body !== undefined)
        return { status: 200, body, headers: { ...headers, "content-encoding": encoding } };
    }
    const body = await readBytes(asset);
    return body === undefined ? undefined : { status: 200, body, headers };
  }

  async function readBytes(asset: string): Promise<Buffer | undefined> {
    if (directory === undefined) return undefined;
    try {
      const root = await realpath(directory);
      const path = await realpath(join(root, asset));
      // A link in the directory could lead out of it.
      if (!path.startsWith(root + sep)) return undefined;
      await using file = await open(path, "r");
      const status = await file.stat();
      return status.isFile() && status.size <= MAX_FILE_BYTES ? await file.readFile() : undefined;
    } catch (error) {
      if (MISSING.includes(errorCode(error) ?? "")) return undefined;
      throw error;
    }
  }

  return answer;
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
 * The file that a URL's path asks for, relative to the UI's directory.
 *
 * @param path not decoded, with a leading slash
 * @returns undefined when it cannot be one of ours: hidden, or a way out of the directory
 */
function assetPathOf(path: string): string | undefined {
  const decoded = percentDecoded(path);
  if (decoded === undefined) return undefined;
  // A backslash or a NUL never is in a name that we built; a dot in front covers `..` and hidden files.
  const segments = decoded.split("/").filter((segment) => segment !== "");
  const proper = segments.every((segment) => /^[^.\\\0:][^\\\0:]*$/.test(segment));
  return proper ? segments.join("/") : undefined;
}

/** True for files whose name changes with their content, as Vite names them: `assets/index-B4dsf8_2.js`. */
function isImmutable(assetPath: string): boolean {
  return /^assets\/.*-[A-Za-z0-9_-]{8,}\.[a-z0-9]+$/.test(assetPath);
}
