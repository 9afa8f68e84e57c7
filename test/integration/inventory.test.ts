// Features: all
import { multiaddr } from "@multiformats/multiaddr";
import { type Inventory, MeshError } from "@pi-controller/schema";
import { trustIntroduction } from "@pi-controller/trust";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { addUser, bearerOf, logIn, nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { pacedFetch } from "../support/paced-fetch.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { copyCard, readCard, type StolenCard } from "../support/stolen-card.ts";
import {
  STRANGER_TIMEOUT_MS,
  type StrangerOptions,
  speak,
  startBareNode,
  startStranger,
} from "../support/strangers.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

/** All routes of a member that need no login. Adding one is a security decision: see docs/security.md. */
const PUBLIC = [
  "GET /api/v1/oidc/callback",
  "GET /api/v2/certificates/root",
  "GET /api/v2/enrolment/revocation",
  "GET /api/v2/enrolment/sign-of-life",
  "GET /api/v2/oidc/callback",
  "GET /api/v2/oidc/login",
  "GET /api/v2/session",
  "GET /api/v2/terminal-logins/{id}",
  "GET /healthz",
  "GET /readyz",
  "GET /root.crt",
  "GET /root.pem",
  "POST /api/v2/enrolment/knock",
  "POST /api/v2/installation/package",
  "POST /api/v2/installation/script",
  "POST /api/v2/invitations/accept",
  "POST /api/v2/invitations/find",
  "POST /api/v2/recovery",
  "POST /api/v2/session",
  "POST /api/v2/terminal-logins",
];
/** It needs no login either, but answers 401 to everyone without the key of a sensor. */
const KEYED = "GET /report/{key}";
/** Routes open to every logged-in user, whatever their roles: their own data, what they may sign, the API description and its clients. */
const OWN = [
  "DELETE /api/v2/conflicts/{id}",
  "DELETE /api/v2/session",
  "DELETE /api/v2/sessions/{id}",
  "DELETE /api/v2/signatures/{id}",
  "GET /api/v2/api-tokens",
  "GET /api/v2/api-tokens/{id}",
  "GET /api/v2/api-tokens/{id}/history",
  "GET /api/v2/client-certificates",
  "GET /api/v2/clients/{fileName}",
  "GET /api/v2/conflicts",
  "GET /api/v2/conflicts/{id}",
  "GET /api/v2/deletions",
  "GET /api/v2/file-items/clock-policy",
  "GET /api/v2/file-items/time-zone",
  "GET /api/v2/logins",
  "GET /api/v2/mesh/clock",
  "GET /api/v2/mesh/time-zone",
  "GET /api/v2/openapi.json",
  "GET /api/v2/problems",
  "GET /api/v2/protos",
  "GET /api/v2/protos/{fileName}",
  "GET /api/v2/removal-plans/{kind}/{id}",
  "GET /api/v2/session/second-factor",
  "GET /api/v2/sessions",
  "GET /api/v2/signatures",
  "GET /api/v2/user-names",
  "POST /api/v2/api-tokens",
  "POST /api/v2/api-tokens/log-out",
  "POST /api/v2/api-tokens/{id}/revoke",
  "POST /api/v2/api-tokens/{id}/undo",
  "POST /api/v2/conflicts/{id}/restore",
  "POST /api/v2/logins/revoke-all",
  "POST /api/v2/session/failover-pass",
  "POST /api/v2/session/jwt",
  "POST /api/v2/session/link",
  "POST /api/v2/session/second-factor/begin",
  "POST /api/v2/session/second-factor/confirm",
  "POST /api/v2/session/second-factor/disable",
  "POST /api/v2/session/second-factor/recovery-codes",
  "POST /api/v2/session/second-factor/verify",
  "POST /api/v2/session/stop-pass",
  "POST /api/v2/signatures/renew",
  "POST /api/v2/terminal-logins/approve",
  "POST /api/v2/terminal-logins/find",
  "POST /mcp",
  "PUT /api/v2/session/password",
];

const cleanup = new Cleanup();
let member: PeerProcess;
let node: string;
let card: StolenCard;
let items: Inventory["items"];
/** The session of a user without a role. */
let cookie: string;

beforeAll(async () => {
  const [first, other] = await startMesh(cleanup, 2);
  member = first;
  node = await nodeOf(member);
  ({ cookie } = await logIn(member, await addUser(member, "nemo", [])));
  await other.kill("SIGKILL");
  card = await readCard(cleanup, copyCard(cleanup, other));
  items = ((await member.request("/api/v2/inventory")).body as Inventory).items;
});
afterAll(() => cleanup.run());

const names = (protocol: string) =>
  items.filter((item) => item.protocol === protocol).map(({ name }) => name);

/** The status of a request to a route, with a dummy value for each parameter. */
async function statusOf(route: string, headers: Readonly<Record<string, string>> = {}): Promise<number> {
  const [method = "", path = ""] = route.split(" ");
  const filled = path
    .replace("{fingerprint}", "0".repeat(64))
    .replace("{name}", "gardener")
    .replace("{namespace}", "garden")
    .replace("{bus}", "1")
    .replace("{id}", path.includes("nodes") ? node : "0".repeat(16));
  const answer = await pacedFetch(member.url + filled, { method, headers });
  await answer.text();
  return answer.status;
}

function handshake(path: string, headers: Readonly<Record<string, string>>): Promise<unknown> {
  const socket = new WebSocket(member.url.replace("http", "ws") + path, { headers });
  cleanup.add(() => socket.terminate());
  return new Promise((resolve) => {
    socket.on("unexpected-response", (_request, response) => resolve(response.statusCode));
    socket.on("open", () => resolve(101));
    socket.on("error", (error) => resolve(error.message));
  });
}

describe("the REST routes of a member", () => {
  it("reject unauthenticated requests unless they are listed as public", async () => {
    const routes = names("rest");
    expect(routes.length).toBeGreaterThan(40);
    const open: string[] = [];
    for (const route of routes) {
      if ((await statusOf(route)) !== 401) open.push(route);
    }
    expect(open.sort()).toEqual(PUBLIC);
    // A fake token does not help either.
    const guarded = routes.filter((route) => !PUBLIC.includes(route)).slice(0, 4);
    for (const route of guarded) {
      expect(await statusOf(route, bearerOf("pic_0000000000000000_nothing")), route).toBe(401);
    }
    const listed = items.filter(({ access, protocol }) => protocol === "rest" && access === "public");
    expect(listed.map(({ name }) => name).sort()).toEqual([...PUBLIC, KEYED].sort());
  });

  it("reject users without a role, except for their own resources", async () => {
    const allowed: string[] = [];
    for (const route of names("rest").filter((name) => !PUBLIC.includes(name) && !OWN.includes(name))) {
      const status = await statusOf(route, { cookie });
      if (status !== (route === KEYED ? 401 : 403)) allowed.push(`${route} ${status}`);
    }
    expect(allowed).toEqual([]);
    // Listing everyone's is not the same as reading one's own.
    for (const path of ["sessions", "api-tokens", "client-certificates"]) {
      expect((await member.request(`/api/v2/${path}`, { headers: { cookie } })).status).toBe(200);
      expect((await member.request(`/api/v2/${path}?all=true`, { headers: { cookie } })).status).toBe(403);
    }
    const own = items.filter(({ access, protocol }) => protocol === "rest" && access === "authenticated");
    expect(own.map(({ name }) => name).sort()).toEqual(OWN);
  });

  it("are all in the inventory: any other path is not found or belongs to the UI", async () => {
    for (const path of [
      "/api/v2/",
      "/api/v2/setup",
      "/api/v3/nodes",
      "/metrics/",
      "/debug",
      "/api/v2/nodes/x/y",
    ]) {
      const answer = await fetch(member.url + path, { redirect: "manual" });
      const text = await answer.text();
      const isPage = answer.headers.get("content-type")?.startsWith("text/html") === true;
      expect(isPage ? 404 : answer.status, `${path}: ${text.slice(0, 200)}`).toBeGreaterThanOrEqual(400);
    }
  });
});

describe("the WebSockets of a member", () => {
  it("reject unauthenticated clients and users without a role", async () => {
    const sockets = names("websocket");
    expect(sockets.toSorted()).toEqual([
      "/api/v2/device-changes",
      "/api/v2/events",
      "/api/v2/flag-values/changes",
      "/api/v2/journal/changes",
      "/api/v2/pins/changes",
      "/api/v2/pins/channel",
      "/api/v2/topology/changes",
    ]);
    for (const path of sockets) {
      expect(await handshake(path, {})).toBe(401);
      expect(await handshake(path, bearerOf("nobody"))).toBe(401);
      expect(await handshake(path, { cookie })).toBe(403);
      expect(await handshake(path, bearerOf(member.access.apiToken))).toBe(101);
    }
  });
});

describe("the peer protocols of a member", () => {
  /** Calls every method. @returns for each, the error code or that it was answered */
  async function codesOf(options: StrangerOptions): Promise<Record<string, string>> {
    const { addressBook, network } = await startStranger(cleanup, options);
    addressBook.add(node, [member.meshAddress]);
    const payload = new TextEncoder().encode("{}");
    const ask = async (method: string): Promise<[string, string]> => {
      const answer = network.request(node, method, payload, { timeoutMs: STRANGER_TIMEOUT_MS });
      return answer.then(
        () => [method, "answered"],
        (error: unknown) => [method, error instanceof MeshError ? error.code : String(error)],
      );
    };
    const codes: [string, string][] = [];
    // At most 64 requests may wait for a handshake.
    for (const left = [...names("request")]; left.length > 0;) {
      codes.push(...(await Promise.all(left.splice(0, 50).map(ask))));
    }
    await network.stop();
    return Object.fromEntries(codes);
  }

  /** Whether a node receives anything on any topic while messages are being published. */
  async function hears(options: StrangerOptions, forMs: number): Promise<boolean> {
    const { addressBook, gossip, network } = await startStranger(cleanup, options);
    let heard = false;
    for (const topic of names("gossip")) {
      gossip.subscribe(topic, () => {
        heard = true;
      });
    }
    addressBook.add(node, [member.meshAddress]);
    const untilMs = performance.now() + forMs;
    while (performance.now() < untilMs && !heard) {
      await network.dial({ peer: node }, Math.min(forMs, STRANGER_TIMEOUT_MS));
      const news = { address: `127.7.0.${++told}`, name: `news-${told}` };
      expect((await member.send("POST", "/api/v2/nodes", news)).status).toBe(201);
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
    await network.stop();
    return heard;
  }
  let told = 0;

  it("respond only to members, not to outsiders with or without the network key", async () => {
    const methods = names("request");
    expect(methods.length).toBeGreaterThan(3);
    const { networkKey, privateKey, trust } = card;
    const refused = Object.fromEntries(methods.map((method) => [method, "UNAVAILABLE"]));
    expect(await codesOf({})).toEqual(refused);
    expect(await codesOf({ networkKey })).toEqual(refused);
    expect(await codesOf({ privateKey })).toEqual(refused);
    // With both, and with the introduction, every method is reachable.
    const introduction = trustIntroduction({ trust });
    const reached = await codesOf({ networkKey, privateKey, introduction });
    expect(Object.values(reached)).not.toContain("UNAVAILABLE");
    expect(Object.values(reached)).not.toContain("UNIMPLEMENTED");
    // Membership is not enough for pins: each request must prove on whose behalf it is made.
    expect(reached).toMatchObject({ "procedures.call": "INVALID_ARGUMENT" });
  });

  it("gossip only with members", async () => {
    const { networkKey, privateKey, trust } = card;
    expect(names("gossip").length).toBeGreaterThan(2);
    const introduction = trustIntroduction({ trust });
    expect(await hears({ networkKey, privateKey, introduction }, PATIENCE_MS)).toBe(true);
    expect(await hears({}, 2_000)).toBe(false);
    expect(await hears({ networkKey }, 2_000)).toBe(false);
    await waitFor("nobody is connected", async () => (await member.mesh()).connections.length === 0);
  });

  it("are limited to requests, gossip, identify and the relay", async () => {
    const { protocols } = await startStranger(cleanup);
    const kinds = new Set(
      protocols.map((protocol) => protocol.replace(/\/\d+(\.\d+)*$/, "").replace("/pi-controller/mesh", "")),
    );
    expect([...kinds].sort()).toEqual([
      "/id",
      "/libp2p/circuit/relay/0.2.0/hop",
      "/libp2p/circuit/relay/0.2.0/stop",
      "/meshsub",
      "/request",
    ]);
    // Without the network key, even the Noise handshake fails, whatever is requested.
    const bare = await startBareNode(cleanup);
    const [protocol = ""] = protocols;
    expect(await speak(bare, multiaddr(member.meshAddress), protocol)).toBe("no connection");
  });
});
