// Tests forged documents and responses from a member that runs other software.
import type { ReadonlyDocument } from "@pi-controller/document";
import { type GpioView, reservationRequestSchema } from "@pi-controller/hardware/schemas";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { afterEach, describe, expect, it } from "vitest";
import { desiredCollection, reservationsCollection, stopsCollection } from "../collections.ts";
import { ownerPrefix, reservationIdOf } from "../reservation-id.ts";
import { exchangeFixture, OWNER, recordOf, refusalOf, ULID } from "../testing/exchange.fixture.ts";
import { type GpioMesh, nodeIdOf, startGpioMesh } from "../testing/gpio-mesh.ts";
import { contextOf } from "../testing/test-users.ts";
import { gpioUseCases } from "./gpio-use-cases.ts";
import { ownerOf } from "./owner-of.ts";

let mesh: GpioMesh | undefined;
afterEach(async () => {
  await mesh?.dispose();
  mesh = undefined;
});

const high = { level: "high" } as const;

/** A user at peer 0 holds an output of peer 1; peer 2 is hostile. */
async function begin(): Promise<{
  readonly mesh: GpioMesh;
  readonly pump: GpioView;
  readonly token: string;
}> {
  const started = await startGpioMesh({ nodes: 3 });
  mesh = started;
  const request = { node: nodeIdOf(1), resource: "GPIO18", mode: { kind: "output" }, ttlMs: null };
  const parsed = reservationRequestSchema.parse({ ...request, keep: false });
  const pump = await started.finish(started.peer(0).gpio.reserve(parsed, contextOf()));
  if (pump.token === null) throw new Error("expected a grant");
  await started.run(1_000);
  return { mesh: started, pump, token: pump.token };
}

describe("a hostile member", () => {
  it("cannot trigger an emergency stop with an unsigned record", async () => {
    const { mesh, pump, token } = await begin();
    const stop = { cause: "user", by: "ada", reason: "", since: "2026-01-01T00:00:00.000Z" } as const;
    const forged = mesh.peer(2).documents.mesh.collection(stopsCollection);
    await mesh.finish(forged.put("a-stop", { ...stop, id: "a-stop" }));
    await mesh.finish(forged.put("under-a-key", { ...stop, id: "of-another-name" }));
    await mesh.run(2_000);
    const { gpio } = mesh.peer(0);
    expect(gpio.stops(contextOf()).mesh).toEqual([]);
    expect(await mesh.finish(refusalOf(gpio.write(pump.id, { token, value: high }, contextOf())))).toBe(
      "done",
    );
  });

  it("cannot make a value for another node appear as pending", async () => {
    const { mesh, pump, token } = await begin();
    const left = {
      id: pump.id,
      node: "node-nobody-0001",
      token,
      value: high,
      writtenAt: "2026-01-01T00:00:00.000Z",
      applyBefore: "2030-01-01T00:00:00.000Z",
      signature: "none",
    };
    await mesh.finish(mesh.peer(2).documents.mesh.collection(desiredCollection).put(pump.id, left));
    const { gpio, documents } = mesh.peer(0);
    await mesh.until(() => documents.mesh.collection(desiredCollection).get(pump.id) !== undefined);
    const written = await mesh.finish(gpio.write(pump.id, { token, value: high }, contextOf()));
    expect(written.pending).toBeNull();
    expect((await mesh.finish(gpio.get(pump.id, contextOf()))).pending).toBeNull();
  });

  it("cannot receive another node's requests through an id prefix collision", () => {
    const prefixes = new Map<string, string>();
    let twins: readonly [string, string] | undefined;
    for (let index = 0; twins === undefined; index++) {
      const node = `node-twin-${index}`;
      const prefix = ownerPrefix(node);
      const other = prefixes.get(prefix);
      if (other !== undefined) twins = [other, node];
      prefixes.set(prefix, node);
    }
    const [one, other] = twins;
    const id = reservationIdOf(one, ULID);
    const ownerWith = (claiming: readonly string[], self = "node-self") =>
      ownerOf(
        {
          network: { self },
          nodes: { all: () => [one, other], nameOf: (node) => node },
          documents: {
            node: (node) => {
              const record = claiming.includes(node) ? recordOf(one) : undefined;
              return { collection: () => ({ get: () => record }) } as unknown as ReadonlyDocument;
            },
          },
        },
        id,
      );
    expect(ownerWith([one])).toBe(one);
    expect(ownerWith([other])).toBe(other);
    expect(() => ownerWith([one, other])).toThrow(/claim this reservation/);
    expect(ownerWith([one, other], one)).toBe(one);
  });

  it("cannot list another node's reservations as its own", async () => {
    const { mesh, pump } = await begin();
    const copy = { ...recordOf(nodeIdOf(1)), id: pump.id, resource: "GPIO4" };
    await mesh.endOwner(2);
    await mesh.finish(mesh.peer(2).documents.own.collection(reservationsCollection).put(copy.id, copy));
    const { gpio, documents } = mesh.peer(0);
    const ofHostile = documents.node(nodeIdOf(2)).collection(reservationsCollection);
    await mesh.until(() => ofHostile.get(copy.id) !== undefined);
    const { items } = await mesh.finish(gpio.list({ limit: 100 }, contextOf()));
    expect(items.map(({ node, resource }) => [node, resource])).toEqual([[nodeIdOf(1), "GPIO18"]]);
  });
});

describe("deferred values", () => {
  it("are withdrawn by a later successful write", async () => {
    const { mesh } = await begin();
    const { documents, settings } = mesh.peer(0);
    const id = reservationIdOf(OWNER, ULID);
    const desired = documents.mesh.collection(desiredCollection);
    // Its owner has not received it yet.
    const left = {
      id,
      node: OWNER,
      token: "1.1",
      value: high,
      writtenAt: "2026-01-01T00:00:00.000Z",
      applyBefore: "2030-01-01T00:00:00.000Z",
      signature: "of-ada",
    };
    await mesh.finish(desired.put(id, left));
    const { feed, nodes, there } = await exchangeFixture();
    const gpio = gpioUseCases({
      ...there,
      feed,
      documents,
      settings,
      confirmations: {} as never,
      nodes,
      events: { emit() {} },
      now: () => Date.parse("2026-01-01T00:01:00.000Z"),
      clock: new VirtualClock(),
      logger: silentLogger,
    });
    const write = { token: "1.1", value: { level: "low" } } as const;
    expect((await mesh.finish(gpio.write(id, write, contextOf()))).pending).toBeNull();
    expect(desired.get(id)).toBeUndefined();
  });

  it("are rate-limited unless they switch off, because every node writes them to its card", async () => {
    const { mesh, pump, token } = await begin();
    const { gpio } = mesh.peer(0);
    mesh.kill(1);
    await mesh.run(5_000);
    const answers: string[] = [];
    for (let index = 0; index < 22; index++) {
      const value = { level: index % 2 === 0 ? "high" : "low" } as const;
      const work = gpio.write(pump.id, { token, value, applyWithinMs: 600_000 }, contextOf());
      answers.push(await mesh.finish(refusalOf(work)));
    }
    expect(answers.slice(0, 20).every((answer) => answer === "done")).toBe(true);
    expect(answers.slice(20)).toEqual([expect.stringContaining("RESOURCE_EXHAUSTED"), "done"]);
    await mesh.run(60_000);
    const again = gpio.write(pump.id, { token, value: high, applyWithinMs: 600_000 }, contextOf());
    expect(await mesh.finish(refusalOf(again))).toBe("done");
  });
});
