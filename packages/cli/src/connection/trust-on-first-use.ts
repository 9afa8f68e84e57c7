import { X509Certificate } from "node:crypto";
import { request } from "node:https";
import { buffer } from "node:stream/consumers";
import { type Terminal, UsageError } from "@pi-controller/cli-kit";
import { describeNetworkError, MeshError } from "@pi-controller/schema";

const TIMEOUT_MS = 10_000;

export interface FirstUse {
  /** SHA-256 of the root that somebody has compared before, with or without colons. */
  readonly fingerprint: string | undefined;
  readonly terminal: Terminal;
}

/**
 * The root certificate of a mesh that this machine does not know yet.
 *
 * @returns PEM, once somebody has compared its fingerprint; null for a page that the system trusts, as behind a proxy
 * @throws UsageError when it is not the right one; MeshError UNAVAILABLE
 */
export async function rootCertificateOf(
  url: URL,
  { fingerprint, terminal }: FirstUse,
): Promise<string | null> {
  if (fingerprint === undefined && (await isTrusted(url))) return null;
  const root = new X509Certificate(await download(new URL("root.pem", url.href.replace(/\/?$/, "/"))));
  const found = root.fingerprint256;
  if (fingerprint !== undefined) {
    if (plain(fingerprint) === plain(found)) return root.toString();
    throw new UsageError(`The root certificate of this mesh has another fingerprint: ${found}`);
  }
  terminal.note(
    `This computer does not know the mesh at ${url.host} yet. Its root certificate has the SHA-256 fingerprint\n\n  ${found}\n\n` +
      "Compare it with the one that the web page shows under Security, Certificates.\n",
  );
  const answer = await terminal.ask("Is it the same? [y/N] ");
  if (!/^y(es)?$/i.test(answer.trim())) throw new UsageError("Not logged in");
  return root.toString();
}

function isTrusted(url: URL): Promise<boolean> {
  return new Promise((resolve) => {
    const asked = request(url, { timeout: TIMEOUT_MS }, (answer) => {
      answer.resume();
      resolve(true);
    });
    // What else may be wrong is told by the next request.
    asked.once("timeout", () => asked.destroy()).once("error", () => resolve(false));
    asked.once("close", () => resolve(false)).end();
  });
}

/** Believes anybody: what comes is compared by a person. */
function download(url: URL): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const asked = request(url, { rejectUnauthorized: false, timeout: TIMEOUT_MS }, (answer) => {
      if (answer.statusCode === 200) buffer(answer).then(resolve, reject);
      else
        reject(new MeshError("UNAVAILABLE", `${url.host} does not answer as a node of Pi-Controller does`));
    });
    asked.once("timeout", () => asked.destroy(new Error("no answer")));
    asked.once("error", (error) =>
      reject(new MeshError("UNAVAILABLE", `Cannot reach ${url.host}: ${describeNetworkError(error)}`)),
    );
    asked.end();
  });
}

function plain(fingerprint: string): string {
  return fingerprint.replace(/[^0-9a-f]/gi, "").toLowerCase();
}
