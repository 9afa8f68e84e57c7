import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import tls from "node:tls";
import type { Terminal } from "@pi-controller/cli-kit";
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { restoreCommand } from "../built-in/restore.ts";
import { login } from "./login.ts";
import { serverTrustOf } from "./trust-on-first-use.ts";

function selfSigned(name: string) {
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=${name} -addext subjectAltName=IP:127.0.0.1`;
  const output = execFileSync("openssl", request.split(" "), { encoding: "utf8", stdio: "pipe" });
  const [key = "", cert = ""] = output.split(/(?=-----BEGIN CERTIFICATE)/);
  return { key, cert };
}

const [mesh, proxy] = [selfSigned("mesh"), selfSigned("proxy")];

beforeEach(() => {
  vi.spyOn(tls, "getCACertificates").mockReturnValue([mesh.cert, proxy.cert]);
});

/** Starts a server that has this certificate, and offers the mesh's root. */
async function serve(served: typeof mesh): Promise<URL> {
  const server = createServer(served, (_request, response) => response.end(mesh.cert));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return new URL(`https://127.0.0.1:${(server.address() as AddressInfo).port}`);
}

async function trustAt(served: typeof mesh) {
  return serverTrustOf(await serve(served), { fingerprint: undefined, saved: [], terminal: {} as Terminal });
}

it("relies on the saved root alone if the system trusts the mesh's own certificate", async () => {
  expect(await trustAt(mesh)).toEqual({ rootCertificate: mesh.cert });
});

it("relies on the system for a host whose certificate is not from the mesh", async () => {
  expect(await trustAt(proxy)).toEqual({ rootCertificate: mesh.cert, systemTrustHost: "127.0.0.1" });
});

it("asks for --fingerprint if it can neither verify the root nor prompt", async () => {
  vi.mocked(tls.getCACertificates).mockReturnValue([]);
  const terminal = { isInteractive: false, note: () => {} } as unknown as Terminal;
  await expect(
    serverTrustOf(await serve(mesh), { fingerprint: undefined, saved: [], terminal }),
  ).rejects.toThrow("with --fingerprint");
});

it("advises another name for a login at one that the certificate does not cover", async () => {
  const { port } = await serve(mesh);
  const directory = await mkdtemp(join(tmpdir(), "pictl-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const options = {
    address: `localhost:${port}`,
    byBrowser: false,
    userName: undefined,
    fingerprint: new X509Certificate(mesh.cert).fingerprint256,
    tokenDays: 1,
    name: undefined,
  };
  const surroundings = { env: { XDG_CONFIG_HOME: directory }, terminal: {} as Terminal };
  await expect(login(options, surroundings)).rejects.toThrow("Use its .local name");
});

it("advises restoring on the Pi or in a browser if a new node's certificate is self-signed", async () => {
  const { href } = await serve(selfSigned("new"));
  const surroundings = { env: {}, terminal: {} } as Parameters<typeof restoreCommand.run>[1];
  await expect(restoreCommand.run([import.meta.filename, "--node", href], surroundings)).rejects.toThrow(
    `Run pictl backups restore on that Pi, or open ${href} in a browser`,
  );
});
