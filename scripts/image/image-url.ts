// Where Raspberry Pi Imager finds an image. Imager may run outside the container or WSL system that has built it.
import { spawnSync } from "node:child_process";
import { basename, resolve } from "node:path";
import { unescape as percentDecode } from "node:querystring";

const EXPECTED =
  "expected the full path of the image or its folder on the computer that runs Imager, such as 'C:\\Users\\me' (in single quotes) " +
  "or /Users/me, or a URL such as https://example.org/pi-controller.img";
const DRIVE = /^[a-z]:[\\/]/i;

/**
 * Turns the value of `--url` into a URL that Imager can open.
 *
 * @param place a download URL; or the absolute path or `file:` URL of the image or its folder, on Windows, macOS or Linux
 * @param image the image's path on this system
 * @throws Error if it is none of these
 */
export function imageUrlOf(place: string, image: string): string {
  // Explorer's "Copy as path" adds quotes.
  const text = place.trim().replace(/^(["'])(.*)\1$/, "$2");
  if (/^https?:\/\/\S+$/.test(text)) return text;
  const path = withSlashes(/^file:/i.test(text) ? pathOfFileUrl(text) : text);
  if (!path.startsWith("/")) throw new Error(`--url: ${EXPECTED}, but got "${place}"`);
  const isFile = /\.img$/i.test(path) || path.endsWith(`/${basename(image)}`);
  return fileUrlOf(isFile ? path : `${path.replace(/\/+$/, "")}/${basename(image)}`);
}

/** @returns the URL at which Windows sees an existing image; undefined outside WSL, where there is no `wslpath` */
export function windowsUrlOf(image: string): string | undefined {
  const { status, stdout } = spawnSync("wslpath", ["-w", resolve(image)], { encoding: "utf8" });
  return status === 0 ? fileUrlOf(withSlashes(stdout.trim())) : undefined;
}

/** Also reads the common mistakes `file://C:/…` and `file:C:\…`, and a percent sign that was not encoded. */
function pathOfFileUrl(url: string): string {
  return percentDecode(url.slice("file:".length))
    .replace(/^\/\/(localhost)?(?=\/)/i, "")
    .replace(/^\/+(?=[a-z]:)/i, "")
    .replace(/^\/{3}/, "//");
}

/** `C:\a` becomes `/C:/a`, and `\\server\a` becomes `//server/a`. Other paths stay as they are. */
function withSlashes(path: string): string {
  // Windows has these prefixes for long paths.
  const plain = path.replace(/^\\\\\?\\UNC\\/i, "\\\\").replace(/^\\\\\?\\/, "");
  if (DRIVE.test(plain)) return `/${plain.replaceAll(/\\+/g, "/")}`;
  return plain.startsWith("\\\\") ? plain.replaceAll("\\", "/") : plain;
}

/** A server's name stays in the URL's path, because Qt, on which Imager is built, refuses `wsl$` as a host. */
function fileUrlOf(path: string): string {
  return `file://${encodeURI(path).replaceAll(/[#?]/g, encodeURIComponent)}`;
}
