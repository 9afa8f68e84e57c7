import { DEVICE_HOLDER, type GpioView, reservationRequestSchema } from "@pi-controller/hardware/schemas";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { refusalOf } from "../testing/exchange.fixture.ts";
import { type GpioMesh, nodeIdOf, startGpioMesh } from "../testing/gpio-mesh.ts";
import { contextOf } from "../testing/test-users.ts";

let mesh: GpioMesh;
let pumps: GpioView[];
const high = { level: "high" } as const;

/** Three nodes, each with an output that is high, all reserved and written through the first one. */
beforeEach(async () => {
  mesh = await startGpioMesh({ nodes: 3 });
  const { gpio } = mesh.peer(0);
  pumps = [];
  for (const index of [0, 1, 2]) {
    const request = { node: nodeIdOf(index), resource: "GPIO18", mode: { kind: "output" } };
    const asked = reservationRequestSchema.parse({ ...request, ttlMs: null, onExpire: "low" });
    pumps.push(await mesh.finish(gpio.reserve(asked, contextOf())));
    await write(index);
  }
  expect(levels()).toEqual(["high", "high", "high"]);
});
afterEach(() => mesh.dispose());

const levels = () => [...mesh.peers.values()].map(({ simulation }) => simulation.pins.level(18));

async function write(index: number) {
  const pump = pumps[index];
  if (pump === undefined || pump.token === null) throw new Error("expected a grant");
  const { id, token } = pump;
  return mesh.finish(refusalOf(mesh.peer(0).gpio.write(id, { token, value: high }, contextOf())));
}

const stopAll = (index = 0) =>
  mesh.finish(mesh.peer(index).gpio.stop(null, { reason: "smoke" }, contextOf()));
const clearAll = (index = 0) => mesh.finish(mesh.peer(index).gpio.clear(null, contextOf()));

describe("the response to an emergency stop", () => {
  const reserve = (index: number, terms: object, context = contextOf()) => {
    const request = { node: nodeIdOf(index), mode: { kind: "i2c" }, ttlMs: null, ...terms };
    return mesh.finish(mesh.peer(index).gpio.reserve(reservationRequestSchema.parse(request), context));
  };

  it("names the devices on a bus that have no safe transaction, except the mesh's sensors", async () => {
    const { id } = await reserve(1, { resource: "i2c-1:0x20", name: "relays" });
    await reserve(1, {
      resource: "i2c-1:0x48",
      safeTransaction: { operations: [{ op: "write", bytes: [1, 0] }] },
    });
    const requester = { userName: DEVICE_HOLDER, userId: null, refusal: () => undefined };
    await reserve(1, { resource: "i2c-1:0x76" }, { ...contextOf(), requester });
    await mesh.run(1_000);
    expect((await stopAll()).unprotected).toMatchObject([
      { reservation: id, node: nodeIdOf(1), resource: "i2c-1:0x20", name: "relays" },
    ]);
  });

  it("names only the devices of stopped nodes", async () => {
    for (const index of [1, 2]) await reserve(index, { resource: "i2c-1:0x20" });
    await mesh.run(1_000);
    const answer = await mesh.finish(mesh.peer(0).gpio.stop(nodeIdOf(2), { reason: "" }, contextOf()));
    expect(answer.unprotected).toMatchObject([{ node: nodeIdOf(2) }]);
  });

  it("hides a reservation's name from a caller who may only stop outputs", async () => {
    await reserve(0, { resource: "i2c-1:0x20", name: "relays" });
    const { requester, ...context } = contextOf();
    const refusal: typeof requester.refusal = ({ resource }) =>
      resource === "gpio-stops" ? undefined : "Denied";
    const stopping = mesh
      .peer(0)
      .gpio.stop(nodeIdOf(0), { reason: "" }, { ...context, requester: { ...requester, refusal } });
    expect((await mesh.finish(stopping)).unprotected).toMatchObject([{ resource: "i2c-1:0x20", name: null }]);
  });
});

