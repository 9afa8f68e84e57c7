// The manual's lego recipe against Pebble and Knot, and the clients of a node that serves the result.
// Features: machine
import { X509Certificate } from "node:crypto";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { listOwnCertificates } from "@pi-controller/machine/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createJoinToken } from "../../scripts/mesh-setup.ts";
import { bundleDirectory, repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { type AcmeServers, startAcmeServers, withHostsFile } from "../support/acme.ts";
import { nodeOf } from "../support/acts.ts";
import { Daemon } from "../support/daemon.ts";
import { examplesInSection } from "../support/examples.ts";
import { connectTls } from "../support/from-host.ts";
import { joinsByItself, startOn } from "../support/hosts.ts";
import { Ethernet, type Host } from "../support/namespaces.ts";
import { allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";

const NAME = "pi.example.org";
const EVENT = "security.certificate.renewed";

/** Prints the node's name, as the SDK gets it. */
const SDK_PROGRAM = `
  const { createClient } = await import(${JSON.stringify(join(repositoryRoot, "packages/client/src/index.ts"))});
  console.log((await createClient({ baseUrl: process.argv[1] }).session.status()).nodeName);
`;
/** Prints the status of an empty call to gRPC's health check. */
const GRPC_PROGRAM = `
  const session = require("node:http2").connect(process.argv[1]);
  const headers = { ":method": "POST", ":path": "/grpc.health.v1.Health/Check", "content-type": "application/grpc", te: "trailers" };
  session.request(headers).on("trailers", (trailers) => console.log(trailers["grpc-status"]))
    .on("close", () => session.close()).resume().end(Buffer.alloc(5));
`;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.acme))("a node with a certificate from lego", () => {
  let directory: string;
  let acme: AcmeServers;
  let hosts: Record<"first" | "laptop" | "second", Host>;
  let first: PeerProcess;
  let second: PeerProcess;
  let onLaptop: ReturnType<typeof withHostsFile>;

  beforeAll(async () => {
    directory = cleanup.temporaryDirectory();
    const lan = new Ethernet();
    cleanup.add(() => lan.remove());
    hosts = { first: lan.addHost("pi-a"), second: lan.addHost("pi-b"), laptop: lan.addHost("laptop") };
    onLaptop = withHostsFile(cleanup, hosts.laptop, { [NAME]: hosts.first.address });
    acme = await startAcmeServers(cleanup, hosts.first);
    const flags = ["--tls-cert", fileOf("cert"), "--tls-key", fileOf("key")];
    first = await startOn(cleanup, hosts.first, "pi-a", { flags });
    const access = await first.claim("home");
    const joinToken = await createJoinToken((path, init) => first.request(path, init), access);
    second = await startOn(cleanup, hosts.second, "pi-b", { joinToken, access });
    await joinsByItself(second);
    await allSee([first, second], ["pi-a", "pi-b"], "alive");
  });

  const fileOf = (part: "cert" | "key") => join(directory, `tls/${part}.pem`);
  const port = () => Number(new URL(first.url).port);
  const origin = () => `https://${NAME}:${port()}`;
  const fingerprintInFile = () => new X509Certificate(readFileSync(fileOf("cert"))).fingerprint256;

  /** Runs the guide's script, with local servers and paths. @param renewFlags added to `lego renew` */
  async function runRecipe(renewFlags = ""): Promise<void> {
    const [credentials, script] = examplesInSection("docs/guides/own-certificate.md", "Get one with lego");
    const variables = [
      credentials?.text.replace("YOUR-SECRET", acme.tsigSecret),
      `LEGO_CA_CERTIFICATES=${acme.serverRootFile}`,
    ];
    writeFileSync(join(directory, "lego.env"), variables.join("\n"));
    const adapted = (script?.text ?? "")
      .replace("\nlego ", `\nlego --server ${acme.directoryUrl} `)
      .replace('"$action"', `"$action" ${renewFlags}`)
      .replace("9.9.9.9", "127.0.0.1")
      .replaceAll("-g pi-controller", "-g daemon")
      .replace(/\/(etc\/pi-controller|etc|var\/lib)\//g, `${directory}/`);
    await withHostsFile(cleanup, hosts.first, { "ns.example.org": "127.0.0.1" }).run(["sh", "-c", adapted]);
  }

  /** The first node's certificate, as the second reports it. */
  async function listed() {
    const { body } = await second.request(`/api/v2/nodes/${await nodeOf(first)}/certificates`);
    return listOwnCertificates.output.parse(body).items[0];
  }

  /** A Node command for a computer whose system trusts Pebble. */
  const node = (...args: string[]) => ["env", `SSL_CERT_FILE=${acme.rootFile}`, process.execPath, ...args];
  const pictlCommand = (...args: string[]) => [
    ...["env", `PICTL_CONFIG=${join(directory, "pictl.json")}`, `PICTL_PASSWORD=${first.access.password}`],
    ...node(join(bundleDirectory, "pictl.mjs"), ...args),
  ];
  const pictl = (...args: string[]) => onLaptop.run(pictlCommand(...args));

  it("runs before the files exist, and its doctor names the problem", async () => {
    const { body } = await first.request(`/api/v2/nodes/${await nodeOf(first)}/doctor`);
    const check = {
      name: "Own certificate",
      status: "failed",
      detail: "The certificate file does not exist.",
    };
    expect(body).toMatchObject({ checks: expect.arrayContaining([expect.objectContaining(check)]) });
  });

  it("serves the recipe's certificate without a restart", async () => {
    await runRecipe();
    await expect.poll(listed).toMatchObject({ state: "valid", served: { fingerprint: fingerprintInFile() } });
    const attempt = { host: hosts.first.address, port: port(), ca: readFileSync(acme.rootFile, "utf8") };
    expect(await connectTls(hosts.laptop, { ...attempt, servername: NAME })).toMatchObject({ problem: null });
    expect(statSync(fileOf("key")).mode & 0o777).toBe(0o640);
  });

  it("keeps the mesh's certificate for its .local name", async () => {
    const attempt = { host: hosts.first.address, port: port(), servername: "pi-a.local" };
    expect((await connectTls(hosts.laptop, attempt)).names).toContain("DNS:pi-a.local");
  });

  it("answers the SDK and gRPC under the name", async () => {
    const run = (...args: string[]) => onLaptop.run(node("--use-system-ca", ...args, origin()));
    expect(await run("--input-type=module", "-e", SDK_PROGRAM)).toBe("pi-a\n");
    expect(await run("-e", GRPC_PROGRAM)).toBe("0\n");
  });

  it("is refused by a pictl whose system does not trust the authority", async () => {
    const command = pictlCommand("login", origin()).filter((word) => !word.startsWith("SSL_CERT_FILE="));
    await expect(onLaptop.run(command)).rejects.toThrow("needs a certificate that this computer trusts");
  });

  it("lets pictl log in without a fingerprint", async () => {
    await pictl("login", origin(), "--user", first.access.userName);
    expect(await pictl("nodes", "certificates", "pi-a")).toMatch(/pi\.example\.org +valid/);
  });

  it("keeps its certificate when the recipe runs before a renewal is due", async () => {
    const before = fingerprintInFile();
    await runRecipe();
    expect(fingerprintInFile()).toBe(before);
  });

  it("picks up a renewal while pictl follows its events", async () => {
    const follower = new Daemon([...onLaptop.wrapper, ...pictlCommand("events", "--watch")]);
    cleanup.add(() => follower.kill());
    /** Causes an event, by renewing the mesh's certificate. @returns what the follower has printed so far */
    const logAfterEvent = async () => {
      await pictl("security", "certificates", "renew");
      return follower.log;
    };
    await follower.start(() => true);
    await expect.poll(logAfterEvent).toContain(EVENT);
    const before = fingerprintInFile();
    await runRecipe("--days 9999 --no-random-sleep");
    expect(fingerprintInFile()).not.toBe(before);
    await expect.poll(listed).toMatchObject({ served: { fingerprint: fingerprintInFile() }, problem: null });
    const seen = follower.log.length;
    await expect.poll(async () => (await logAfterEvent()).slice(seen)).toContain(EVENT);
    await follower.kill();
  });

  it("is replaced by another node's address when it goes down under pictl", async () => {
    await first.kill("SIGKILL");
    expect(await pictl("nodes", "certificates", "pi-b", "-o", "json")).toMatch(/"items": \[\]/);
  });
});
