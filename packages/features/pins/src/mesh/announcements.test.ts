import { hash } from "node:crypto";
import { askPeer, decodeJson, encodeJson, neighbours } from "@pi-controller/mesh";
import { simulatedSigner } from "@pi-controller/mesh/simulated";
import { afterEach, expect, it, vi } from "vitest";
import { witnessOf } from "../settings/witness.ts";
import { refusalOf } from "../testing/exchange.fixture.ts";
import { GpioMesh, nodeIdOf, startGpioMesh } from "../testing/gpio-mesh.ts";
import { contextOf } from "../testing/test-users.ts";
import { announceMethod, confirmMethod } from "./announcements.ts";

let mesh: GpioMesh;
afterEach(() => mesh.dispose());

/** Starts nodes that all count as alive, and connects each only to the next. */
async function startChain(length: number): Promise<void> {
  mesh = new GpioMesh({ hasRelays: true });
  for (let index = 0; index < length; index++) await mesh.begin(index);
  for (let index = 1; index < length; index++) await connect(index - 1, index);
  await mesh.run(3_000);
}

const connect = (one: number, other: number) => mesh.finish(mesh.peer(one).connect(nodeIdOf(other)));
const networkOf = (index: number) => mesh.peer(index).parts.network;
const stopAll = () => mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "smoke" }, contextOf()));
const listAt = (index: number) => mesh.peer(index).gpio.stops(contextOf());

/** Keeps the mesh document from carrying a stop. */
function stallDisks(): void {
  for (let index = 0; index < mesh.peers.size; index++) mesh.stallDisk(index, 60_000);
}

/** Passes a node's requests of one method through `change`, which may also delay or refuse them. */
function intercept(index: number, name: string, change: (payload: Uint8Array) => Promise<Uint8Array>) {
  const network = networkOf(index);
  const request = network.request.bind(network);
  return vi
    .spyOn(network, "request")
    .mockImplementation(async (node, method, payload, options) =>
      request(node, method, method === name ? await change(payload) : payload, options),
    );
}

const lose = () => Promise.reject(new Error("lost"));

it("a mesh-wide stop is confirmed through a chain of nodes, and the asking node dials nobody", async () => {
  await startChain(8);
  stallDisks();
  expect((await stopAll()).unconfirmed).toEqual([]);
  expect(listAt(7).mesh).toMatchObject([{ reason: "smoke" }]);
  expect(networkOf(0).status().connections).toMatchObject([{ peer: nodeIdOf(1) }]);
});

it("all nodes of a mesh that is too large to be fully connected confirm a stop in its answer", async () => {
  mesh = new GpioMesh({ hasRelays: true });
  const ids = Array.from({ length: 40 }, (_, index) => nodeIdOf(index));
  for (const index of ids.keys()) await mesh.begin(index);
  for (const [index, id] of ids.entries())
    for (const other of neighbours(id, ids)) if (other > id) await connect(index, ids.indexOf(other));
  stallDisks();
  expect((await stopAll()).unconfirmed).toEqual([]);
  await mesh.run(1_000);
  expect(listAt(39).unconfirmed).toEqual([]);
});

it("a mesh-wide stop gets round a link that has just been cut, and is confirmed in the answer", async () => {
  await startChain(3);
  await connect(0, 2);
  stallDisks();
  mesh.hub.cutOneWay(nodeIdOf(0), nodeIdOf(2));
  mesh.hub.cutOneWay(nodeIdOf(2), nodeIdOf(0));
  expect((await stopAll()).unconfirmed).toEqual([]);
});

it("a hung node is the only one that is unconfirmed, although it is a neighbour of others", async () => {
  await startChain(6);
  await connect(0, 5);
  mesh.hub.pause(nodeIdOf(1));
  expect((await stopAll()).unconfirmed).toEqual([nodeIdOf(1)]);
  mesh.hub.resume(nodeIdOf(1));
});

it("the answer to a stop waits for as long as confirmations keep arriving", async () => {
  await startChain(6);
  stallDisks();
  for (let index = 0; index < 5; index++)
    mesh.hub.links.except({ from: nodeIdOf(index), to: nodeIdOf(index + 1) }, { latencyMs: 700 });
  expect((await stopAll()).unconfirmed).toEqual([]);
});

