import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { RequestListener } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Emitter, silentLogger, systemClock } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { DAY_MS, type NodeId } from "@pi-controller/schema";
import { onTestFinished } from "vitest";
import { type CertifyOrder, certifyWaiting, createRoot } from "../certificates/certificate-authority.ts";
import { newKeyPair } from "../certificates/certificate-files.ts";
import { type CertificateNames, namesOfNode } from "../certificates/certificate-names.ts";
import { NodeCertificates, type NodeNames } from "../certificates/node-certificates.ts";
import { rootTemplate } from "../certificates/profiles.ts";
import { buildCertificate } from "../certificates/x509-builder.ts";
import { toBase64Url } from "../crypto/encoding.ts";
import { PasswordHasher } from "../crypto/password.ts";
import type { AuthorityKey, Keyring } from "../keys.ts";
import { newMesh } from "../statements/building/mesh.ts";
import { passwordKeyring } from "../statements/keyring.ts";
import { Trust } from "../statements/trust.ts";
import { testCost } from "./mesh.ts";
import { type TestNode, testNode } from "./nodes.ts";
import { SimulatedTrustDisk } from "./simulated-trust.ts";

export const START_MS = Date.UTC(2026, 5, 1);
export const PASSWORD = "correct horse battery";

export function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "pi-controller-certificates-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Node names that a test can change. */
export class TestNames implements NodeNames {
  readonly #changes = new Emitter<void>(() => undefined);
  #name: string;
  #addresses: readonly string[];

  constructor(name: string, addresses: readonly string[]) {
    this.#name = name;
    this.#addresses = addresses;
  }

  nodeName(): string {
    return this.#name;
  }

