// When requests take a relay, and what that costs. The relay contract covers the requests themselves.
import { silentLogger } from "@pi-controller/runtime";
import { MINUTE_MS } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { ask, bytes, NOTHING, settle, text } from "../testing/network-contract-tools.ts";
import { RelayMesh, type RelayPeer } from "../testing/relay-contract.ts";
import { simulatedContractMesh } from "../testing/simulated/contract-mesh.fixture.ts";
import { ROUTE_IDLE_MS } from "./route.ts";
import { STABLE_MS } from "./router.ts";

/** Starts a full mesh. Requests go from its first member to its second. */
async function startMesh(size = 3) {
  const mesh = simulatedContractMesh();
  const members = new RelayMesh(mesh);
  const peers: RelayPeer[] = [];
  for (let index = 0; index < size; index++) {
    const peer = await members.add(`pi-${index}`);
    for (const other of peers) await members.connect(other, peer);
    peers.push(peer);
  }
  const [origin, target, ...others] = peers as [RelayPeer, RelayPeer, ...RelayPeer[]];
  const cut = (from: RelayPeer, to: RelayPeer) => mesh.hub.cutOneWay(from.network.self, to.network.self);
  /** Sends one request, and tells which way it took. */
  async function way(): Promise<"direct" | "relayed" | "failed"> {
    const before = origin.sent.length;
    const asking = ask(origin, target, "test.echo", NOTHING, { timeoutMs: 2_000 });
    const hasFailed = await settle(mesh, asking).then(() => false, Boolean);
    if (hasFailed) return "failed";
    return origin.sent.includes("test.echo", before) ? "direct" : "relayed";
  }
  /** Sends a request every second. */
  async function waysFor(durationMs: number): Promise<Set<string>> {
    const ways = new Set<string>();
    for (const endMs = mesh.clock.monotonic() + durationMs; mesh.clock.monotonic() < endMs;) {
      ways.add(await way());
      await mesh.passTime(1_000);
    }
    return ways;
  }
  return { mesh, members, origin, target, others, cut, way, waysFor };
}

it("sends nothing but the request while the direct link works", async () => {
  const { origin, way } = await startMesh();
  await way();
  expect(origin.sent).toEqual(["test.echo"]);
});

it.each(["outward", "return"])(
  "relays every request while only the %s direction is cut",
  async (direction) => {
    const { origin, target, cut, waysFor } = await startMesh();
    if (direction === "outward") cut(origin, target);
    else cut(target, origin);
    // Long enough for the connection to close, and for an idle route to be closed.
    expect(await waysFor(ROUTE_IDLE_MS + MINUTE_MS)).toEqual(new Set(["relayed"]));
  },
);

/** Cuts the direct link for 20 s. @returns the ways of the requests meanwhile */
async function cutOnce({ members, origin, target, cut, waysFor }: Awaited<ReturnType<typeof startMesh>>) {
  const heal = cut(origin, target);
  const ways = await waysFor(20_000);
  heal();
  await members.connect(origin, target);
  return ways;
}

it("returns to the direct link at once after a single cut", async () => {
  const started = await startMesh();
  await cutOnce(started);
  expect(await started.way()).toBe("direct");
});

it("stays on the relay while the direct link flaps, until it has worked for a while", async () => {
  const started = await startMesh();
  const { mesh, way, waysFor } = started;
  await cutOnce(started);
  await way();
  for (let flap = 0; flap < 5; flap++) {
    expect(await cutOnce(started)).toEqual(new Set(["relayed"]));
    expect(await waysFor(15_000)).toEqual(new Set(["relayed"]));
  }
  await mesh.passTime(STABLE_MS);
  expect(await way()).toBe("direct");
});

it("counts both connections of a route as used at both of their ends, and no other", async () => {
  const { origin, target, others, cut, way } = await startMesh();
  const relay = others[0] as RelayPeer;
  const isUsed = (at: RelayPeer, to: RelayPeer) => at.network.carriesCircuit(to.network.self);
  cut(origin, target);
  await way();
  for (const end of [origin, target]) expect([isUsed(end, relay), isUsed(relay, end)]).toEqual([true, true]);
  expect(isUsed(origin, target)).toBe(false);
});

it("closes a circuit that no request has used for a while", async () => {
  const { mesh, origin, target, others, cut, way } = await startMesh();
  cut(origin, target);
  await way();
  await mesh.passTime(ROUTE_IDLE_MS);
  expect(origin.network.carriesCircuit((others[0] as RelayPeer).network.self)).toBe(false);
});

it("lets a request end on its circuit when the direct link heals", async () => {
  const { mesh, members, origin, target, cut, waysFor } = await startMesh();
  const response = Promise.withResolvers<Uint8Array>();
  target.network.handle("test.slow", () => response.promise);
  const heal = cut(origin, target);
  await waysFor(25_000);
  const asking = ask(origin, target, "test.slow");
  await mesh.passTime(100);
  heal();
  await members.connect(origin, target);
  response.resolve(bytes("done"));
  expect(text(await settle(mesh, asking))).toBe("done");
});

