import { execSync } from "node:child_process";
import { hostname } from "node:os";
import { fileURLToPath } from "node:url";
import type { CertificateList } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { logIn, nodeOf } from "../support/acts.ts";
import { askFrom, connectTls, runNode, sendTo } from "../support/from-host.ts";
import { startMeshOn, startOn } from "../support/hosts.ts";
import { Ethernet, type Host } from "../support/namespaces.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const STRANGER = fileURLToPath(new URL("../support/stranger-program.ts", import.meta.url));

const ENROLMENT = "/pi-controller/pending/request/1";
const PROTOCOLS = [
  "/meshsub/1.2.0",
  "/ipfs/id/1.0.0",
  "/ipfs/ping/1.0.0",
  "/pi-controller/mesh/request/1",
  ENROLMENT,
];

/** Dials a peer from a host with a separate libp2p node, and tries every peer protocol. */
async function dialAsStranger(from: Host, address: string): Promise<unknown> {
  return JSON.parse(await runNode(from, [STRANGER, address, ...PROTOCOLS])) as unknown;
}

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.namespaces))("a client on a peer's LAN", () => {
  let hosts: ReadonlyMap<string, Host>;
  let laptop: Host;
  let first: PeerProcess;
  let second: PeerProcess;
  /** On the laptop, and in no mesh. */
  let unclaimed: PeerProcess;
  beforeAll(async () => {
    const lan = new Ethernet();
    cleanup.add(() => lan.remove());
    hosts = new Map(["pi-a", "pi-b"].map((name) => [name, lan.addHost(name)]));
    laptop = lan.addHost("laptop");
    const peers = await startMeshOn(cleanup, hosts, { meshName: "lan" });
    [first, second] = peers as [PeerProcess, PeerProcess];
    unclaimed = await startOn(cleanup, laptop, "pi-c");
  });

  const addressOf = (peer: PeerProcess) => hosts.get(peer.name)?.address ?? "";
  const apiPortOf = (peer: PeerProcess) => Number(new URL(peer.url).port);
  const meshPortOf = (peer: PeerProcess) => Number(/\/tcp\/(\d+)/.exec(peer.meshAddress)?.[1]);
  const at = (peer: PeerProcess) => ({ host: addressOf(peer), port: apiPortOf(peer) });
  const secure = (peer: PeerProcess, path: string) =>
    askFrom(laptop, `https://${addressOf(peer)}:${apiPortOf(peer)}${path}`);

  it("is always redirected from HTTP to HTTPS", async () => {
    const origin = `${addressOf(first)}:${apiPortOf(first)}`;
    for (const path of ["/", "/api/v2/nodes?limit=1", "/healthz"]) {
      const answer = await askFrom(laptop, `http://${origin}${path}`);
      expect(answer).toMatchObject({ status: 308, headers: { location: `https://${origin}${path}` } });
    }
    const authorization = `Bearer ${first.access.apiToken}`;
    const withToken = await askFrom(laptop, `http://${origin}/api/v2/nodes`, { headers: { authorization } });
    expect(withToken.status).toBe(308);
    expect(withToken.text).toBe("");
  });

  it("cannot connect with TLS 1.2", async () => {
    const refused = { ...at(first), minVersion: "TLSv1.2", maxVersion: "TLSv1.2" } as const;
    const outcome = await connectTls(laptop, refused);
    expect(outcome.protocol).toBeNull();
    expect(outcome.problem).toMatch(/PROTOCOL_VERSION/);
    expect((await connectTls(laptop, at(first))).protocol).toBe("TLSv1.3");
  });

  it("can verify every node by address at once, and by its name once an admin has logged in anywhere", async () => {
    const ca = (await secure(first, "/root.pem")).text;
    const trusted = { protocol: "TLSv1.3", problem: null };
    expect(await connectTls(laptop, { ...at(first), ca })).toMatchObject(trusted);
    // It joined by a token, whose authority issued its first certificate.
    expect(await connectTls(laptop, { ...at(second), ca })).toMatchObject(trusted);
    await logIn(first, first.access);
    await waitFor(
      "pi-b serves a certificate of its own authority",
      async () => {
        const { items } = (await second.request("/api/v2/certificates")).body as CertificateList;
        // The token's certificate cannot be renewed.
        return items.some(({ kind, renewsAt }) => kind === "leaf" && renewsAt !== null);
      },
      { everyMs: 500 },
    );
    for (const peer of [first, second]) {
      const servername = `${peer.name}.local`;
      expect(await connectTls(laptop, { ...at(peer), ca, servername })).toMatchObject(trusted);
    }
    const asFirst = await connectTls(laptop, { ...at(second), ca, servername: "pi-a.local" });
    expect(asFirst.problem).toBe("ERR_TLS_CERT_ALTNAME_INVALID");
  });

  it("gets only public information without credentials", async () => {
    for (const path of [
      "/api/v2/nodes",
      "/api/v2/mesh",
      "/api/v2/events",
      "/api/v2/audit",
      "/metrics",
      "/metrics/targets",
    ]) {
      const { status, text } = await secure(first, path);
      expect(status, path).toBe(401);
      expect(text).not.toContain("pi-b");
    }
    const authorization = `Bearer ${first.access.apiToken}`;
    const url = `https://${addressOf(first)}:${apiPortOf(first)}/api/v2/nodes`;
    expect((await askFrom(laptop, url, { headers: { authorization } })).status).toBe(200);
  });

  it("gets no response on the mesh port, whatever it sends", async () => {
    const target = { host: addressOf(first), port: meshPortOf(first) };
    const libp2pGreeting = Buffer.from("\x13/multistream/1.0.0\n\x07/noise\n");
    for (const bytes of [libp2pGreeting, Buffer.from("GET / HTTP/1.1\r\n\r\n"), Buffer.alloc(65_536, 7)]) {
      // This resolves only when the peer has closed the connection.
      expect(await sendTo(laptop, target, bytes)).toMatchObject({ received: 0 });
    }
    const address = `/ip4/${target.host}/tcp/${target.port}/p2p/${await nodeOf(first)}`;
    expect(await dialAsStranger(laptop, address)).toEqual({ connected: false, spoken: [] });
  });

  it("can use only the enrolment protocol with an unclaimed peer", async () => {
    const address = `/ip4/${laptop.address}/tcp/${meshPortOf(unclaimed)}/p2p/${await nodeOf(unclaimed)}`;
    const from = hosts.get("pi-a") ?? laptop;
    expect(await dialAsStranger(from, address)).toEqual({ connected: true, spoken: [ENROLMENT] });
  });

  it("finds three open ports: the API, the mesh and multicast DNS", async () => {
    for (const [peer, host] of [
      [first, hosts.get("pi-a")],
      [unclaimed, laptop],
    ] as const) {
      const command = [...(host?.wrapper ?? []), "ss", "-lntuH"].join(" ");
      const open = execSync(command, { encoding: "utf8" })
        .split("\n")
        .map((line) => line.trim().split(/\s+/))
        .flatMap(([protocol, , , , local = ""]) => (local === "" ? [] : [`${protocol} ${local}`]));
      expect(new Set(open), `of ${peer.name}: ${open.join(", ")}`).toEqual(
        new Set([
          `tcp 0.0.0.0:${apiPortOf(peer)}`,
          `tcp [::]:${apiPortOf(peer)}`,
          `tcp 0.0.0.0:${meshPortOf(peer)}`,
          `tcp [::]:${meshPortOf(peer)}`,
          "udp 0.0.0.0:5353",
        ]),
      );
    }
  });

  it("reaches a node by each of its host names without a warning, even after a rename", async () => {
    const machine = hostname().toLowerCase().replace(/\..*/, "");
    const ca = (await secure(first, "/root.pem")).text;
    const certified = ["pi-a.local", `${machine}.local`, `${machine}.lan`];
    const statusAs = async (host: string) => {
      const url = `https://${addressOf(first)}:${apiPortOf(first)}/api/v2/session`;
      return (await askFrom(laptop, url, { headers: { host } })).status;
    };
    const expectFound = async (names: readonly string[]) => {
      for (const host of names) expect(await statusAs(host), host).toBe(200);
      for (const servername of certified) {
        const outcome = await connectTls(laptop, { ...at(first), ca, servername });
        expect(outcome.problem, servername).toBeNull();
      }
    };
    await expectFound([...certified, `${machine}-2.local`]);
    const path = `/api/v2/nodes/${await nodeOf(first)}`;
    expect((await first.send("PATCH", path, { name: "kitchen" })).status).toBe(200);
    // Also when a certificate was made since, under the new name.
    const renewed = await first.request("/api/v2/certificates/renew", { method: "POST" });
    expect(renewed.status, JSON.stringify(renewed.body)).toBe(200);
    await expectFound([...certified, `${machine}-2.local`, "kitchen.local"]);
    expect(await statusAs(`${machine}.evil.example`)).toBe(403);
  });
});
