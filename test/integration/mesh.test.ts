// One mesh of three real peers. The tests share it and run in order; the last ones take peers away.
// Features: nodes, pins
import { randomBytes } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { type EventPage, type EventStreamMessage, eventStreamMessageSchema } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { bearer } from "../../scripts/mesh-setup.ts";
import { nodeOf } from "../support/acts.ts";
import { DEFAULT_DETECTOR } from "../support/failure-detector.ts";
import { type Peers, startMesh } from "../support/meshes.ts";
import { allConnected, allSee, Cleanup, type PeerProcess, withCleanup } from "../support/peer-process.ts";
import { clientOf, drive, levelOf, reserveInput, reserveOutput, simulate } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";

const NAMES = ["pi-a", "pi-b", "pi-c"];

const cleanup = new Cleanup();
let peers: Peers<3>;

beforeAll(async () => {
  peers = await startMesh(cleanup, 3);
});
afterAll(() => cleanup.run());

const membersAt = async (peer: PeerProcess) => (await peer.nodes()).filter(({ kind }) => kind === "peer");

/** It listens on new ports, so it has to be told where a running peer is. */
async function restart(peer: PeerProcess, running: PeerProcess): Promise<PeerProcess> {
  return cleanup.peer(await peer.again(["--join", running.meshAddress]));
}

async function allAreBack(): Promise<void> {
  await allSee(peers, NAMES, "alive");
  await allConnected(peers);
}

function hasCurrentMetrics(peer: PeerProcess): Promise<true> {
  return waitFor(`${peer.name} has metrics of all`, async () =>
    (await membersAt(peer)).every((node) => node.metrics.status === "current" && node.board !== null),
  );
}

/** An open event stream, with everything received on it. */
function openStream(peer: PeerProcess, query = ""): { messages: EventStreamMessage[]; close: () => void } {
  const socket = new WebSocket(`${peer.url.replace("http", "ws")}/api/v2/events${query}`, {
    headers: bearer(peer.access),
  });
  const messages: EventStreamMessage[] = [];
  socket.on("message", (data) => {
    const text = Buffer.isBuffer(data) ? data.toString() : "";
    messages.push(eventStreamMessageSchema.parse(JSON.parse(text)));
  });
  socket.on("error", () => {
    // The test notices any missing events.
  });
  cleanup.add(() => socket.terminate());
  return { messages, close: () => socket.terminate() };
}

const eventsOf = (messages: readonly EventStreamMessage[]) =>
  messages.filter((message) => message.kind === "event");

/** Sends bytes to a port and waits until the other side has closed, or for a moment. */
function sendBytes(port: number, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: "127.0.0.1" }, () => socket.end(bytes));
    socket.setTimeout(2_000, () => socket.destroy());
    socket.on("error", () => {
      // Closing the connection is a valid response to garbage.
    });
    socket.on("close", () => resolve());
    socket.resume();
  });
}

it("shows every node with its board and current metrics on every peer", async () => {
  for (const peer of peers) {
    await hasCurrentMetrics(peer);
    const nodes = await peer.nodes();
    expect(nodes.map((node) => node.name)).toEqual(NAMES);
    expect(nodes.filter((node) => node.self).map((node) => node.name)).toEqual([peer.name]);
  }
});

it("lets one peer drive a pin of a second, while a third reads the input that is wired to it", async () => {
  const [writer, owner, reader] = [clientOf(peers[0]), await nodeOf(peers[1]), clientOf(peers[2])];
  simulate(peers[1], ["wire GPIO17 GPIO27"]);
  const output = await reserveOutput(writer, owner, "GPIO17", { ttlMs: null });
  const input = await reserveInput(reader, owner, "GPIO27");
  for (const level of ["high", "low"] as const) {
    await drive(writer, output, level);
    await expect.poll(() => levelOf(reader, input)).toBe(level);
  }
  for (const { id } of [output, input]) await writer.gpio.release(id, { force: true });
});

