import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { type ConnectionOptions, connect, type TLSSocket } from "node:tls";
import { seededRandom, silentLogger, systemClock } from "@pi-controller/runtime";
import { outsideAuthority } from "@pi-controller/trust/own-certificates-testing";
import { expect, it, onTestFinished } from "vitest";
import { settingsOf } from "../options.ts";
import { connectionInfo } from "./connection-info.ts";
import { HttpServer } from "./http-server.ts";
import { createRequestFilter } from "./request-filter.ts";

const NAME = "pi.example.org";
const [mesh, outside] = [await outsideAuthority(), await outsideAuthority()];

/** Starts a server with the mesh's certificate for `door.local`, its chain for the name `gate.local`, and one for `NAME` that the test can replace. */
async function start(own?: Awaited<ReturnType<typeof outside.issue>>) {
  const current = { own: own ?? (await outside.issue([NAME])) };
  const ownCertificates = {
    hostNames: () => [NAME],
    certificateFor: (name: string) => (name === NAME ? current.own : undefined),
  };
  const keys = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const byName = { names: ["gate.local", NAME], cert: (await mesh.issue(["gate.local"], { keys })).cert };
  const meshContext = { ...(await mesh.issue(["door.local"], { keys })), byName, ca: mesh.root };
  const settings = settingsOf({ host: "127.0.0.1", port: 0, version: "" });
  const clock = systemClock();
  const server = new HttpServer(
    {
      clock,
      random: seededRandom(1),
      logger: silentLogger,
      requestFilter: createRequestFilter({ clock }, settings),
      tls: { secureContext: () => meshContext, observe: () => () => {} },
      ownCertificates,
      onRequest: (request, response) => response.end(JSON.stringify(connectionInfo(request))),
      onUpgrade: () => {},
    },
    settings,
  );
  await server.start(new AbortController().signal);
  onTestFinished(() => server.stop());
  const port = server.addresses()[0]?.port ?? 0;
  async function handshake(options: ConnectionOptions = {}): Promise<TLSSocket> {
    const socket = connect({ host: "127.0.0.1", port, servername: NAME, ca: outside.root, ...options });
    onTestFinished(() => void socket.destroy());
    await once(socket, "secureConnect");
    return socket;
  }
  return { current, handshake };
}

async function get(socket: TLSSocket): Promise<string> {
  socket.write(`GET / HTTP/1.1\r\nHost: ${NAME}\r\n\r\n`);
  return String(await once(socket, "data"));
}

const leafOf = (socket: TLSSocket) => socket.getPeerX509Certificate()?.toString();

it("serves an own certificate with its chain for its name", async () => {
  const { current, handshake } = await start();
  expect(leafOf(await handshake())).toBe(current.own.leaf);
});

it("serves an RSA certificate, although clients prefer the mesh's type of key", async () => {
  const keys = generateKeyPairSync("rsa", { modulusLength: 2_048 });
  const { current, handshake } = await start(await outside.issue([NAME], { keys }));
  expect(leafOf(await handshake())).toBe(current.own.leaf);
});

it.each([
  ["another name", "door.local"],
  ["no name", ""],
])("serves the mesh's certificate to a client that asks for %s", async (_what, servername) => {
  const { handshake } = await start();
  const socket = await handshake({ servername, ca: mesh.root, checkServerIdentity: () => undefined });
  expect(socket.getPeerX509Certificate()?.subjectAltName).toBe("DNS:door.local");
});

it.each(["gate.local", "Gate.Local."])(
  "serves the mesh's chain for names to a client that asks for %s",
  async (servername) => {
    const { handshake } = await start();
    const socket = await handshake({ servername, ca: mesh.root });
    expect(socket.getPeerX509Certificate()?.subjectAltName).toBe("DNS:gate.local");
  },
);

it("resumes a session under one of the mesh's names, with its client certificate", async () => {
  const { handshake } = await start();
  const { cert, key } = await mesh.issue(["client"]);
  const options = { servername: "gate.local", ca: mesh.root, cert, key };
  const [session] = (await once(await handshake(options), "session")) as [Buffer];
  const socket = await handshake({ ...options, session });
  expect(socket.isSessionReused()).toBe(true);
  expect(await get(socket)).toContain(
    new X509Certificate(cert).fingerprint256.replaceAll(":", "").toLowerCase(),
  );
});

it("serves a renewed certificate to new connections, and keeps the open ones", async () => {
  const { current, handshake } = await start();
  const open = await handshake();
  current.own = await outside.issue([NAME]);
  expect(leafOf(await handshake())).toBe(current.own.leaf);
  expect(await get(open)).toContain("200 OK");
});

it("negotiates HTTP/2 under an own name", async () => {
  const { handshake } = await start();
  expect((await handshake({ ALPNProtocols: ["h2"] })).alpnProtocol).toBe("h2");
});

it("refuses TLS 1.2 under an own name", async () => {
  const { handshake } = await start();
  await expect(handshake({ maxVersion: "TLSv1.2" })).rejects.toThrow(/protocol version/);
});

it("receives a client certificate under an own name", async () => {
  const { handshake } = await start();
  const { cert, key } = await mesh.issue(["client"]);
  const socket = await handshake({ cert, key });
  const fingerprint = socket.getX509Certificate()?.fingerprint256.replaceAll(":", "").toLowerCase();
  expect(await get(socket)).toContain(fingerprint);
});

it("fails only the handshake if an own certificate is unusable", async () => {
  const { current, handshake } = await start({ ...(await outside.issue([NAME])), key: "no key" });
  await expect(handshake()).rejects.toThrow();
  current.own = await outside.issue([NAME]);
  expect((await handshake()).authorized).toBe(true);
});