describe("a mesh-wide emergency stop", () => {
  it("rejects deferred writes, which would be applied once the stop is cleared", async () => {
    mesh.hub.partition([[nodeIdOf(0), nodeIdOf(1)], [nodeIdOf(2)]]);
    await mesh.run(30_000);
    await stopAll();
    const { id = "", token } = pumps[2] ?? {};
    const deferred = mesh
      .peer(0)
      .gpio.write(id, { token: token ?? "", value: high, applyWithinMs: 60_000 }, contextOf());
    expect(await mesh.finish(refusalOf(deferred))).toContain("FAILED_PRECONDITION");
  });

  it("accepts a deferred off", async () => {
    mesh.hub.partition([[nodeIdOf(0), nodeIdOf(1)], [nodeIdOf(2)]]);
    await mesh.run(30_000);
    await stopAll();
    const { id = "", token } = pumps[2] ?? {};
    const off = { token: token ?? "", value: { level: "low" }, applyWithinMs: 60_000 } as const;
    expect(await mesh.finish(mesh.peer(0).gpio.write(id, off, contextOf()))).toMatchObject({
      pending: { value: off.value },
    });
  });

  it("makes every output safe before it returns, and lasts until it is cleared", async () => {
    const answer = await stopAll();
    expect(levels()).toEqual(["low", "low", "low"]);
    expect(answer).toMatchObject({ mesh: [{ cause: "user", by: "ada", reason: "smoke" }], unconfirmed: [] });
    // A single mesh-wide stop, rather than one per node.
    expect(answer.mesh).toHaveLength(1);
    expect(answer.nodes).toEqual([]);
    for (const index of [0, 1, 2]) expect(await write(index)).toMatch(/^FAILED_PRECONDITION .*ada/);
    await mesh.run(60_000);
    expect(levels()).toEqual(["low", "low", "low"]);
    expect(mesh.peer(2).gpio.stops(contextOf("mona")).mesh).toHaveLength(1);
    const cleared = await clearAll(1);
    expect(cleared).toEqual({ mesh: [], nodes: [], unconfirmed: [], unprotected: [] });
    await clearAll(1);
    await mesh.run(2_000);
    const told = [...mesh.peers.values()].map(({ events }) =>
      events.flatMap(({ type, data }) => (type === "gpio.stop.cleared" ? [data] : [])),
    );
    expect(told).toEqual([[], [{ scope: "mesh", by: "ada" }], []]);
    expect(levels()).toEqual(["low", "low", "low"]);
    for (const index of [0, 1, 2]) expect(await write(index)).toBe("done");
    expect(levels()).toEqual(["high", "high", "high"]);
  });

  it("lists an unconfirmed node, which stops as soon as it reconnects", async () => {
    mesh.hub.partition([[nodeIdOf(0), nodeIdOf(1)], [nodeIdOf(2)]]);
    await mesh.run(30_000);
    const answer = await stopAll();
    expect(answer.unconfirmed).toEqual([nodeIdOf(2)]);
    expect(levels()).toEqual(["low", "low", "high"]);
    mesh.hub.healAll();
    await mesh.connectAll();
    await mesh.until(() => levels().every((level) => level === "low"));
    expect(await write(2)).toContain("FAILED_PRECONDITION");
  });

  it("applies to a node that was off when it starts again", async () => {
    mesh.kill(2);
    await mesh.run(1_000);
    expect((await stopAll()).unconfirmed).toEqual([nodeIdOf(2)]);
    await mesh.begin(2);
    await mesh.connectAll();
    await mesh.until(() => mesh.peer(2).gpio.stops(contextOf()).mesh.length === 1);
    await mesh.run(1_000);
    expect(levels()).toEqual(["low", "low", "low"]);
    expect(await write(2)).toContain("FAILED_PRECONDITION");
  });

  it("lists unconfirmed nodes within a short deadline", async () => {
    mesh.hub.pause(nodeIdOf(2));
    const stopping = mesh
      .peer(0)
      .gpio.stop(null, { reason: "smoke" }, contextOf("ada", { timeoutMs: 1_000 }));
    expect((await mesh.finish(stopping)).unconfirmed).toEqual([nodeIdOf(2)]);
    expect(levels()).toEqual(["low", "low", "high"]);
  });

  it("waits only about two seconds for an unresponsive node", async () => {
    mesh.hub.pause(nodeIdOf(2));
    let isDone = false;
    const stopping = stopAll().finally(() => {
      isDone = true;
    });
    await mesh.run(2_100);
    await mesh.run(1);
    expect(isDone).toBe(true);
    expect((await stopping).unconfirmed).toEqual([nodeIdOf(2)]);
    mesh.hub.resume(nodeIdOf(2));
    await mesh.run(100);
    await mesh.until(() => levels().every((level) => level === "low"));
  });

  it("is created once for one idempotency key, on whichever node it is repeated", async () => {
    const context = contextOf("ada", { idempotencyKey: "stop-everything" });
    for (const index of [0, 0, 1]) {
      await mesh.finish(mesh.peer(index).gpio.stop(null, { reason: "" }, context));
      await mesh.run(500);
    }
    expect(mesh.peer(2).gpio.stops(contextOf()).mesh).toHaveLength(1);
  });

  it("takes effect when it reuses the key of a cleared stop", async () => {
    const context = contextOf("ada", { idempotencyKey: "stop-everything" });
    for (const [index, other] of [
      [0, 1],
      [1, 2],
    ] as const) {
      const { unconfirmed } = await mesh.finish(mesh.peer(index).gpio.stop(null, { reason: "" }, context));
      expect(unconfirmed).toEqual([]);
      await mesh.run(3_000);
      for (const node of [0, 1, 2]) expect(await write(node)).toContain("FAILED_PRECONDITION");
      await clearAll(other);
      await mesh.run(3_000);
      for (const node of [0, 1, 2]) expect(await write(node)).toBe("done");
    }
  });

  it("stays active when an earlier stop with its key was cleared across a partition", async () => {
    const context = contextOf("ada", { idempotencyKey: "stop-everything" });
    await mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "smoke" }, context));
    mesh.hub.partition([[nodeIdOf(0)], [nodeIdOf(1), nodeIdOf(2)]]);
    await mesh.run(30_000);
    await clearAll(1);
    await mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "" }, context));
    mesh.hub.healAll();
    await mesh.connectAll();
    await mesh.run(3_000);
    for (const node of [0, 1, 2]) expect(await write(node)).toContain("FAILED_PRECONDITION");
  });

  it("does not bloat the document when it is repeated", async () => {
    for (let count = 0; count < 40; count++) await stopAll();
    expect(mesh.peer(0).gpio.stops(contextOf()).mesh.length).toBeLessThanOrEqual(32);
    expect(await write(0)).toContain("FAILED_PRECONDITION");
    await clearAll();
    expect(await write(0)).toBe("done");
  });

  it("is confirmed by all nodes even if only this node can authenticate the user", async () => {
    const context = contextOf("ada", {
      evidence: async () => {
        throw new Error("good for this node alone");
      },
    });
    const { unconfirmed } = await mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "" }, context));
    expect(unconfirmed).toEqual([]);
    expect(levels()).toEqual(["low", "low", "low"]);
  });

  it("is rejected without the required right", async () => {
    const { gpio } = mesh.peer(0);
    for (const name of ["mona", "tom", "nemo"]) {
      const stopped = gpio.stop(null, { reason: "" }, contextOf(name));
      expect(await mesh.finish(refusalOf(stopped))).toContain("PERMISSION_DENIED");
    }
    await stopAll();
    expect(await mesh.finish(refusalOf(gpio.clear(null, contextOf("mona"))))).toContain("PERMISSION_DENIED");
    expect(() => gpio.stops(contextOf("nemo"))).toThrow("has no right");
    expect(levels()).toEqual(["low", "low", "low"]);
  });
});

