import { randomBytes } from "node:crypto";
import { readdirSync, writeFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { join } from "node:path";
import { multiaddr } from "@multiformats/multiaddr";
import { randomInteger, seededRandom } from "@pi-controller/runtime";
import type { Inventory, NewJoinToken, PendingNodeList } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { becomesMember, setupCodeIn } from "../../scripts/mesh-setup.ts";
import { approve, findPending, json, makeJoinToken, nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { pacedFetch } from "../support/paced-fetch.ts";
import { allSee, Cleanup, joinByToken, PeerProcess } from "../support/peer-process.ts";
import { STRANGER_TIMEOUT_MS, speakPatiently, startBareNode, startStranger } from "../support/strangers.ts";
import { waitFor } from "../support/wait.ts";

const WRONG_CODE = "ZZZZZ-ZZZZZ-ZZZZZ-ZZZZZ";
const ELSEWHERE = "127.0.0.9";

const cleanup = new Cleanup();
let founder: PeerProcess;
let second: PeerProcess;
/** Belongs to no mesh until a test admits it. */
let unclaimed: PeerProcess;

beforeAll(async () => {
  [[founder, second], unclaimed] = await Promise.all([startMesh(cleanup, 2), startUnclaimed("pi-u")]);
});
afterAll(() => cleanup.run());

async function startUnclaimed(name: string, flags: readonly string[] = []): Promise<PeerProcess> {
  const dataDirectory = cleanup.temporaryDirectory();
  return cleanup.peer(await PeerProcess.start({ name, dataDirectory, flags: ["--no-mdns", ...flags] }));
}

async function startWithToken(
  name: string,
  token: string,
  flags: readonly string[] = [],
): Promise<PeerProcess> {
  const file = join(cleanup.temporaryDirectory(), "join-token");
  writeFileSync(file, token, { mode: 0o600 });
  return startUnclaimed(name, [...flags, "--join-token-file", file]);
}

const memberCount = async () => (await founder.nodes()).filter(({ kind }) => kind === "peer").length;

/** Sends a set-up request from another address of this machine. */
function setUpFrom(
  localAddress: string,
  code: string,
): Promise<{ status: number; retryAfter: string | undefined; body: string }> {
  const body = JSON.stringify({
    code,
    meshName: "other",
    userName: "admin",
    password: "correct-horse-battery",
  });
  return new Promise((resolve, reject) => {
    const { hostname, port } = new URL(unclaimed.url);
    const headers = {
      "content-type": "application/json",
      "content-length": Buffer.byteLength(body),
    };
    const options = { localAddress, hostname, port, path: "/api/v2/setup", method: "POST", headers };
    const request = httpRequest(options, (response) => {
      const chunks: Buffer[] = [];
      response.on("data", (chunk: Buffer) => chunks.push(chunk));
      response.on("end", () =>
        resolve({
          status: response.statusCode ?? 0,
          retryAfter: response.headers["retry-after"],
          body: Buffer.concat(chunks).toString(),
        }),
      );
    });
    request.on("error", reject);
    request.end(body);
  });
}

describe("an unclaimed peer", () => {
  it("locks out an address after wrong set-up codes, even for the right code, and says how long", async () => {
    for (let count = 0; count < 5; count++) {
      expect(await setUpFrom(ELSEWHERE, WRONG_CODE)).toMatchObject({ status: 400 });
    }
    const code = await setupCodeIn(unclaimed.dataDirectory);
    const refused = await setUpFrom(ELSEWHERE, code);
    expect(refused).toMatchObject({ status: 429 });
    expect(Number(refused.retryAfter)).toBeGreaterThan(30);
    expect(Number(refused.retryAfter)).toBeLessThanOrEqual(60);
    expect(refused.body).not.toContain(code);
    expect((await unclaimed.session()).state).toBe("unclaimed");
  });

  it("serves only its setup routes, and no member routes or WebSockets", async () => {
    const { items } = (await founder.request("/api/v2/inventory")).body as Inventory;
    const routes = items.filter(({ protocol }) => protocol === "rest").map(({ name }) => name);
    expect(routes.length).toBeGreaterThan(40);
    const answered: string[] = [];
    for (const route of routes) {
      const [method = "", path = ""] = route.split(" ");
      const filled = path.replaceAll(/\{[a-z]+\}/g, "12D3KooWE7XUorSRHsrBFijDfBCnEY5zYijaFnauygbSGqJjCd7K");
      const answer = await pacedFetch(unclaimed.url + filled, { method }, 20);
      await answer.text();
      if (![403, 404, 405].includes(answer.status)) answered.push(route);
    }
    expect(answered.sort()).toEqual(["GET /api/v2/session", "GET /healthz", "GET /readyz"]);
    const socket = new WebSocket(`${unclaimed.url.replace("http", "ws")}/api/v2/events`);
    const status = await new Promise((resolve) => {
      socket.on("unexpected-response", (_request, response) => resolve(response.statusCode));
      socket.on("open", () => resolve("open"));
      socket.on("error", () => resolve("error"));
    });
    socket.terminate();
    expect(status).toBe(403);
  });

  it("supports no mesh protocols, and accepts only enrolment requests", async () => {
    const { protocols } = await startStranger(cleanup);
    const bare = await startBareNode(cleanup);
    const requests = "/pi-controller/pending/request/1";
    // Otherwise the peer would close each connection, perhaps before it has answered.
    await bare.handle(requests, () => undefined);
    const address = multiaddr(unclaimed.meshAddress);
    expect(protocols.length).toBeGreaterThanOrEqual(3);
    for (const protocol of [...protocols, "/ipfs/id/1.0.0", "/ipfs/ping/1.0.0"]) {
      expect(await speakPatiently(bare, address, protocol), protocol).toBe("unknown protocol");
    }
    expect(await speakPatiently(bare, address, requests)).toBe("spoken");

    const asker = await startStranger(cleanup, { meshName: "pending" });
    const node = await nodeOf(unclaimed);
    asker.addressBook.add(node, [unclaimed.meshAddress]);
    const { items } = (await founder.request("/api/v2/inventory")).body as Inventory;
    const methods = items.filter(({ protocol }) => protocol === "request").map(({ name }) => name);
    expect(methods.length).toBeGreaterThan(3);
    const empty = new TextEncoder().encode("{}");
    const ask = (method: string) =>
      asker.network.request(node, method, empty, { timeoutMs: STRANGER_TIMEOUT_MS });
    for (const method of methods) {
      await expect(ask(method), method).rejects.toMatchObject({ code: "UNIMPLEMENTED" });
    }
    // Confirms that it does respond, though not to everyone.
    await expect(ask("enrolment.hello")).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  });

  it("is admitted with its set-up code by a member that did not found the mesh", async () => {
    const pending = unclaimed;
    const wrong = await approve(second, pending, { code: WRONG_CODE });
    expect(wrong).toMatchObject({ status: 400, body: { code: "INVALID_ARGUMENT" } });
    expect(JSON.stringify(wrong.body)).toContain("code");
    expect((await pending.session()).state).toBe("unclaimed");

    const before = await memberCount();
    expect(await approve(second, pending, { name: "kitchen" })).toMatchObject({ status: 200 });
    await becomesMember((path, init) => pending.request(path, init));
    await allSee([founder, second], ["kitchen"], "alive");
    expect(await memberCount()).toBe(before + 1);
    // The code is now useless, and has been deleted.
    expect(readdirSync(pending.dataDirectory)).not.toContain("setup-code");
    expect((await pending.request("/api/v2/nodes", { headers: { cookie: "nobody=1" } })).status).toBe(401);
    const { authorization } = { authorization: `Bearer ${founder.access.apiToken}` };
    expect((await pending.request("/api/v2/nodes", { headers: { authorization } })).status).toBe(200);
  });

  it("cannot found or join another mesh once it is a member", async () => {
    const request = {
      code: WRONG_CODE,
      meshName: "other",
      userName: "eve",
      password: "correct-horse-battery",
    };
    const again = await fetch(`${second.url}/api/v2/setup`, json("POST", request));
    expect([401, 403, 404]).toContain(again.status);
    const other = await startUnclaimed("pi-x");
    await other.claim("another");
    // Each is asked to admit the other.
    for (const [member, stranger] of [
      [founder, other],
      [other, founder],
    ] as const) {
      const answer = await member.send("POST", "/api/v2/pending-nodes", { address: stranger.meshAddress });
      expect(answer.status).toBeGreaterThanOrEqual(400);
    }
    expect((await other.session()).meshName).toBe("another");
    expect((await other.nodes()).map(({ name }) => name)).toEqual(["pi-x"]);
  });
});

describe("an approval", () => {
  it("results in exactly one membership, no matter when the node is killed", async () => {
    const seed = randomBytes(4).readUInt32LE();
    const random = seededRandom(seed);
    const before = await memberCount();
    let victim = await startUnclaimed("pi-k");
    const node = await nodeOf(victim);
    const code = await setupCodeIn(victim.dataDirectory);
    for (let round = 0; round < 3; round++) {
      const killMs = randomInteger(random, 260);
      await findPending(second, victim);
      const approval = approve(second, victim, { code, name: "survivor" }).catch(() => undefined);
      const dying = victim;
      const killed = new Promise((resolve) => setTimeout(resolve, killMs)).then(() => dying.kill("SIGKILL"));
      await Promise.all([approval, killed]);
      victim = cleanup.peer(await victim.again());
      if ((await victim.session()).state === "member") break;
    }
    // Retry, as a user would who sees it still waiting.
    await waitFor(
      `it is a member (seed ${seed})`,
      async () => {
        if ((await victim.session()).state === "member") return true;
        await approve(second, victim, { code, name: "survivor" });
        return false;
      },
      { everyMs: 500 },
    );
    expect(await nodeOf(victim), `seed ${seed}`).toBe(node);
    const rejoined = cleanup.peer(
      await (async () => {
        await becomesMember((path, init) => victim.request(path, init));
        await victim.kill("SIGTERM");
        return victim.again(["--join", (await second.mesh()).addresses[0] ?? ""]);
      })(),
    );
    await waitFor(`one node more is alive (seed ${seed})`, async () => {
      const found = (await founder.nodes()).filter(({ id }) => id === node);
      return found.length === 1 && found[0]?.membership.state === "alive";
    });
    expect(await memberCount(), `seed ${seed}`).toBe(before + 1);
    expect((await nodeOf(rejoined)) === node, `seed ${seed}`).toBe(true);
  });
});

describe("a join token", () => {
  it("admits nodes automatically, up to its number of uses", async () => {
    const { id, token } = await makeJoinToken(founder, { uses: 1 });
    const before = await memberCount();
    const [first, next] = await Promise.all([startWithToken("pi-t", token), startWithToken("pi-v", token)]);
    // From another node than the one it was made on: the token works everywhere.
    await joinByToken(second, first);
    await findPending(second, next);
    const problem = await waitFor("it is known why the next one stays out", () => problemOf(next));
    expect(problem).toMatch(/maximum number of nodes/);
    expect((await next.session()).state).toBe("unclaimed");
    await expect.poll(memberCount).toBe(before + 1);
    expect(JSON.stringify((await founder.request("/api/v2/join-tokens")).body)).toContain(id);
    expect(JSON.stringify((await founder.request("/api/v2/join-tokens")).body)).not.toContain(
      token.split("_").slice(3).join("_"),
    );
  });

  it("gives a node its labels, besides those from the node's card", async () => {
    const request = {
      expiresInHours: 1,
      uses: 1,
      labels: { room: "lab" },
      password: founder.access.password,
    };
    const { token } = (await founder.send("POST", "/api/v2/join-tokens", request)).body as NewJoinToken;
    const dataDirectory = cleanup.temporaryDirectory();
    writeFileSync(join(dataDirectory, "join-token"), token, { mode: 0o600 });
    writeFileSync(join(dataDirectory, "labels.json"), JSON.stringify({ room: "attic", row: "2" }));
    const node = cleanup.peer(await PeerProcess.start({ name: "pi-l", dataDirectory, flags: ["--no-mdns"] }));
    await joinByToken(second, node);
    const labels = async () => (await founder.nodes()).find(({ name }) => name === "pi-l")?.labels;
    await expect.poll(labels).toEqual({ room: "lab", row: "2" });
  });

  it("admits no nodes after it is revoked", async () => {
    const { id, token } = await makeJoinToken(founder, { uses: 5 });
    const { password } = founder.access;
    const revoked = await founder.send("POST", `/api/v2/join-tokens/${id}/revoke`, { password });
    expect(revoked.status).toBe(204);
    const node = await startWithToken("pi-y", token);
    await findPending(founder, node);
    const problem = await waitFor("it is known why it stays out", () => problemOf(node, founder));
    expect(problem).toMatch(/revoked/i);
    expect((await node.session()).state).toBe("unclaimed");
  });

  async function problemOf(peer: PeerProcess, member = second): Promise<string | undefined> {
    const id = await nodeOf(peer);
    const { items } = (await member.request("/api/v2/pending-nodes")).body as PendingNodeList;
    return items.find((node) => node.id === id)?.problem ?? undefined;
  }
});

describe("a direct join request", () => {
  it("lets a node with a join token join without multicast", async () => {
    const { token } = await makeJoinToken(founder);
    // The member's API port on another address of this machine, as on two Pis that are set up alike.
    const { hostname, port } = new URL(founder.url);
    const node = await startWithToken("pi-n", token, [
      "--listen",
      "127.0.0.2",
      "--port",
      port,
      "--join",
      hostname,
    ]);
    await becomesMember((path, init) => node.request(path, init));
    node.useAccess(founder.access);
    // It was given only the host, so it has learned the member's random mesh port.
    await allSee([founder, node], ["pi-a", "pi-n"], "alive");
  });

  it("is rejected unless it is signed with one of the mesh's join tokens", async () => {
    const { id } = await makeJoinToken(founder);
    const knock = {
      node: "12D3KooWE7XUorSRHsrBFijDfBCnEY5zYijaFnauygbSGqJjCd7K",
      name: "evil",
      joinToken: id,
      addresses: ["/ip4/127.0.0.3/tcp/4101"],
      at: new Date().toISOString(),
      signature: Buffer.alloc(64).toString("base64url"),
    };
    const answer = await fetch(`${founder.url}/api/v2/enrolment/knock`, json("POST", knock));
    expect(answer.status).toBe(403);
    expect(JSON.stringify((await founder.request("/api/v2/pending-nodes")).body)).not.toContain(knock.node);
  });
});
