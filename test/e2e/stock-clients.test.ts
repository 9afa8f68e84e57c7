// The clients that people install verify real nodes from another machine, with nothing but the mesh's root certificate.
// Features: grpc, jobs, nodes, pins
import { execFileSync, spawn } from "node:child_process";
import { createPrivateKey, createPublicKey } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import type { CertificateList, NewClientCertificate } from "@pi-controller/schema";
import {
  PasswordHasher,
  passwordKeyring,
  readCertificate,
  rootIssuer,
  Trust,
  TrustStore,
} from "@pi-controller/trust";
import { leafTemplate, newKeyPair } from "@pi-controller/trust/testing";
import { buildCertificate, buildRequest, type Issuer } from "@pi-controller/trust/x509";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { latestRelease, recording } from "../compatibility/releases.ts";
import { directoryArchive } from "../compatibility/stored-data.ts";
import { nodeOf } from "../support/acts.ts";
import { examplesInSection } from "../support/examples.ts";
import { askFrom } from "../support/from-host.ts";
import { startMeshOn } from "../support/hosts.ts";
import { Ethernet, type Host, isolatedHost } from "../support/namespaces.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { PYTHON } from "../support/python.ts";
import { buildClients, Laptop, type StockClient, stockClients } from "../support/stock-clients/clients.ts";
import { waitFor } from "../support/wait.ts";

const SERVER = join(import.meta.dirname, "../support/stock-clients/serve.ts");
/** The manual's. Each node has a network namespace of its own. */
const PORT = 8080;
const NAMES = { "pi-a.local": "10.99.0.1", "pi-b.local": "10.99.0.2", "pi-controller.local": "10.99.0.2" };
/** What the clients say about a name outside a CA's constraints. */
const OUTSIDE_CONSTRAINTS =
  /subtree violation|name constraints check failed|not authorized to sign for this name/;

/** Only grpcio reads the fragment, which names the node behind an address. */
const urlsOf = (name: string, addresses: readonly string[], port = PORT): string[] =>
  [name, ...addresses].map((host) => `https://${host}:${port}/api/v2/mesh#${name}`);
const FIRST = urlsOf("pi-a.local", ["10.99.0.1", "[fd99::1]"]);
const SECOND = [...urlsOf("pi-b.local", ["10.99.0.2", "[fd99::2]"]), ...urlsOf("pi-controller.local", [])];

const allBut = (other: StockClient) => stockClients.filter((client) => client !== other);

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let built: string;

async function expectAccepted(laptop: Laptop, client: StockClient, urls: readonly string[]): Promise<void> {
  expect(await laptop.get(client, urls)).toEqual(Object.fromEntries(urls.map((url) => [url, "200"])));
}

async function leafOf(peer: PeerProcess) {
  const { items } = (await peer.request("/api/v2/certificates")).body as CertificateList;
  return items.find(({ kind }) => kind === "leaf");
}

/** A join token's certificate cannot be renewed. */
const hasOwnAuthority = async (peer: PeerProcess) => typeof (await leafOf(peer))?.renewsAt === "string";

/** @returns the files client.pem and client.key */
async function clientCertificateFrom(peer: PeerProcess): Promise<Record<string, string>> {
  const keys = newKeyPair();
  const { body, status } = await peer.send("POST", "/api/v2/client-certificates", {
    userId: (await peer.session()).principal?.userId,
    name: "laptop",
    request: await buildRequest("laptop", keys),
    expiresInDays: 1,
    password: peer.access.password,
  });
  expect(status, JSON.stringify(body)).toBe(201);
  const key = keys.privateKey.export({ type: "pkcs8", format: "pem" });
  return { "client.pem": (body as NewClientCertificate).certificate, "client.key": key };
}

/** The root and the CA of a stopped peer as issuers, each with the certificates that follow its leaves. */
async function issuersOf({ access, dataDirectory }: PeerProcess, node: string) {
  const store = TrustStore.open(dataDirectory);
  if (store === undefined) throw new Error("The peer has no mesh");
  const trust = Trust.load({ clock: systemClock(), logger: silentLogger, store }, { buildDateMs: 0 });
  cleanup.add(() => trust.close());
  const keyring = passwordKeyring({ trust, hasher: new PasswordHasher({ clock: systemClock() }) });
  const [admin = ""] = trust.view.users.keys();
  const root = rootIssuer(trust.view, await keyring.unlockAuthority(admin, access.password));
  const chain = [...trust.view.certificates.values()].find((each) => each.node === node)?.certificate ?? "";
  const privateKey = createPrivateKey(readFileSync(join(dataDirectory, "node-authority.key")));
  const { commonName } = readCertificate(chain);
  return {
    root: { ...root, chain: "" },
    node: { commonName, privateKey, publicKey: createPublicKey(privateKey), chain },
  };
}