describe("random bytes on every listener", () => {
  it("do not crash a peer or cut it off from its users and its mesh", async () => {
    const [target] = peers;
    const meshPort = Number(/\/tcp\/(\d+)/.exec((await target.mesh()).addresses[0] ?? "")?.[1]);
    const apiPort = Number(new URL(target.url).port);
    const openings = [
      "",
      "GET / HTTP/1.1\r\n",
      "\u0013/multistream/1.0.0\n",
      "POST /api/v2/nodes HTTP/1.1\r\nContent-Length: 99999999\r\n\r\n",
    ];
    for (let round = 0; round < 40; round++) {
      const opening = Buffer.from(openings[round % openings.length] ?? "");
      const bytes = Buffer.concat([opening, randomBytes(1 + ((round * 7_919) % 100_000))]);
      await Promise.all([sendBytes(meshPort, bytes), sendBytes(apiPort, bytes)]);
    }
    expect(target.running).toBe(true);
    await allSee(peers, NAMES, "alive");
    expect(target.log).not.toContain("Unexpected error");
  });
});

describe("a simulated board", () => {
  it("reports a simulated under-voltage to all peers, and recovers when it ends", async () => {
    const [first, second] = peers;
    const faults = join(first.dataDirectory, "board-faults");
    const stream = openStream(second, "?type=hardware.*");
    await waitFor("hello", () => stream.messages.length > 0);
    writeFileSync(faults, "brown-out\n");
    await waitFor("the event is told", () =>
      eventsOf(stream.messages).some(({ event }) => event.type === "hardware.voltage.low"),
    );
    rmSync(faults);
    await waitFor("the voltage is good again", () =>
      eventsOf(stream.messages).some(({ event }) => event.type === "hardware.voltage.normal"),
    );
  });
});

describe("the event stream", () => {
  it("delivers another peer's events, filtered, and resumes without a gap", async () => {
    const [first, second] = peers;
    const stream = openStream(second, "?type=cluster.node.added");
    await waitFor("hello", () => stream.messages.some(({ kind }) => kind === "hello"));
    const register = (name: string, address: string) =>
      first.send("POST", "/api/v2/nodes", { address, name });
    await register("one", "127.1.0.1");
    const [one] = await waitFor("the event is told", () => {
      const events = eventsOf(stream.messages).filter(({ event }) => event.data.name === "one");
      return events.length > 0 && events;
    });
    stream.close();
    // What happens while nobody listens is not lost.
    await register("two", "127.1.0.2");
    await register("three", "127.1.0.3");
    await waitFor("the events are in the log", async () => {
      const { items } = (await second.request("/api/v2/events?type=cluster.node.added&limit=3")).body as {
        items: { data: { name: string } }[];
      };
      return items[0]?.data.name === "three";
    });
    const resumed = openStream(second, `?type=cluster.node.added&after=${one?.sequence}`);
    await waitFor("the missed events come", () => eventsOf(resumed.messages).length >= 2);
    expect(eventsOf(resumed.messages).map(({ event }) => event.data.name)).toEqual(["two", "three"]);
    expect(resumed.messages[0]).toMatchObject({ kind: "hello", gap: false });
  });
});

describe("shared state", () => {
  it("written on one peer is read on all, with a revision that guards against lost updates", async () => {
    const [first, second] = peers;
    const id = (await first.nodes()).find((node) => node.name === "pi-b")?.id ?? "";
    const read = await first.request(`/api/v2/nodes/${id}`);
    const written = await first.request(`/api/v2/nodes/${id}`, {
      method: "PATCH",
      headers: { "content-type": "application/json", "if-match": read.headers.etag ?? "" },
      body: JSON.stringify({ name: "kitchen", labels: { room: "kitchen" } }),
    });
    expect(written.status).toBe(200);
    await waitFor("the other peer has it", async () =>
      (await second.nodes()).some((node) => node.name === "kitchen" && node.labels.room === "kitchen"),
    );
    const stale = await first.request(`/api/v2/nodes/${id}`, {
      method: "PATCH",
      headers: { "content-type": "application/json", "if-match": read.headers.etag ?? "" },
      body: JSON.stringify({ name: "attic" }),
    });
    expect(stale).toMatchObject({ status: 412, body: { code: "FAILED_PRECONDITION" } });
    // Each side logs which node was changed.
    await waitFor("the event is told", async () => {
      const { items } = (await second.request("/api/v2/events?type=cluster.node.updated")).body as {
        items: { node: string }[];
      };
      return items.some(({ node }) => node === id);
    });
    expect((await first.send("PATCH", `/api/v2/nodes/${id}`, { name: "pi-b" })).status).toBe(200);
    await allSee(peers, NAMES, "alive");
  });

  it("loses no acknowledged write when all peers are killed at once during writes", async () => {
    const [writer, second, third] = peers;
    const acknowledged: string[] = [];
    const killed = waitFor("some are written", () => acknowledged.length >= 10).then(() =>
      Promise.all(peers.map((peer) => peer.kill("SIGKILL"))),
    );
    for (let index = 0; writer.running && index < 250; index++) {
      const body = { address: `127.2.0.${index + 1}`, name: `machine-${index}` };
      const answer = await writer.send("POST", "/api/v2/nodes", body).catch(() => undefined);
      if (answer?.status === 201) acknowledged.push(body.name);
    }
    await killed;

    const first = cleanup.peer(await writer.again());
    const namesAt = async (peer: PeerProcess) => (await peer.nodes()).map(({ name }) => name);
    expect(await namesAt(first)).toEqual(expect.arrayContaining(acknowledged));
    peers = [first, ...(await Promise.all([restart(second, first), restart(third, first)]))];
    await allAreBack();
    for (const peer of peers)
      await expect.poll(() => namesAt(peer)).toEqual(expect.arrayContaining(acknowledged));
  });
});

