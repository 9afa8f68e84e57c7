import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { NodePage, SessionStatus } from "@pi-controller/schema";
import { afterEach, describe, expect, it } from "vitest";
import { createJoinToken, setupCodeIn } from "../../scripts/mesh-setup.ts";
import {
  approve,
  asStranger,
  bearerOf,
  logIn,
  makeApiToken,
  nodeOf,
  revoke,
  statusWith,
} from "../support/acts.ts";
import { atTime } from "../support/fake-time.ts";
import { enrolMesh } from "../support/meshes.ts";
import { allSee, Cleanup, joinByToken, PeerProcess } from "../support/peer-process.ts";
import {
  connectionsOf,
  cutEverywhere,
  epochsOf,
  expectWiped,
  threePeers,
  trustOf,
} from "../support/revocations.ts";
import { copyCard, Rogue, readCard } from "../support/stolen-card.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

describe("a revoked peer", () => {
  it("may be the one that the admin is logged in through: the admin is answered, and then it is gone", async () => {
    const [first, second, third] = await threePeers(cleanup, "revocation-self");
    const node = await nodeOf(first);
    // The token of all other requests was made on it, and goes with it.
    const { cookie } = await logIn(second, first.access);
    const apiToken = await makeApiToken(second, first.access, { cookie });
    const sinceMs = performance.now();
    await revoke(first, node);
    for (const peer of [second, third]) peer.useAccess({ ...first.access, apiToken });
    await cutEverywhere([second, third], node, sinceMs);
    expect(await statusWith(third, bearerOf(first.access.apiToken))).toBe(401);
    await waitFor("it belongs to nobody", async () => (await first.session()).state === "unclaimed", {
      withinMs: 15_000,
    });
    expectWiped(first.dataDirectory, node);
    // The others are a mesh as before, to the same admin.
    await allSee([second, third], ["pi-b", "pi-c"], "alive", 10_000);
    expect(await logIn(third, first.access)).toMatchObject({ cookie: expect.stringContaining("session-") });
  });

  it("is refused by a member that was away, which learns of it before anything else when it is back", async () => {
    const [first, away, victim] = await threePeers(cleanup, "revocation-away");
    const node = await nodeOf(away);
    await Promise.all([away.kill("SIGKILL"), victim.kill("SIGKILL")]);
    const card = await readCard(cleanup, copyCard(cleanup, victim));
    await revoke(first, card.node);
    const news = { address: "127.1.0.8", name: "news" };
    expect((await first.send("POST", "/api/v1/nodes", news)).status).toBe(201);

    const back = cleanup.peer(await away.again(["--join", first.meshAddress]));
    // The thief was waiting for it.
    const rogue = await Rogue.start(cleanup, card, [{ node, address: back.meshAddress }]);
    const names = await waitFor(
      "it has read the news",
      async () => {
        const nodes = await back.nodes();
        return nodes.some(({ name }) => name === "news") && nodes;
      },
      { withinMs: 15_000, everyMs: 5 },
    );
    // Whatever came after the revocation is there after it.
    expect(names.map(({ id }) => id)).not.toContain(card.node);
    expect(await connectionsOf(back)).not.toContain(card.node);
    for (let count = 0; count < 3; count++) expect(await rogue.connect()).toEqual(["unreachable"]);
    expect(rogue.stranger.network.status().connections).toEqual([]);
    expect(epochsOf(trustOf(cleanup, back))).not.toHaveProperty(card.node);
    await allSee([first, back], ["pi-a", "pi-b"], "alive", 10_000);
  });

  it("hears of it also when it was not there at the moment when it was cut", async () => {
    const [first, second, victim] = await threePeers(cleanup, "revocation-missed");
    const node = await nodeOf(victim);
    victim.signal("SIGSTOP");
    await revoke(second, node);
    await cutEverywhere([first, second], node, performance.now());
    victim.signal("SIGCONT");
    await waitFor("it belongs to nobody", async () => (await victim.session()).state === "unclaimed", {
      withinMs: 15_000,
    });
    expectWiped(victim.dataDirectory, node);
  });

  it("that was off, and comes back after a month with its old documents, gets nothing, tells nobody, and forgets its keys when it hears of it", async () => {
    const [first, second, victim] = await threePeers(cleanup, "revocation-month");
    const members = [first, second];
    const node = await nodeOf(victim);
    await victim.kill("SIGKILL");
    const before = cleanup.temporaryDirectory();
    cpSync(victim.dataDirectory, before, { recursive: true });
    await revoke(first, node);
    const body = { address: "127.1.0.8", name: "among-the-living" };
    expect((await first.send("POST", "/api/v1/nodes", body)).status).toBe(201);

    // Not before it has something to tell.
    for (const member of members) member.signal("SIGSTOP");
    const ghost = cleanup.peer(
      await PeerProcess.start({
        name: victim.name,
        dataDirectory: before,
        access: first.access,
        env: atTime("+29d"),
        flags: ["--no-mdns", "--join", first.meshAddress, "--join", second.meshAddress],
      }),
    );
    const grave = { address: "127.1.0.7", name: "from-the-grave" };
    expect((await ghost.send("POST", "/api/v1/nodes", grave)).status).toBe(201);
    for (const member of members) member.signal("SIGCONT");
    const seen = new Set<string>();
    await waitFor(
      "it belongs to nobody",
      async () => {
        const { status, body: page } = await ghost.request("/api/v1/nodes");
        if (status === 200) for (const { name } of (page as NodePage).items) seen.add(name);
        return (await ghost.session()).state === "unclaimed";
      },
      { withinMs: 20_000 },
    );
    expect([...seen]).not.toContain("among-the-living");
    expectWiped(before, node);
    expect(ghost.log).toContain("This node was revoked");
    for (const peer of members) {
      const names = (await peer.nodes()).map(({ name }) => name);
      expect(names).toContain("among-the-living");
      expect(names).not.toContain("from-the-grave");
      expect(await connectionsOf(peer)).not.toContain(node);
    }
  });
});

