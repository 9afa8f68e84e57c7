import { reservationRequestSchema } from "@pi-controller/hardware/schemas";
import type { Procedures } from "@pi-controller/procedures";
import { afterEach, describe, expect, it } from "vitest";
import { reservationsCollection } from "../collections.ts";
import {
  getPinPolicy,
  listPinQuotas,
  removePinQuota,
  setPinPolicy,
  setPinQuota,
} from "../contract/safety.ts";
import { quotasCollection } from "../migrations/first-release-settings.ts";
import { recordOf, refusalOf } from "../testing/exchange.fixture.ts";
import { type GpioMesh, nodeIdOf, startGpioMesh } from "../testing/gpio-mesh.ts";
import { contextOf } from "../testing/test-users.ts";

let mesh: GpioMesh;
afterEach(() => mesh.dispose());

const call: Procedures["call"] = (...request) => mesh.peer(0).procedures.call(...request);
const quotasOf = async (user?: string) => (await mesh.finish(call(listPinQuotas, {}, contextOf(user)))).items;

function requestOf(node: number, resource: string, given: object) {
  const request = { node: nodeIdOf(node), resource, mode: { kind: "output" } };
  return reservationRequestSchema.parse({ ...request, ttlMs: null, ...given });
}

describe("quotas", () => {
  it("count a tenant's usage across nodes, and are enforced by every node", async () => {
    mesh = await startGpioMesh({ nodes: 2 });
    const { gpio } = mesh.peer(0);
    const set = (namespace: string, pins: number) =>
      mesh.finish(call(setPinQuota, { namespace, pins }, contextOf()));
    expect(await set("plant", 2)).toMatchObject({ namespace: "plant", pins: 2, used: { pins: 0 } });
    const plant = { namespace: "plant", powerMilliwatts: 20 };
    await mesh.finish(gpio.reserve(requestOf(0, "GPIO5", plant), contextOf()));
    await mesh.finish(gpio.reserve(requestOf(1, "GPIO5", plant), contextOf()));
    await mesh.run(1_000);
    expect((await quotasOf())[0]?.used).toMatchObject({ pins: 2, pwm: 0, powerMilliwatts: 40 });
    for (const node of [0, 1]) {
      const third = gpio.reserve(requestOf(node, "GPIO6", plant), contextOf());
      expect(await mesh.finish(refusalOf(third))).toContain("RESOURCE_EXHAUSTED");
    }
    await mesh.finish(call(removePinQuota, { namespace: "plant" }, contextOf()));
    await mesh.run(1_000);
    await mesh.finish(gpio.reserve(requestOf(1, "GPIO6", plant), contextOf()));
    expect(await mesh.finish(refusalOf(call(removePinQuota, { namespace: "plant" }, contextOf())))).toContain(
      "NOT_FOUND",
    );
  });

  it("are visible per namespace, but cannot be set with namespace rights alone", async () => {
    mesh = await startGpioMesh({ nodes: 1 });
    const set = (namespace: string, name: string) =>
      mesh.finish(refusalOf(call(setPinQuota, { namespace, pins: 1 }, contextOf(name))));
    expect(await set("home", "ada")).toBe("done");
    expect(await set("plant", "ada")).toBe("done");
    // A user with all rights in the namespace must not raise their own limit.
    expect(await set("plant", "tom")).toContain("PERMISSION_DENIED");
    expect(await set("home", "tom")).toContain("PERMISSION_DENIED");
    expect(await set("plant", "mona")).toContain("PERMISSION_DENIED");
    const namespaces = async (name: string) => (await quotasOf(name)).map(({ namespace }) => namespace);
    expect(await namespaces("ada")).toEqual(["home", "plant"]);
    expect(await namespaces("tom")).toEqual(["plant"]);
    await expect(namespaces("nemo")).rejects.toThrow("has no right");
    for (const namespace of ["home", "plant"]) {
      const removal = refusalOf(call(removePinQuota, { namespace }, contextOf("tom")));
      expect(await mesh.finish(removal)).toContain("PERMISSION_DENIED");
    }
  });

  it("ignore records under the wrong namespace, and claims about another node's pins", async () => {
    mesh = await startGpioMesh({ nodes: 2 });
    const { gpio, documents } = mesh.peer(0);
    const { documents: hostile } = mesh.peer(1);
    await mesh.finish(hostile.mesh.collection(quotasCollection).put("plant", { namespace: "home", pins: 0 }));
    await mesh.endOwner(1);
    const claimed = recordOf(nodeIdOf(0), { namespace: "home", resource: "GPIO9" });
    await mesh.finish(hostile.own.collection(reservationsCollection).put(claimed.id, claimed));
    await mesh.finish(call(setPinQuota, { namespace: "home", pins: 1 }, contextOf()));
    await mesh.until(
      () =>
        documents.mesh.collection(quotasCollection).get("plant") !== undefined &&
        documents.node(nodeIdOf(1)).collection(reservationsCollection).get(claimed.id) !== undefined,
    );
    for (const [resource, namespace] of [
      ["GPIO5", "plant"],
      ["GPIO6", "home"],
    ] as const) {
      await mesh.finish(gpio.reserve(requestOf(0, resource, { namespace }), contextOf()));
    }
    expect((await quotasOf()).map(({ namespace }) => namespace)).toEqual(["home"]);
  });
});