describe("a peer that stops responding", () => {
  it("is declared dead while it is paused, and alive when it resumes", () =>
    withCleanup(async (own) => {
      const pair = await startMesh(own, 2, { env: DEFAULT_DETECTOR });
      const [observer, victim] = pair;
      victim.signal("SIGSTOP");
      await allSee([observer], [victim.name], "dead");
      victim.signal("SIGCONT");
      await allSee(pair, ["pi-a", "pi-b"], "alive");
      await allConnected(pair);
    }));

  it("is shown as left, and never suspected, when it shuts down gracefully", async () => {
    const [observer, other, leaver] = peers;
    const id = await nodeOf(leaver);
    const eventCount = async (type: string): Promise<number> => {
      const { items } = (await observer.request(`/api/v2/events?type=${type}`)).body as EventPage;
      return items.filter(({ node }) => node === id).length;
    };
    const suspicions = await eventCount("cluster.node.suspected");
    const departures = await eventCount("cluster.node.left");

    expect(await leaver.kill("SIGTERM")).toBe(0);
    await allSee([observer, other], [leaver.name], "left");
    expect(await eventCount("cluster.node.left")).toBe(departures + 1);
    expect(await eventCount("cluster.node.suspected")).toBe(suspicions);
    peers[2] = await restart(leaver, observer);
    await allAreBack();
  });

  it("cannot be removed without being revoked, and keeps its identity after a kill", async () => {
    const [observer, other, victim] = peers;
    const view = async () => (await observer.nodes()).find((node) => node.name === victim.name);
    const before = await view();
    const remove = () => observer.request(`/api/v2/nodes/${before?.id}`, { method: "DELETE" });
    const refusal = { status: 412, body: { code: "FAILED_PRECONDITION" } };
    expect(await remove()).toMatchObject(refusal);
    await victim.kill("SIGKILL");
    await allSee([observer, other], [victim.name], "dead");
    // Not detected by timeout, which takes seconds longer.
    await expect.poll(() => observer.log + other.log).toContain("its machine refuses connections");
    expect(await remove()).toMatchObject(refusal);

    peers[2] = await restart(victim, observer);
    await allAreBack();
    const after = await view();
    expect(after?.id).toBe(before?.id);
    expect(after?.membership.bootEpoch).toBeGreaterThan(before?.membership.bootEpoch ?? 0);
    expect(await membersAt(observer)).toHaveLength(NAMES.length);
  });

  it("is still shown by the last survivor, with its last metrics and their age", async () => {
    const [survivor, ...others] = peers;
    await hasCurrentMetrics(survivor);
    await Promise.all(others.map((peer) => peer.kill("SIGKILL")));
    await allSee([survivor], NAMES.slice(1), "dead");
    for (const node of await membersAt(survivor)) {
      if (node.self) {
        expect(node.metrics.status).toBe("current");
        continue;
      }
      expect(node.metrics).toMatchObject({ status: "unknown", value: null, membership: "dead" });
      expect(node.metrics.lastValue).not.toBeNull();
      expect(node.metrics.ageMs).toBeGreaterThan(0);
      expect(node.board).not.toBeNull();
    }
  });
});