/** Serves a certificate for each name on the host's loopback. @returns their URLs */
async function serveAs(
  host: Host,
  leaves: readonly (readonly [string, Issuer & { readonly chain: string }])[],
): Promise<string[]> {
  const cwd = cleanup.temporaryDirectory();
  const { privateKey, publicKey: key } = newKeyPair();
  writeFileSync(join(cwd, "key"), privateKey.export({ type: "pkcs8", format: "pem" }));
  const files = leaves.map(async ([name, issuer], index) => {
    // No addresses, which grpcio would refuse for another reason.
    const names = { dnsNames: [name], ipAddresses: [] };
    const leaf = await buildCertificate(
      { ...leafTemplate({ name: "site", key, names }, Date.now()), names },
      issuer,
    );
    writeFileSync(join(cwd, `chain-${index}`), leaf + issuer.chain);
    return `chain-${index}`;
  });
  const [program = "", ...args] = [
    ...host.wrapper,
    process.execPath,
    SERVER,
    "key",
    ...(await Promise.all(files)),
  ];
  const child = spawn(program, args, { cwd, stdio: ["ignore", "pipe", "inherit"] });
  cleanup.add(() => child.kill());
  const [line] = (await once(createInterface(child.stdout), "line")) as [string];
  return (JSON.parse(line) as number[]).map((port, index) => `https://${leaves[index]?.[0]}:${port}/`);
}

/** A section of the manual as one script. Its Python blocks are one program, and `.ci/run` has done what pip would. */
function scriptOf(file: string, heading: string): string {
  const blocks = Map.groupBy(examplesInSection(file, heading), ({ language }) => language);
  const textOf = (language: string) => (blocks.get(language) ?? []).map(({ text }) => text).join("\n");
  return `PATH=${dirname(PYTHON)}:$PATH; pip() { :; }\n${textOf("sh")}\npython - <<'END'\n${textOf("python")}\nEND\n`;
}

const isSkipped = skipWithout(capabilities.stockClients) || skipWithout(capabilities.grpcClients);

beforeAll(async () => {
  if (!isSkipped) built = await buildClients(cleanup);
});

// Each group continues with the mesh that the one before it has left.
describe.skipIf(isSkipped)("from a laptop", () => {
  let host: Host;
  let first: PeerProcess;
  let second: PeerProcess;
  let root: string;
  let laptop: Laptop;
  const laptopWith = (files: Readonly<Record<string, string>>, names: Record<string, string> = NAMES) =>
    new Laptop(cleanup, { host, built, names, files, token: first.access.apiToken });
  const currentRoot = async () => (await askFrom(host, `https://10.99.0.1:${PORT}/root.pem`)).text;

  beforeAll(async () => {
    const lan = new Ethernet();
    cleanup.add(() => lan.remove());
    const hosts = new Map(["pi-a", "pi-b"].map((name) => [name, lan.addHost(name, "both")]));
    host = lan.addHost("laptop", "both");
    const peers = await startMeshOn(cleanup, hosts, { meshName: "home", flags: ["--port", String(PORT)] });
    [first, second] = peers as [PeerProcess, PeerProcess];
    root = await currentRoot();
    laptop = laptopWith({ "root.pem": root });
  });

  it.each(stockClients)(
    "%s verifies the first node, and one with a join token's certificate",
    async (client) => {
      await expectAccepted(laptop, client, [...FIRST, ...SECOND]);
      expect(await hasOwnAuthority(second)).toBe(false);
    },
  );

  it("grpcio refuses an address without a name, or with the name of another node", async () => {
    const urls = [`https://10.99.0.1:${PORT}/`, `https://10.99.0.1:${PORT}/#pi-b.local`];
    for (const outcome of Object.values(await laptop.get("grpcio", urls)))
      expect(outcome).toContain("unsupported name constraint type");
  });

  it("the manual's grpcurl commands work after its download of the root certificate", async () => {
    const script =
      scriptOf("docs/guides/names.md", "Programs") + scriptOf("docs/reference/grpc.md", "First call");
    const output = await laptopWith({}).shell(script);
    expect(output).toContain(await nodeOf(second));
  });

  it("the manual's gRPC program works where only the system's resolver knows .local names", async () => {
    // As with mDNS, the names are neither in /etc/hosts nor in DNS.
    const resolver = "export LD_PRELOAD=libnss_wrapper.so NSS_WRAPPER_HOSTS=$PWD/mdns\n";
    const script = scriptOf("docs/reference/grpc.md", "Generating a client").replace(
      "192.168.1.20",
      "10.99.0.1",
    );
    const files = { "root.pem": root, mdns: "10.99.0.1 pi-a.local\n" };
    const output = await laptopWith(files, {}).shell(resolver + script);
    expect(output).toMatch(/^pi-b has [\d.]+ °C\npi-a\n$/);
  });

  describe("once the mesh has issued a client certificate", () => {
    let withCertificate: Laptop;
    beforeAll(async () => {
      const files = { "root.pem": root, ...(await clientCertificateFrom(first)) };
      withCertificate = new Laptop(cleanup, { host, built, names: NAMES, files });
      await waitFor("pi-b has a CA of its own", () => hasOwnAuthority(second));
    });

    it.each(stockClients)("%s logs in with it", (client) =>
      expectAccepted(withCertificate, client, [...FIRST, ...SECOND]),
    );

    it.each(stockClients)("%s still logs in with a token", (client) =>
      expectAccepted(laptop, client, SECOND),
    );
  });

  describe("with certificates that are signed by the mesh's own keys", () => {
    let victim: Laptop;
    let urls: string[];
    beforeAll(async () => {
      const id = await nodeOf(second);
      await second.kill("SIGTERM");
      const { node, root: byRoot } = await issuersOf(second, id);
      urls = await serveAs(host, [
        ["pi-b.local", node],
        ["pi-a.local", node],
        ["bank.example", node],
        ["pi-a.local", byRoot],
        ["bank.example", byRoot],
      ]);
      const names = { "pi-a.local": "127.0.0.1", "pi-b.local": "127.0.0.1", "bank.example": "127.0.0.1" };
      victim = laptopWith({ "root.pem": root }, names);
    });
    const refused: unknown = expect.stringMatching(OUTSIDE_CONSTRAINTS);

    it.each(stockClients)("%s accepts a node's CA only for that node's name", async (client) => {
      expect(Object.values(await victim.get(client, urls.slice(0, 3)))).toEqual(["200", refused, refused]);
    });

    it.each(allBut("Java"))("%s refuses the root for a public name", async (client) => {
      expect(Object.values(await victim.get(client, urls.slice(3)))).toEqual(["200", refused]);
    });

    it("Java ignores the root's own constraints, as the manual warns", async () => {
      expect(Object.values(await victim.get("Java", urls.slice(3)))).toEqual(["200", "200"]);
    });
  });

  describe("while the root is being replaced", () => {
    let withNewRoot: Laptop;
    beforeAll(async () => {
      const before = await leafOf(first);
      const { password } = first.access;
      expect((await first.send("POST", "/api/v2/root-certificate/replace", { password })).status).toBe(200);
      await waitFor(
        "pi-a is certified under both roots",
        async () => (await leafOf(first))?.fingerprint !== before?.fingerprint,
      );
      withNewRoot = laptopWith({ "root.pem": await currentRoot() });
      expect(await currentRoot()).not.toBe(root);
    });

    it.each(stockClients)("%s verifies a node with the old root", (client) =>
      expectAccepted(laptop, client, FIRST),
    );

    it.each(allBut("Java"))("%s verifies a node with the new root", (client) =>
      expectAccepted(withNewRoot, client, FIRST),
    );

    // Where two CAs in a chain have constraints, Java keeps only the first of the lower one's names in each domain.
    it("Java verifies a node with both roots, as the manual advises", async () => {
      const withBoth = laptopWith({ "root.pem": await currentRoot(), "old.pem": root });
      await withBoth.shell(`for name in root old; do
        keytool -importcert -noprompt -alias $name -file $name.pem -keystore root.p12 -storepass changeit
      done`);
      await expectAccepted(withBoth, "Java", FIRST);
    });
  });
});