describe("an emergency stop of one node", () => {
  it("affects only that node", async () => {
    const { gpio } = mesh.peer(0);
    const stopped = await mesh.finish(gpio.stop(nodeIdOf(1), { reason: "wet" }, contextOf()));
    expect(levels()).toEqual(["high", "low", "high"]);
    expect(stopped).toMatchObject({
      mesh: [],
      nodes: [{ node: nodeIdOf(1), nodeName: "gpio-0001", stops: [{ by: "ada", reason: "wet" }] }],
    });
    expect(await write(1)).toContain("FAILED_PRECONDITION");
    const cleared = await mesh.finish(gpio.clear(nodeIdOf(1), contextOf()));
    expect(cleared.nodes).toEqual([]);
    expect(await write(1)).toBe("done");
  });

  it("is not cleared together with a mesh-wide stop", async () => {
    const { gpio } = mesh.peer(0);
    await mesh.finish(gpio.stop(nodeIdOf(1), { reason: "" }, contextOf()));
    await stopAll();
    await clearAll();
    await mesh.run(1_000);
    expect(await write(0)).toBe("done");
    expect(await write(1)).toContain("FAILED_PRECONDITION");
  });

  it("fails for a node that is down", async () => {
    mesh.kill(2);
    await mesh.run(1_000);
    const stopped = mesh.peer(0).gpio.stop(nodeIdOf(2), { reason: "" }, contextOf());
    expect(await mesh.finish(refusalOf(stopped))).toContain("UNAVAILABLE");
  });
});