it("a stop is repeated for a node whose confirmation was lost, which then leaves the list of the unconfirmed", async () => {
  await startChain(3);
  stallDisks();
  const losing = intercept(2, confirmMethod.name, lose);
  expect((await stopAll()).unconfirmed).toEqual([nodeIdOf(2)]);
  await mesh.run(5_000);
  expect(listAt(0).unconfirmed).toEqual([nodeIdOf(2)]);
  losing.mockRestore();
  await mesh.run(20_000);
  expect(listAt(0).unconfirmed).toEqual([]);
});

it("a node that confirms a stop and then dies stays confirmed on every node", async () => {
  await startChain(3);
  stallDisks();
  await stopAll();
  mesh.kill(2);
  await mesh.run(100);
  expect([listAt(0).unconfirmed, listAt(1).unconfirmed]).toEqual([[], []]);
});

it("every node lists a node as unconfirmed until that has come back and confirmed the stop", async () => {
  await startChain(3);
  mesh.kill(2);
  await stopAll();
  await mesh.run(60_000);
  expect([listAt(0).unconfirmed, listAt(1).unconfirmed]).toEqual([[nodeIdOf(2)], [nodeIdOf(2)]]);
  await mesh.begin(2);
  await mesh.connectAll();
  await mesh.run(20_000);
  expect([listAt(0).unconfirmed, listAt(1).unconfirmed]).toEqual([[], []]);
});

it("a node that comes back is told of a stop that no disk has stored", async () => {
  mesh = await startGpioMesh({ nodes: 2 });
  mesh.diskOf(0).isBroken = true;
  mesh.kill(1);
  await stopAll();
  await mesh.run(300_000);
  await mesh.begin(1);
  await mesh.connectAll();
  expect(listAt(1).mesh).toMatchObject([{ reason: "smoke" }]);
});

it("a node that restarts during a stop learns again which running nodes have confirmed it", async () => {
  await startChain(3);
  await stopAll();
  await mesh.run(10_000);
  await mesh.end(2);
  await mesh.begin(2);
  await mesh.connectAll();
  await mesh.run(10_000);
  expect(listAt(2)).toMatchObject({ mesh: [{ reason: "smoke" }], unconfirmed: [] });
});

it("a node that restarts alone during a stop does not call itself unconfirmed", async () => {
  await startChain(1);
  await stopAll();
  await mesh.end(0);
  await mesh.begin(0);
  await mesh.run(100);
  expect(listAt(0)).toMatchObject({ mesh: [{ reason: "smoke" }], unconfirmed: [] });
});

it("a node stays unconfirmed in every list while one of its outputs is not safe", async () => {
  await startChain(2);
  const obey = vi
    .spyOn(mesh.peer(1).parts.pins, "obeyStop")
    .mockResolvedValue({ unsafe: ["GPIO4"], isSaved: true });
  expect(await stopAll()).toMatchObject({ unsafe: [nodeIdOf(1)], unconfirmed: [] });
  await mesh.run(10_000);
  expect([listAt(0).unconfirmed, listAt(1).unconfirmed]).toEqual([[nodeIdOf(1)], [nodeIdOf(1)]]);
  await mesh.run(600_000);
  obey.mockRestore();
  await mesh.run(70_000);
  expect([listAt(0).unconfirmed, listAt(1).unconfirmed]).toEqual([[], []]);
});

it.each([
  ["that all nodes have confirmed is not repeated", false, 0],
  ["that a running node never confirms is repeated about once a minute", true, 40],
])("a stop %s", async (_, isLost, most) => {
  await startChain(3);
  if (isLost) intercept(2, confirmMethod.name, lose);
  await stopAll();
  await mesh.run(120_000);
  const announced = vi.fn(async (payload: Uint8Array) => payload);
  intercept(1, announceMethod.name, announced);
  await mesh.run(600_000);
  expect(announced.mock.calls.length).toBeLessThanOrEqual(most);
});

it("a node that has confirmed a stop, but lost it in a restart, is stopped again", async () => {
  mesh = await startGpioMesh({ nodes: 2 });
  mesh.diskOf(0).isBroken = true;
  vi.spyOn(mesh.peer(1).parts.pins, "obeyStop").mockResolvedValue({ unsafe: [], isSaved: false });
  expect((await stopAll()).unconfirmed).toEqual([]);
  await mesh.run(60_000);
  mesh.kill(1);
  await mesh.begin(1);
  expect(listAt(1).mesh).toEqual([]);
  await mesh.connectAll();
  expect(listAt(1).mesh).toMatchObject([{ reason: "smoke" }]);
});