describe.skipIf(isSkipped)("on the data that the latest release has stored", () => {
  const urls = urlsOf("pi-a.local", ["127.0.0.1", "[::1]"]);
  let peer: PeerProcess;
  let laptop: Laptop;

  beforeAll(async () => {
    const host = isolatedHost("upgraded");
    cleanup.add(() => host.remove());
    const dataDirectory = cleanup.temporaryDirectory();
    const archive = directoryArchive(latestRelease.commit, "pi-a");
    execFileSync("tar", ["--extract", "--no-same-owner", "--file", archive, "--directory", dataDirectory]);
    const { program: token = "" } = recording("data.json").names;
    const access = { userName: "ada", password: "correct-horse-battery", apiToken: token };
    const flags = ["--no-mdns", "--listen", "0.0.0.0", "--port", String(PORT)];
    const { fetchJson, wrapper } = host;
    peer = cleanup.peer(
      await PeerProcess.start({ name: "pi-a", dataDirectory, access, flags, fetchJson, wrapper }),
    );
    const files = { "root.pem": (await askFrom(host, `${peer.url}/root.pem`)).text };
    laptop = new Laptop(cleanup, { host, built, names: { "pi-a.local": "127.0.0.1" }, files, token });
  });

  it.each(allBut("grpcio"))("%s verifies the node at once", (client) => expectAccepted(laptop, client, urls));

  it("grpcio refuses the node's stored CA, with the error that the manual explains", async () => {
    for (const outcome of Object.values(await laptop.get("grpcio", urls)))
      expect(outcome).toContain("unsupported name constraint type");
  });

  describe("once an admin has created an API token", () => {
    beforeAll(async () => {
      const before = await leafOf(peer);
      const request = { name: "laptop", expiresInDays: 1, password: peer.access.password };
      expect((await peer.send("POST", "/api/v2/api-tokens", request)).status).toBe(201);
      await waitFor(
        "the node is certified again",
        async () => (await leafOf(peer))?.fingerprint !== before?.fingerprint,
      );
    });

    it.each(stockClients)("%s verifies the node with the root from before", (client) =>
      expectAccepted(laptop, client, urls),
    );
  });
});
