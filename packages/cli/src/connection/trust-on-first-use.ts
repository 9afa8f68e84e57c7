import { X509Certificate } from "node:crypto";
import { request } from "node:https";
import { buffer } from "node:stream/consumers";
import { askYesOrNo, type Terminal, UsageError } from "@pi-controller/cli-kit";
import { describeNetworkError, MeshError } from "@pi-controller/schema";
import { NOT_SET_UP } from "./advice.ts";
import type { Context } from "./contexts.ts";

const TIMEOUT_MS = 10_000;

type SavedTrust = Pick<Context, "rootCertificate" | "urls">;

export interface FirstUse {
  /** The expected SHA-256 fingerprint of the root, with or without colons. */
  readonly fingerprint: string | undefined;
  /** The saved logins. A root that one of them already trusts at this address is accepted without asking. */
  readonly saved: readonly SavedTrust[];
  readonly terminal: Terminal;
}

/**
 * Fetches the root certificate of a mesh that this machine does not know yet.
 *
 * @returns PEM, once its fingerprint is verified; null if the system already trusts the server, such as a proxy
 * @throws UsageError if the fingerprint does not match; MeshError UNAVAILABLE
 */
export async function rootCertificateOf(
  url: URL,
  { fingerprint, saved, terminal }: FirstUse,
): Promise<string | null> {
  if (fingerprint === undefined && (await isTrusted(url))) return null;
  const root = new X509Certificate(await download(new URL("root.pem", url.href.replace(/\/?$/, "/"))));
  const found = root.fingerprint256;
  if (fingerprint !== undefined) {
    if (plain(fingerprint) === plain(found)) return root.toString();
    throw new UsageError(`The root certificate of this mesh has a different fingerprint: ${found}`);
  }
  if (savedRootsAt(url, saved).some((pem) => new X509Certificate(pem).fingerprint256 === found))
    return root.toString();
  terminal.note(
    `This computer does not know the mesh at ${url.host} yet. Its root certificate has the SHA-256 fingerprint\n\n  ${found}\n\n` +
      "Compare it with the one that the web page shows under Security, Certificates.\n",
  );
  if (!(await askYesOrNo(terminal, "Do they match?"))) throw new UsageError("Not logged in");
  return root.toString();
}

/** The roots of the saved logins that use this address. The address matters, so that one mesh cannot pose as another. */
export function savedRootsAt({ origin }: URL, saved: readonly SavedTrust[]): string[] {
  return saved
    .filter(({ urls }) => urls.some((each) => new URL(each).origin === origin))
    .flatMap(({ rootCertificate }) => rootCertificate ?? []);
}

function isTrusted(url: URL): Promise<boolean> {
  return new Promise((resolve) => {
    const outgoing = request(url, { timeout: TIMEOUT_MS }, (answer) => {
      answer.resume();
      resolve(true);
    });
    // The next request reports any other problem.
    outgoing.once("timeout", () => outgoing.destroy()).once("error", () => resolve(false));
    outgoing.once("close", () => resolve(false)).end();
  });
}

/** Skips TLS verification, because the fingerprint of the result is verified instead. */
function download(url: URL): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const outgoing = request(url, { rejectUnauthorized: false, timeout: TIMEOUT_MS }, (answer) => {
      const isServed = answer.statusCode === 200;
      buffer(answer).then((body) => (isServed ? resolve(body) : reject(noRootError(url, body))), reject);
    });
    outgoing.once("timeout", () => outgoing.destroy(new Error("timed out")));
    outgoing.once("error", (error) =>
      reject(new MeshError("UNAVAILABLE", `Cannot reach ${url.host}: ${describeNetworkError(error)}`)),
    );
    outgoing.end();
  });
}

function noRootError({ host, origin }: URL, body: Buffer): Error {
  return body.includes(NOT_SET_UP)
    ? new UsageError(
        `${host} is not part of a mesh: it is new, or was revoked. Log in on another node, or set it up at ${origin}`,
      )
    : new MeshError("UNAVAILABLE", `${host} does not look like a Pi-Controller node`);
}

function plain(fingerprint: string): string {
  return fingerprint.replace(/[^0-9a-f]/gi, "").toLowerCase();
}