describe("a peer that leaves", () => {
  it("tells the others, keeps no key, and can be enrolled anew", async () => {
    const [first, second, leaver] = await threePeers(cleanup, "leaving");
    const node = await nodeOf(leaver);
    const wrong = await leaver.send("POST", "/api/v1/mesh/leave", { password: "not-the-password" });
    expect(wrong.status).toBe(401);
    const { password } = first.access;
    const sinceMs = performance.now();
    expect((await leaver.send("POST", "/api/v1/mesh/leave", { password })).status).toBe(204);
    await cutEverywhere([first, second], node, sinceMs);
    await waitFor("it belongs to nobody", async () => (await leaver.session()).state === "unclaimed", {
      withinMs: 15_000,
    });
    expectWiped(leaver.dataDirectory, node);
    const renewed = (await asStranger(leaver)("/api/v1/session")).body as SessionStatus;
    expect(renewed.node).not.toBe(node);

    const meshAddress =
      leaver.log
        .match(/"addresses":\["[^"]+"/g)
        ?.at(-1)
        ?.split('"')[3] ?? "";
    const found = await second.send("POST", "/api/v1/pending-nodes", { address: meshAddress });
    expect(found.body).toMatchObject({ id: renewed.node });
    const code = await setupCodeIn(leaver.dataDirectory);
    const approval = { code, name: "born-again", password };
    const approved = await second.send("POST", `/api/v1/pending-nodes/${renewed.node}/approve`, approval);
    expect(approved.status).toBe(200);
    await allSee([first, second], ["born-again"], "alive", 15_000);
  });

  it("may be told so by anyone with access to the machine, with --leave, and ends then", async () => {
    const [first, second, leaver] = await threePeers(cleanup, "leaving-console");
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
    await cutEverywhere([first, second], node, performance.now());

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
    await allSee([first, second], ["pi-c"], "alive", 15_000);
  });
});

describe("a peer that was admitted by a revoked one", () => {
  it("finds out from another member that the mesh does not know it", async () => {
    const [first, sponsor] = await enrolMesh(cleanup, 2, { meshName: "orphan" });
    if (first === undefined || sponsor === undefined) throw new Error("Two were started");
    const joinToken = await createJoinToken((path, init) => first.request(path, init), first.access);
    const node = await nodeOf(sponsor);
    await waitFor(
      "the sponsor knows the join token",
      async () =>
        JSON.stringify((await sponsor.request("/api/v1/join-tokens")).body).split("createdAt").length > 2,
      { withinMs: 10_000 },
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
    await waitFor(
      "it knows where the other member was",
      async () => (await orphan.nodes()).find(({ name }) => name === first.name)?.apiUrls.length,
      { withinMs: 60_000 },
    );
    await unaware.kill("SIGKILL");
    first.signal("SIGCONT");
    const known = await nodeOf(first);
    await waitFor("it says so", async () => (await orphan.mesh()).unknownTo?.includes(known), {
      withinMs: 60_000,
    });
    expect(orphan.log).toContain("The mesh does not know this node");
  }, 240_000);
});