describe("the safety policy", () => {
  it("is the same on all nodes, and is inactive by default", async () => {
    mesh = await startGpioMesh({ nodes: 2 });
    const none = await call(getPinPolicy, {}, contextOf());
    expect(none).toEqual({
      onUnderVoltage: "nothing",
      onOverTemperature: "nothing",
      clear: "by-hand",
      boardMilliwatts: null,
    });
    const stops = { ...none, onUnderVoltage: "stop" } as const;
    expect(await mesh.finish(call(setPinPolicy, stops, contextOf()))).toEqual(stops);
    await mesh.run(1_000);
    expect(mesh.peer(1).limits.policy()).toEqual(stops);
    expect(await mesh.finish(refusalOf(call(setPinPolicy, none, contextOf("mona"))))).toContain(
      "PERMISSION_DENIED",
    );
    await expect(call(getPinPolicy, {}, contextOf("nemo"))).rejects.toThrow("has no right");
  });
});

describe("a node's capabilities", () => {
  it("come from the node, or from its last response while it is down", async () => {
    mesh = await startGpioMesh({ nodes: 3 });
    const { gpio } = mesh.peer(0);
    const granted = await mesh.finish(gpio.reserve(requestOf(1, "GPIO18", {}), contextOf()));
    const of = (index: number, at = 0) =>
      mesh.finish(mesh.peer(at).gpio.node(nodeIdOf(index), contextOf("mona")));
    const there = await of(1);
    expect(there).toMatchObject({
      status: "current",
      membership: "alive",
      driver: "simulated",
      problem: null,
    });
    expect(there.header).toHaveLength(40);
    expect(there.header.find(({ gpio: bcm }) => bcm === 18)?.reservation).toBe(granted.id);
    expect((await of(0)).status).toBe("current");
    mesh.kill(1);
    await mesh.run(1_000);
    const away = await of(1);
    expect(away).toMatchObject({ status: "unknown", membership: "dead", driver: "simulated" });
    expect(away.header.find(({ gpio: bcm }) => bcm === 18)?.reservation).toBe(granted.id);
    const never = await of(1, 2);
    expect(never).toMatchObject({ status: "unknown", header: [], driver: "none" });
    expect(never.problem).toContain("is down");
    expect(await mesh.finish(refusalOf(gpio.node("node-of-nobody", contextOf())))).toContain("NOT_FOUND");
    expect(await mesh.finish(refusalOf(gpio.node(nodeIdOf(1), contextOf("nemo"))))).toContain(
      "PERMISSION_DENIED",
    );
  });

  it("include scanning and using its buses remotely", async () => {
    mesh = await startGpioMesh({ nodes: 2 });
    const { gpio } = mesh.peer(0);
    const scan = await mesh.finish(gpio.scan(nodeIdOf(1), 1, contextOf()));
    expect(scan).toMatchObject({ node: nodeIdOf(1), bus: 1, addresses: [0x48] });
    const i2c = { mode: { kind: "i2c" }, ttlMs: 60_000 };
    const sensor = await mesh.finish(gpio.reserve(requestOf(1, "i2c-1:0x48", i2c), contextOf()));
    const { id, token } = sensor;
    if (token === null) throw new Error("expected a grant");
    const operations = [{ op: "read-register", register: 0, length: 2 }] as const;
    const read = await mesh.finish(gpio.i2c(id, { token, operations: [...operations] }, contextOf()));
    expect(read.results[0]).toHaveLength(2);
  });
});