  certificateNames(): CertificateNames {
    return namesOfNode(this.#name, { dnsNames: [], ipAddresses: this.#addresses });
  }

  observe(listener: () => void): () => void {
    return this.#changes.on(listener);
  }

  rename(name: string, addresses: readonly string[]): void {
    this.#name = name;
    this.#addresses = addresses;
    this.#changes.emit();
  }
}

/** Publishes a client certificate of the mesh's first user. */
export async function addClientCertificate({ authorityKey, clock, trust }: CertificateMesh): Promise<void> {
  const [user = ""] = trust.view.users.keys();
  const [createdAt, expiresAt] = [
    new Date(clock.now()).toISOString(),
    new Date(clock.now() + DAY_MS).toISOString(),
  ];
  const fields = { user, name: "robot", fingerprint: "a".repeat(64), createdAt, expiresAt, revoked: false };
  await trust.publish([trust.sign({ kind: "client-certificate", ...fields }, [authorityKey])]);
}

/** A mesh with a real root CA, whose members all share one node's `Trust`. */
export interface CertificateMesh {
  readonly clock: VirtualClock;
  readonly trust: Trust;
  readonly keyring: Keyring;
  readonly authorityKey: AuthorityKey;
  readonly signCertificates: (authority: AuthorityKey, order?: CertifyOrder) => Promise<void>;
  readonly rootPem: string;
  /** Names in the roster. */
  readonly roster: Map<NodeId, string>;
  /** Adds a member. @param token the id of the join token that it came with */
  admit(name: string, token?: string): Promise<TestNode>;
  certificatesOf(node: TestNode, names: NodeNames, directory?: string): NodeCertificates;
  readonly renewals: string[];
}

/** A root without constraints. */
async function releasedRoot(nowMs: number): Promise<Awaited<ReturnType<typeof createRoot>>> {
  const keys = newKeyPair();
  const { usage: _usage, ...template } = rootTemplate("home", keys.publicKey, nowMs);
  return {
    certificatePem: await buildCertificate(
      { ...template, authority: { pathLength: 1 } },
      { ...template, ...keys },
    ),
    privateKeyPkcs8: new Uint8Array(keys.privateKey.export({ type: "pkcs8", format: "der" })),
  };
}

/** @param startMs initial wall clock time; Node's TLS uses the real clock */
export async function certificateMesh(
  startMs = START_MS,
  { isReleasedRoot = false } = {},
): Promise<CertificateMesh> {
  const clock = new VirtualClock(startMs);
  const hasher = new PasswordHasher({ clock: systemClock() }, { cost: testCost });
  const first = testNode("first");
  const root = isReleasedRoot ? await releasedRoot(startMs) : await createRoot("home", startMs);
  const founded = await newMesh(
    { hasher },
    {
      meshName: "home",
      userName: "ada",
      password: PASSWORD,
      rootCertificate: root.certificatePem,
      rootKey: root.privateKeyPkcs8,
      node: first.key,
      nowMs: startMs,
    },
  );
  const store = new SimulatedTrustDisk().create(founded.meshId, founded.envelopes);
  const trust = Trust.load({ store, clock, logger: silentLogger }, { buildDateMs: startMs });
  onTestFinished(() => trust.close());
  const roster = new Map<NodeId, string>([[first.node, "first"]]);
  const renewals: string[] = [];
  return {
    clock,
    trust,
    keyring: passwordKeyring({ trust, hasher }),
    authorityKey: founded.authority,
    signCertificates: (key, order) =>
      certifyWaiting({ trust, nodeName: (node) => roster.get(node), logger: silentLogger }, key, order),
    rootPem: root.certificatePem,
    roster,
    renewals,
    async admit(name, token) {
      const member = testNode(name);
      const user = founded.authority.user.user.id;
      const entry = {
        kind: "member",
        node: member.node,
        boxKey: toBase64Url(member.key.box.publicKey),
        admittedBy: { kind: "authority", user, token },
      } as const;
      await trust.publish([trust.sign(entry, [founded.authority])]);
      roster.set(member.node, name);
      return member;
    },
    certificatesOf: (node, names, directory = temporaryDirectory()) =>
      new NodeCertificates(
        {
          clock,
          logger: silentLogger,
          names,
          now: () => trust.now(),
          membership: { node: node.node, key: node.key, trust },
          onRenewed: (expiresAt) => renewals.push(expiresAt),
        },
        { directory, checkIntervalMs: 3_600_000 },
      ),
  };
}

export interface Certified {
  readonly node: TestNode;
  readonly names: TestNames;
  readonly certificates: NodeCertificates;
  readonly directory: string;
}

/** Starts and certifies a node, and stops it when the test ends. */
export async function startCertified(
  mesh: CertificateMesh,
  name: string,
  addresses: readonly string[],
): Promise<Certified> {
  const node = await mesh.admit(name);
  const names = new TestNames(name, addresses);
  const directory = temporaryDirectory();
  const certificates = mesh.certificatesOf(node, names, directory);
  await certificates.start();
  onTestFinished(() => certificates.stop());
  await certificates.settled();
  await mesh.signCertificates(mesh.authorityKey);
  await certificates.settled();
  return { node, names, certificates, directory };
}

/** An HTTPS server of an unclaimed node, whose certificate cannot be verified. */
export async function unverifiableServer(
  listener: RequestListener,
): Promise<{ readonly origin: string; readonly close: () => Promise<void> }> {
  const clock = systemClock();
  const certificates = new NodeCertificates(
    { clock, logger: silentLogger, names: new TestNames("pi", []), now: () => clock.now() },
    { directory: temporaryDirectory() },
  );
  await certificates.start();
  onTestFinished(() => certificates.stop());
  const server = createServer(certificates.secureContext(), listener);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const close = async () => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  };
  onTestFinished(close);
  return { origin: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, close };
}

/**
 * Verifies a chain with OpenSSL.
 *
 * @param cert leaf first
 * @returns `OK`, or OpenSSL's error
 */
export function opensslVerify(
  cert: string,
  rootPem: string,
  atMs: number,
  options: readonly string[] = ["-purpose", "sslserver"],
): string {
  const directory = temporaryDirectory();
  const [leaf = "", ...others] = cert.match(/-----BEGIN[^-]+-----[^-]+-----END[^-]+-----\n/g) ?? [];
  const file = (name: string, text: string) => {
    const path = join(directory, name);
    writeFileSync(path, text);
    return path;
  };
  const parameters = [
    "verify",
    "-x509_strict",
    "-attime",
    String(Math.floor(atMs / 1_000)),
    "-CAfile",
    file("root.pem", rootPem),
    ...(others.length === 0 ? [] : ["-untrusted", file("others.pem", others.join(""))]),
    ...options,
    file("leaf.pem", leaf),
  ];
  try {
    execFileSync("openssl", parameters, { stdio: "pipe" });
    return "OK";
  } catch (error) {
    if (error instanceof Error && "stderr" in error) return String(error.stderr);
    throw error;
  }
}