it("finds the only member among twenty that reaches the target", async () => {
  const { origin, target, others, cut, way } = await startMesh(22);
  for (const peer of [origin, ...others.toSpliced(7, 1)]) cut(peer, target);
  expect(await way()).toBe("relayed");
});

it("passes over a member whose version has no relay", async () => {
  const { mesh, members, origin, target, others, cut, way } = await startMesh();
  const older = await mesh.createPeer();
  await older.network.start(new AbortController().signal);
  for (const end of [origin, target]) await members.connect(end, older);
  cut(origin, target);
  // The other relay is then found only by asking it to dial, which comes last.
  await settle(mesh, (others[0] as RelayPeer).network.disconnect(target.network.self));
  expect(await way()).toBe("relayed");
});

it("waits for a suspect to refute, and then relays to it", async () => {
  const { mesh, members, origin, target, cut, way } = await startMesh();
  cut(origin, target);
  members.setState(target, "suspect");
  mesh.clock.setTimer(() => members.setState(target, "alive"), 300);
  expect(await way()).toBe("relayed");
});

it.each([0, 3_000])(
  "relays a request on a silent link as soon as its target is alive, after %i ms of suspicion",
  async (suspectMs) => {
    const { mesh, members, origin, target, cut } = await startMesh();
    cut(origin, target);
    if (suspectMs > 0) members.setState(target, "suspect");
    mesh.clock.setTimer(() => members.setState(target, "alive"), suspectMs);
    const startedMs = mesh.clock.monotonic();
    await settle(mesh, ask(origin, target, "test.echo", NOTHING, { timeoutMs: MINUTE_MS }));
    expect(mesh.clock.monotonic() - startedMs).toBeLessThan(suspectMs + 500);
  },
);

it("asks for a relay less and less often while none reaches the target", async () => {
  const { origin, target, others, cut, waysFor } = await startMesh();
  for (const peer of [origin, ...others]) cut(peer, target);
  await waysFor(2 * MINUTE_MS);
  origin.sent.length = 0;
  await waysFor(5 * MINUTE_MS);
  // A search asks the one other member twice, and runs about every 30 s.
  expect(origin.sent.length).toBeGreaterThan(0);
  expect(origin.sent.length).toBeLessThanOrEqual(2 * 13);
});

it("finds a relay that appears after many failed searches", async () => {
  const { members, origin, target, others, cut, way, waysFor } = await startMesh();
  const relay = others[0] as RelayPeer;
  cut(origin, target);
  const heal = cut(relay, target);
  await waysFor(10 * MINUTE_MS);
  heal();
  await members.connect(relay, target);
  await waysFor(40_000);
  expect(await way()).toBe("relayed");
});

it("asks for no relay while a member only takes long to shake hands", async () => {
  const { mesh, origin, target } = await startMesh();
  await settle(mesh, origin.network.disconnect(target.network.self));
  await mesh.passTime(100);
  mesh.hub.links.except({ to: target.network.self, bothWays: true }, { latencyMs: 800 });
  const startedMs = mesh.clock.monotonic();
  await settle(mesh, ask(origin, target, "test.echo"));
  expect(mesh.clock.monotonic() - startedMs).toBeGreaterThan(2_000);
  expect(origin.sent).toEqual(["test.echo"]);
});

it("sends a request that waits for a relay once the link is back, so that no later one overtakes it", async () => {
  const { mesh, members, origin, target, cut } = await startMesh();
  const commands: string[] = [];
  target.network.handle("test.switch", async ({ payload }) => {
    commands.push(text(payload));
    return NOTHING;
  });
  const heal = cut(origin, target);
  members.setState(target, "suspect");
  const on = ask(origin, target, "test.switch", bytes("on"));
  await mesh.passTime(100);
  heal();
  await mesh.passTime(100);
  await settle(mesh, Promise.all([on, ask(origin, target, "test.switch", bytes("off"))]));
  expect(commands).toEqual(["on", "off"]);
});

it("reaches a member through a relay with the first request after its restart", async () => {
  const { mesh, members, origin, target, others, cut, way } = await startMesh();
  cut(origin, target);
  await way();
  await settle(mesh, target.network.stop());
  mesh.createPeer = async (trust) => {
    const ports = { ...trust, addressBook: target.addressBook, logger: silentLogger };
    return { ...target, ...mesh.hub.createPeer(target.network.self, ports) };
  };
  await members.connect(await members.add("restarted"), others[0] as RelayPeer);
  expect(await way()).toBe("relayed");
});

it("opens no route if the link is back before a relay has answered", async () => {
  const { mesh, origin, target, cut, way } = await startMesh();
  mesh.clock.setTimer(cut(origin, target), 1);
  await way();
  await mesh.passTime(1_000);
  expect(origin.sent).toEqual(["relay.reach", "test.echo"]);
});
