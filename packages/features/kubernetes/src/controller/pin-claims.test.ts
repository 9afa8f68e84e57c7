import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { type GpioValue, type HeaderPin, MeshError, type ReservationRecord } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { GpioPinSpec } from "../contract/index.ts";
import { clusterContext } from "../evidence/cluster-context.ts";
import type { ClusterNode, HeldPin, MeshPinsPort } from "../ports.ts";
import { ClaimsApi } from "./claims-api.ts";
import { ClusterPins } from "./cluster-pins.ts";
import { PinClaims } from "./pin-claims.ts";
import { type Claim, type ClaimObject, reservationFor } from "./wanted.ts";

const NOW = "2026-12-01T00:00:00.000Z";
const spec: GpioPinSpec = { pin: 17, mode: "output", state: "low", onExpire: "low" };
const observed = { level: "high", dutyCycle: null, frequencyHz: null, stopped: false, fault: null } as const;
const gpio17: HeaderPin = {
  position: 11,
  kind: "gpio",
  gpio: 17,
  functions: [],
  reservedFor: null,
  bus: null,
  reservation: null,
};

/** An object that has its pin at pi-a, and was changed since its controller looked at it last. */
describe("the pin of an object", () => {
  let clock: VirtualClock;
  let object: ClaimObject;
  /** Those that the mesh knows, and those that Kubernetes lists. */
  let nodes: ClusterNode[];
  let listed: string[];
  let reservedAt: string[];
  let written: GpioValue[];
  let isBusy: boolean;
  let isRefused: boolean;
  let isStopped: boolean;
  let stop: () => Promise<void>;
  let claims: PinClaims;

  beforeEach(() => {
    clock = new VirtualClock();
    nodes = ["a", "b"].map((node) => ({ node, kubeName: `pi-${node}` }));
    listed = ["pi-a", "pi-b"];
    [reservedAt, written, isBusy, isRefused, isStopped] = [["a"], [], false, false, false];
    object = {
      metadata: {
        name: "lamp",
        namespace: "default",
        uid: "0a1b2c3d-0000-4000-8000-000000000001",
        resourceVersion: "1",
        generation: 2,
        creationTimestamp: NOW,
        finalizers: ["hardware.pi-controller.io/pin"],
        annotations: { "hardware.pi-controller.io/node": "pi-a" },
      },
      spec,
      status: {
        assignedNode: "pi-a",
        reservation: "at-a",
        observedGeneration: 1,
        conditions: [
          { type: "Reserved", status: "True", reason: "Granted", message: "", lastTransitionTime: NOW },
        ],
      },
    };
    const holder = { userId: null, userName: "kubernetes:home" };
    const heldAt = (node: string): HeldPin => {
      const request = reservationFor({ kind: "GPIOPin", object, spec });
      const record = { ...request, id: `at-${node}`, holder, state: "granted", token: "1.1" };
      return { record: record as unknown as ReservationRecord, observed };
    };
    const pins = {
      describe: async () => ({
        ...{ header: [gpio17], pwm: [], i2cBuses: [], spiDevices: [], problem: null },
        stops: isStopped ? [{ id: "1", cause: "user", by: "ada", reason: "smoke", since: NOW }] : [],
      }),
      list: async (node) => (reservedAt.includes(node) ? [heldAt(node)] : []),
      observe: () => () => undefined,
      follow: () => ({ close: () => undefined }),
      async reserve(node) {
        if (isStopped) throw new MeshError("FAILED_PRECONDITION", "Outputs are stopped");
        if (isRefused) throw new MeshError("RESOURCE_EXHAUSTED", "The board gives no more power");
        reservedAt.push(node);
        return heldAt(node);
      },
      async write(_node, _grant, value) {
        written.push(value);
        if (isBusy) throw new MeshError("RESOURCE_EXHAUSTED", "Too many writes");
        return { ...observed, level: "low" };
      },
    } satisfies Partial<MeshPinsPort> as unknown as MeshPinsPort;
    const kube = {
      async get<T>(path: string): Promise<T> {
        const found = listed.filter((name) => !path.includes("=") || path.endsWith(`=${name}`));
        return { items: found.map((name) => ({ metadata: { name } })) } as T;
      },
      create: async <T>() => ({}) as T,
      async merge<T>(_path: string, change: object): Promise<T> {
        const { metadata = {}, ...rest } = change as Partial<ClaimObject>;
        const resourceVersion = String(Number(object.metadata.resourceVersion) + 1);
        object = { ...object, ...rest, metadata: { ...object.metadata, ...metadata, resourceVersion } };
        return object as T;
      },
    };
    const context = () => clusterContext({ cluster: "home" });
    const parts = { pins, clock, context, random: seededRandom(1), logger: silentLogger };
    const clusterPins = new ClusterPins({ ...parts, kube, nodes: () => nodes, onChange: () => undefined });
    claims = new PinClaims({
      ...parts,
      nodes: clusterPins,
      api: new ClaimsApi({ kube, clock }),
      quotas: () => [],
      demandTerm: () => undefined,
      onUsage: () => undefined,
    });
    stop = async () => {
      clusterPins.stop();
      await claims.stop();
    };
  });

  afterEach(() => stop());

  const start = () => claims.changed({ kind: "GPIOPin", object, spec } satisfies Claim);
  const conditions = () => object.status?.conditions?.map(({ status }) => status);

  it("ends as the last of many changes says, however fast they came", async () => {
    isBusy = true;
    for (let change = 0; change < 20; change++) {
      const { generation = 0, resourceVersion } = object.metadata;
      const next = { generation: generation + 1, resourceVersion: String(Number(resourceVersion) + 1) };
      object = { ...object, metadata: { ...object.metadata, ...next } };
      start();
      await clock.advance(100);
    }
    expect(written.length).toBeGreaterThan(10);
    isBusy = false;
    await clock.advance(1_000);
    expect(object.status).toMatchObject({ state: "low", observedGeneration: 22 });
    expect(conditions()).toEqual(["True", "True"]);
  });

  it("counts towards no quota once every node has refused it", async () => {
    const { status: _, ...fresh } = object;
    [object, reservedAt, isRefused] = [fresh, [], true];
    start();
    expect(claims.admittedIn("default")).toHaveLength(1);
    await clock.advance(1_000);
    expect(conditions()).toEqual(["False", "False"]);
    expect(claims.admittedIn("default")).toEqual([]);
  });

  it("is not driven when an emergency stop is cleared under which it was asked for, but when it is asked for anew", async () => {
    const { status: _, ...fresh } = object;
    [object, reservedAt, isStopped] = [fresh, [], true];
    start();
    await clock.advance(1_000);
    expect(object.status?.conditions).toMatchObject([{ reason: "Stopped" }, { reason: "Stopped" }]);
    isStopped = false;
    claims.freed("default");
    await clock.advance(120_000);
    expect(reservedAt).toEqual([]);
    const { generation = 0, resourceVersion } = object.metadata;
    const next = { generation: generation + 1, resourceVersion: String(Number(resourceVersion) + 1) };
    object = { ...object, metadata: { ...object.metadata, ...next } };
    start();
    await clock.advance(1_000);
    expect(reservedAt).toHaveLength(1);
    expect(conditions()).toEqual(["True", "True"]);
  });

  it("stays at a node that the mesh has not heard of yet, and moves when Kubernetes has it no more", async () => {
    nodes = nodes.filter(({ node }) => node === "b");
    start();
    await clock.advance(5_000);
    expect(reservedAt).toEqual(["a"]);
    expect(conditions()).toEqual(["Unknown", "Unknown"]);
    listed = ["pi-b"];
    await clock.advance(60_000);
    expect(reservedAt).toEqual(["a", "b"]);
    expect(object.status).toMatchObject({ assignedNode: "pi-b", reservation: "at-b" });
  });
});
