// Features: identity, nodes
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ApiTokenView, EventPage, NodePage, SessionStatus } from "@pi-controller/schema";
import { afterEach, describe, expect, it } from "vitest";
import { createJoinToken, setupCodeIn } from "../../scripts/mesh-setup.ts";
import {
  addUser,
  approve,
  asStranger,
  bearerOf,
  json,
  logIn,
  makeApiToken,
  nodeOf,
  revoke,
  statusWith,
} from "../support/acts.ts";
import { atTime } from "../support/fake-time.ts";
import { enrolMesh, knowsApis, startMesh } from "../support/meshes.ts";
import { allSee, Cleanup, joinByToken, PeerProcess } from "../support/peer-process.ts";
import { connectionsOf, cutEverywhere, expectWiped, trustOf } from "../support/revocations.ts";
import { copyCard, Rogue, readCard } from "../support/stolen-card.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

describe("a revoked peer", () => {
  it("loses its connections, sessions and tokens, while the others stay connected", async () => {
    const [first, second, victim] = await startMesh(cleanup, 3);
    const peers = [first, second];
    const node = await nodeOf(victim);
    const { cookie } = await logIn(victim, first.access);
    const { cookie: elsewhere } = await logIn(second, first.access);
    const token = await makeApiToken(victim, first.access, { cookie });
    const jwt = (await victim.request("/api/v2/session/jwt", { method: "POST", headers: { cookie } }))
      .body as {
      token: string;
    };
    const own = bearerOf(token);
    // Do not poll with the token itself: a node that does not know it yet would treat this address as guessing tokens.
    await waitFor("the token is known on the others", async () => {
      const { items } = (await second.request("/api/v2/api-tokens?all=true")).body as {
        items: ApiTokenView[];
      };
      return items.some((item) => item.node === node);
    });
    for (const bearer of [own, bearerOf(jwt.token)]) expect(await statusWith(second, bearer)).toBe(200);
    expect(await statusWith(victim, { cookie })).toBe(200);
    const survivor = await nodeOf(second);
    const connectedSince = async () =>
      (await first.mesh()).connections
        .filter((each) => each.node === survivor)
        .map(({ openedAt }) => openedAt);
    const connectionsBefore = await connectedSince();

    await revoke(second, node);
    await cutEverywhere(peers, node);
    for (const peer of peers) {
      expect(await statusWith(peer, own)).toBe(401);
      expect(await statusWith(peer, bearerOf(jwt.token))).toBe(401);
      expect((await peer.request(`/api/v2/nodes/${node}`)).status).toBe(404);
      // Sessions on other nodes are unaffected.
      expect(await statusWith(peer, bearerOf(first.access.apiToken))).toBe(200);
    }
    expect(await statusWith(second, { cookie: elsewhere })).toBe(200);
    const listed = (await first.request("/api/v2/api-tokens?all=true")).body as { items: ApiTokenView[] };
    expect(listed.items.filter((item) => item.node === node && item.state === "valid")).toEqual([]);
    // It has been notified and wiped, and waits to be enrolled as an unknown node.
    await waitFor("it belongs to nobody", async () => (await victim.session()).state === "unclaimed");
    expect(await statusWith(victim, { cookie })).toBe(403);
    expectWiped(victim.dataDirectory, node);

    await allSee(peers, ["pi-a", "pi-b"], "alive");
    const { items } = (await first.request("/api/v2/events?type=cluster.node.failed")).body as EventPage;
    expect(items.map(({ node: about }) => about)).not.toContain(survivor);
    // The patient failure detector would overlook a short separation.
    expect((await connectedSince()).filter((openedAt) => connectionsBefore.includes(openedAt))).not.toEqual(
      [],
    );
  });

  it("still responds to the admin who revokes it through its own API", async () => {
    const [first, second, third] = await startMesh(cleanup, 3);
    const node = await nodeOf(first);
    // The token for all other requests was created on this node, and is revoked with it.
    const { cookie } = await logIn(second, first.access);
    const apiToken = await makeApiToken(second, first.access, { cookie });
    await revoke(first, node);
    for (const peer of [second, third]) peer.useAccess({ ...first.access, apiToken });
    await cutEverywhere([second, third], node);
    expect(await statusWith(third, bearerOf(first.access.apiToken))).toBe(401);
    await waitFor("it belongs to nobody", async () => (await first.session()).state === "unclaimed");
    expectWiped(first.dataDirectory, node);
    // The others remain a mesh with the same admin.
    await allSee([second, third], ["pi-b", "pi-c"], "alive");
    expect(await logIn(third, first.access)).toMatchObject({ cookie: expect.stringContaining("session-") });
  });

  it("is rejected by a member that was down, which learns of the revocation first on its return", async () => {
    const [first, away, victim] = await startMesh(cleanup, 3);
    const node = await nodeOf(away);
    await Promise.all([away.kill("SIGKILL"), victim.kill("SIGKILL")]);
    const card = await readCard(cleanup, copyCard(cleanup, victim));
    await revoke(first, card.node);
    const news = { address: "127.1.0.8", name: "news" };
    expect((await first.send("POST", "/api/v2/nodes", news)).status).toBe(201);

    const back = cleanup.peer(await away.again(["--join", first.meshAddress]));
    // The thief was waiting for it.
    const rogue = await Rogue.start(cleanup, card, [{ node, address: back.meshAddress }]);
    const names = await waitFor(
      "it has read the news",
      async () => {
        const nodes = await back.nodes();
        return nodes.some(({ name }) => name === "news") && nodes;
      },
      { everyMs: 5 },
    );
    // Whatever came after the revocation is there after it.
    expect(names.map(({ id }) => id)).not.toContain(card.node);
    expect(await connectionsOf(back)).not.toContain(card.node);
    for (let count = 0; count < 3; count++) expect(await rogue.connect()).toEqual(["unreachable"]);
    expect(rogue.stranger.network.status().connections).toEqual([]);
    expect(trustOf(cleanup, back).members.has(card.node)).toBe(false);
    await allSee([first, back], ["pi-a", "pi-b"], "alive");
  });

  it("learns of its revocation even if it was paused at the time", async () => {
    const [first, victim] = await startMesh(cleanup, 2);
    const node = await nodeOf(victim);
    victim.signal("SIGSTOP");
    await revoke(first, node);
    await cutEverywhere([first], node);
    victim.signal("SIGCONT");
    await waitFor("it belongs to nobody", async () => (await victim.session()).state === "unclaimed");
    expectWiped(victim.dataDirectory, node);
  });

  it("that returns after a month cannot sync, and erases its keys once it learns of the revocation", async () => {
    const [first, victim] = await startMesh(cleanup, 2);
    const node = await nodeOf(victim);
    await victim.kill("SIGTERM");
    const before = cleanup.temporaryDirectory();
    cpSync(victim.dataDirectory, before, { recursive: true });
    await revoke(first, node);
    const body = { address: "127.1.0.8", name: "among-the-living" };
    expect((await first.send("POST", "/api/v2/nodes", body)).status).toBe(201);

    // Pause the first node until the old card has a write to send.
    first.signal("SIGSTOP");
    const ghost = cleanup.peer(
      await PeerProcess.start({
        name: victim.name,
        dataDirectory: before,
        access: first.access,
        env: atTime("+31d"),
        flags: ["--no-mdns", "--join", first.meshAddress],
      }),
    );
    const grave = { address: "127.1.0.7", name: "from-the-grave" };
    // The API token has expired by then.
    const login = await logIn(ghost, first.access);
    const write = json("POST", grave);
    const written = await ghost.request("/api/v2/nodes", {
      ...write,
      headers: { ...write.headers, ...login },
    });
    expect(written.status).toBe(201);
    first.signal("SIGCONT");
    const seen = new Set<string>();
    await waitFor("it belongs to nobody", async () => {
      const { status, body: page } = await ghost.request("/api/v2/nodes", { headers: login });
      if (status === 200) for (const { name } of (page as NodePage).items) seen.add(name);
      return (await ghost.session()).state === "unclaimed";
    });
    expect([...seen]).not.toContain("among-the-living");
    expect([401, 403]).toContain(await statusWith(ghost, login));
    expectWiped(before, node);
    expect(ghost.log).toContain("This node was revoked");
    const names = (await first.nodes()).map(({ name }) => name);
    expect(names).toContain("among-the-living");
    expect(names).not.toContain("from-the-grave");
    expect(await connectionsOf(first)).not.toContain(node);
  });
});