describe.each([
  ["all nodes", null],
  ["another node", nodeIdOf(1)],
])("a clear that names stops of %s", (_, node) => {
  const stop = (reason: string, context = contextOf()) =>
    mesh.finish(mesh.peer(0).gpio.stop(node, { reason }, context));
  const stopsOf = (list: Awaited<ReturnType<typeof stop>>) => [
    ...list.mesh,
    ...list.nodes.flatMap(({ stops }) => stops),
  ];
  const clear = (seen: Awaited<ReturnType<typeof stop>>) =>
    mesh.finish(
      mesh.peer(0).gpio.clear(
        node,
        contextOf(),
        stopsOf(seen).map(({ id }) => id),
      ),
    );

  it("leaves one that was set since", async () => {
    const seen = await stop("smoke");
    await stop("my hand is in the machine");
    await mesh.run(1_000);
    const left = await clear(seen);
    expect(stopsOf(left)).toMatchObject([{ reason: "my hand is in the machine" }]);
    await mesh.run(1_000);
    expect(await write(1)).toContain("FAILED_PRECONDITION");
    await clear(left);
    await mesh.run(1_000);
    expect(await write(1)).toBe("done");
  });
});

describe.each([
  ["the mesh", null],
  ["a node", nodeIdOf(1)],
])("a clear that names no stops of %s", (_, node) => {
  const contextFor = (userName: string) => {
    const { requester, ...context } = contextOf();
    return { ...context, requester: { ...requester, userName } };
  };
  const stop = (reason: string, context = contextOf()) =>
    mesh.finish(mesh.peer(1).gpio.stop(node, { reason }, context));
  const clear = async () => {
    const { mesh: ofMesh, nodes } = await mesh.finish(mesh.peer(0).gpio.clear(node, contextOf()));
    return [...ofMesh, ...nodes.flatMap(({ stops }) => stops)];
  };

  it("ends only the caller's own", async () => {
    await stop("smoke");
    await stop("my hand is in the machine", contextFor("bob"));
    expect(await clear()).toMatchObject([{ by: "bob" }]);
  });

  it("ends a stop that the caller has repeated", async () => {
    await stop("smoke");
    await stop("smoke");
    expect(await clear()).toEqual([]);
  });

  it("is refused if the only stop is another user's, and lists it", async () => {
    await stop("my hand is in the machine", contextFor("bob"));
    await expect(clear()).rejects.toThrow(/by bob: my hand is in the machine/);
  });

  it("is refused if the caller's account has stops for different reasons", async () => {
    await stop("smoke");
    await stop("my hand is in the machine");
    await expect(clear()).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });
});