it("a stop that reuses a key outlasts the late clearing of the earlier one", async () => {
  await startChain(2);
  const context = contextOf("ada", { idempotencyKey: "every-time" });
  const stop = () => mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "" }, context));
  await stop();
  await mesh.run(5_000);
  mesh.diskOf(1).isFull = true;
  const cleared = await mesh.finish(mesh.peer(0).settings.clearStops(context));
  await stop();
  await mesh.finish(mesh.peer(1).settings.takeCleared(cleared));
  expect(listAt(1).mesh).toHaveLength(1);
});

it("a stop that reuses the key of a cleared one is confirmed, although the clock has not advanced", async () => {
  await startChain(2);
  const context = contextOf("ada", { idempotencyKey: "every-time" });
  const stop = () => mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "" }, context));
  const { clock } = mesh.peer(0).parts;
  vi.spyOn(clock, "now").mockReturnValue(clock.now());
  await stop();
  await mesh.finish(mesh.peer(0).gpio.clear(null, contextOf()));
  stallDisks();
  expect((await stop()).unconfirmed).toEqual([]);
});

it("a stop that has been cleared is no longer repeated", async () => {
  await startChain(3);
  intercept(2, confirmMethod.name, lose);
  await stopAll();
  await mesh.finish(mesh.peer(0).gpio.clear(null, contextOf()));
  const announced = vi.fn(async (payload: Uint8Array) => payload);
  intercept(0, announceMethod.name, announced);
  await mesh.run(30_000);
  expect(announced).not.toHaveBeenCalled();
});

it("a node ignores a stop that arrives after its clearing", async () => {
  await startChain(2);
  const arrival = Promise.withResolvers<void>();
  intercept(0, announceMethod.name, (payload) => arrival.promise.then(() => payload));
  await stopAll();
  await mesh.finish(mesh.peer(1).gpio.clear(null, contextOf()));
  arrival.resolve();
  await mesh.run(100);
  expect(listAt(1).mesh).toEqual([]);
});

it("a clearing frees a node at once that has heard of the stop, but not stored it", async () => {
  await startChain(3);
  mesh.diskOf(2).isFull = true;
  await stopAll();
  await mesh.finish(mesh.peer(0).gpio.clear(null, contextOf()));
  expect(listAt(2).mesh).toEqual([]);
});

it("only the asking node publishes a mesh-wide stop and emits its event", async () => {
  await startChain(4);
  const writes = [1, 2, 3].map((index) => vi.spyOn(mesh.peer(index).documents.mesh, "transact"));
  await stopAll();
  await mesh.run(10_000);
  expect(writes.map(({ mock }) => mock.calls.length)).toEqual([0, 0, 0]);
  const events = [...mesh.peers.values()].map((peer) =>
    peer.events.filter(({ type }) => type === "gpio.stop.set"),
  );
  expect(events).toMatchObject([[{ data: { scope: "mesh", by: "ada", reason: "smoke" } }], [], [], []]);
});

it("a node in between cannot confirm a stop in another node's name", async () => {
  await startChain(3);
  mesh.kill(2);
  intercept(1, confirmMethod.name, async (payload) => {
    const { confirmations, id } = confirmMethod.input.parse(decodeJson(payload));
    const forged = confirmations.map(({ text, witness }) => ({
      text,
      witness: { ...witness, node: nodeIdOf(2) },
    }));
    return encodeJson({ id, confirmations: [...confirmations, ...forged] });
  });
  expect((await stopAll()).unconfirmed).toEqual([nodeIdOf(2)]);
});

it.each([
  ["obeys a stop that a member", nodeIdOf(0), 1],
  ["ignores a stop that a stranger", nodeIdOf(9), 0],
])("a node %s has signed", async (_, signer, count) => {
  await startChain(2);
  const stop = { id: "a-stop", cause: "user", by: "ada", reason: "", since: "2026-01-01T00:00:00.000Z" };
  const text = JSON.stringify({ stop });
  const witness = witnessOf(simulatedSigner(signer), signer, hash("sha256", `announcement\n${text}`));
  const asking = askPeer(networkOf(0), nodeIdOf(1), announceMethod, { text, witness }, { timeoutMs: 1_000 });
  await mesh.finish(refusalOf(asking));
  expect(listAt(1).mesh).toHaveLength(count);
});