describe("a peer that leaves", () => {
  it("notifies the others, erases its keys, and can be enrolled again", async () => {
    const [first, second, leaver] = await startMesh(cleanup, 3);
    const node = await nodeOf(leaver);
    const wrong = await leaver.send("POST", "/api/v2/mesh/leave", { password: "not-the-password" });
    expect(wrong.status).toBe(401);
    const { password } = first.access;
    expect((await leaver.send("POST", "/api/v2/mesh/leave", { password })).status).toBe(204);
    await cutEverywhere([first, second], node);
    await waitFor("it belongs to nobody", async () => (await leaver.session()).state === "unclaimed");
    expectWiped(leaver.dataDirectory, node);
    const renewed = (await asStranger(leaver)("/api/v2/session")).body as SessionStatus;
    expect(renewed.node).not.toBe(node);

    const meshAddress =
      leaver.log
        .match(/"addresses":\["[^"]+"/g)
        ?.at(-1)
        ?.split('"')[3] ?? "";
    const found = await second.send("POST", "/api/v2/pending-nodes", { address: meshAddress });
    expect(found.body).toMatchObject({ id: renewed.node });
    const code = await setupCodeIn(leaver.dataDirectory);
    const approval = { code, name: "born-again", password };
    const approved = await second.send("POST", `/api/v2/pending-nodes/${renewed.node}/approve`, approval);
    expect(approved.status).toBe(200);
    await allSee([first, second], ["born-again"], "alive");
  });

  it("can be told to with --leave on its machine, and then exits", async () => {
    const [first, leaver] = await startMesh(cleanup, 2);
    const node = await nodeOf(leaver);
    expect(await leaver.kill("SIGTERM")).toBe(0);
    const leaving = cleanup.peer(
      new PeerProcess({
        name: leaver.name,
        dataDirectory: leaver.dataDirectory,
        flags: ["--no-mdns", "--leave", "--join", first.meshAddress],
      }),
    );
    expect(await leaving.ended(), leaving.log).toBe(0);
    expectWiped(leaver.dataDirectory, node);
    await cutEverywhere([first], node);

    const anew = cleanup.peer(
      await PeerProcess.start({
        name: "pi-c",
        dataDirectory: leaver.dataDirectory,
        flags: ["--no-mdns"],
        access: first.access,
      }),
    );
    expect((await anew.session()).state).toBe("unclaimed");
    expect((await approve(first, anew)).status).toBe(200);
    await allSee([first], ["pi-c"], "alive");
  });
});

describe("a peer that was admitted by a revoked one", () => {
  it("learns from another member that the mesh does not accept it", async () => {
    const [first, sponsor] = await enrolMesh(cleanup, 2, { meshName: "orphan" });
    const joinToken = await createJoinToken((path, init) => first.request(path, init), first.access);
    const node = await nodeOf(sponsor);
    await waitFor(
      "the sponsor knows the join token",
      async () =>
        JSON.stringify((await sponsor.request("/api/v2/join-tokens")).body).split("createdAt").length > 2,
    );
    await sponsor.kill("SIGKILL");
    await revoke(first, node);
    // So that the sponsor cannot hear of it.
    first.signal("SIGSTOP");
    const unaware = cleanup.peer(await sponsor.again());
    const dataDirectory = join(cleanup.temporaryDirectory(), "pi-o");
    mkdirSync(dataDirectory, { mode: 0o700 });
    writeFileSync(join(dataDirectory, "join-token"), joinToken, { mode: 0o600 });
    const orphan = cleanup.peer(
      await PeerProcess.start({ name: "pi-o", dataDirectory, access: first.access, flags: ["--no-mdns"] }),
    );
    await joinByToken(unaware, orphan);
    await waitFor("it knows where the first node serves", () => knowsApis(orphan, [first]));
    await unaware.kill("SIGKILL");
    first.signal("SIGCONT");
    const known = await nodeOf(first);
    await waitFor("it says so", async () => (await orphan.mesh()).unknownTo?.includes(known));
    expect(orphan.log).toContain("The mesh does not know this node");
  });
});

it("removes an admin only while more than half of the nodes respond", async () => {
  const [first, second] = await startMesh(cleanup, 2);
  const [bob, eve] = [await addUser(first, "bob", ["admin"]), await addUser(first, "eve", ["admin"])];
  const remove = ({ id }: typeof bob) =>
    first.send("POST", `/api/v2/users/${id}/remove`, { password: first.access.password });
  expect((await remove(bob)).status).toBe(204);
  await second.kill("SIGKILL");
  expect(await remove(eve)).toMatchObject({
    status: 412,
    body: { detail: expect.stringContaining("eve is disabled and no longer an admin") },
  });
});
