import { nodeProblemKey } from "@pi-controller/feature/problems";
import { fieldError, MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { QuotaObject } from "../contract/index.ts";
import { reservationName } from "../driver/names.ts";
import { pinObjectProblems } from "../problems.ts";
import {
  FakeCluster,
  GPIO_PINS,
  podClaim,
  QUOTAS,
  RESOURCE_CLAIMS,
} from "../testing/fake-cluster.fixture.ts";
import type { ClaimObject } from "./wanted.ts";

const NODE = "hardware.pi-controller.io/node";
const FINALIZER = "hardware.pi-controller.io/pin";
const seeds = Array.from({ length: 12 }, (_, index) => index + 1);

let cluster: FakeCluster;
afterEach(() => cluster.resign());

const run = (durationMs = 3_000) => cluster.clock.advance(durationMs);
const create = (name: string, spec: object = {}, rest: object = {}) =>
  cluster.objects.create(GPIO_PINS, name, {
    spec: { pin: 17, mode: "output", state: "high", ...spec },
    ...rest,
  });
const remove = (name: string) => cluster.objects.delete(GPIO_PINS, name, cluster.clock.now());
const read = (name: string) => cluster.objects.get(GPIO_PINS, name) as ClaimObject | undefined;
const ready = (name: string) => read(name)?.status?.conditions?.find(({ type }) => type === "Ready");
const strip = (name: string) =>
  cluster.objects.patch(GPIO_PINS, name, { metadata: { annotations: null, finalizers: null } });

async function start(seed = 1): Promise<void> {
  cluster = new FakeCluster(seed);
  await cluster.lead();
}

describe("an object whose pin is not on the preferred node", () => {
  let mostDriven: number;

  beforeEach(async () => {
    await start();
    cluster.owners["pi-a"].refusal = "not now";
    create("lamp");
    await run();
    cluster.owners["pi-a"].refusal = undefined;
    expect(cluster.driven).toEqual(["pi-b 17 high"]);
    mostDriven = 1;
    cluster.onOwnerCall = () => {
      mostDriven = Math.max(mostDriven, cluster.driven.length);
    };
  });

  afterEach(() => expect(mostDriven).toBe(1));

  it.each([
    ["dropped", { annotations: null, finalizers: null }],
    ["changed", { annotations: { [NODE]: "pi-a" }, finalizers: [] }],
  ])("keeps its reservation and regains its annotation and finalizer if they are %s", async (_, metadata) => {
    const { reservation } = read("lamp")?.status ?? {};
    for (const isLeaderless of [false, true]) {
      if (isLeaderless) await cluster.resign();
      cluster.objects.patch(GPIO_PINS, "lamp", { metadata });
      if (isLeaderless) await cluster.lead();
      await run(60_000);
      expect(read("lamp")).toMatchObject({
        metadata: { annotations: { [NODE]: "pi-b" }, finalizers: [FINALIZER] },
        status: { assignedNode: "pi-b", reservation },
      });
    }
  });

  it("is matched to its reservation even after losing its status", async () => {
    await cluster.resign();
    strip("lamp");
    cluster.objects.patch(GPIO_PINS, "lamp", { status: null });
    await cluster.lead();
    await run(60_000);
    expect(cluster.driven).toEqual(["pi-b 17 high"]);
  });

  it.each([
    ["its finalizer", false, false],
    ["no finalizer", true, false],
    ["no finalizer while there is no leader", true, true],
  ])("returns to its node when recreated after deletion with %s", async (_, isStripped, isLeaderless) => {
    if (isLeaderless) await cluster.resign();
    if (isStripped) strip("lamp");
    remove("lamp");
    if (!isStripped) {
      await run();
      await cluster.lead();
    }
    create("lamp", { state: "low" });
    if (isLeaderless) await cluster.lead();
    await run();
    expect(cluster.driven).toEqual(["pi-b 17 low"]);
  });

  it("moves when recreated with a selector, once its old node has released the pin", async () => {
    cluster.owners["pi-b"].isOnline = false;
    remove("lamp");
    await run(120_000);
    create("lamp", { nodeSelector: { host: "pi-a" } });
    await run(60_000);
    expect(ready("lamp")).toMatchObject({
      reason: "AwaitingRelease",
      message: expect.stringContaining("pi-b"),
    });
    cluster.owners["pi-b"].isOnline = true;
    await run(60_000);
    expect(cluster.driven).toEqual(["pi-a 17 high"]);
  });

  it.each(["this release", "an earlier release"])(
    "waits for its node if the pin was taken under %s",
    async (release) => {
      const owner = cluster.owners["pi-b"];
      owner.release(read("lamp")?.status?.reservation ?? "");
      const { record } = owner.reserve({ resource: "17" }, "ada");
      await run();
      await cluster.resign();
      if (release === "this release") strip("lamp");
      else cluster.objects.patch(GPIO_PINS, "lamp", { status: { assignedNode: null } });
      await cluster.lead();
      await run(120_000);
      expect(ready("lamp")).toMatchObject({
        reason: "NoNodeFits",
        message: expect.stringContaining("stays on pi-b"),
      });
      owner.release(record.id);
      await run(60_000);
      expect(cluster.driven).toEqual(["pi-b 17 high"]);
    },
  );

  it("waits for a node that is missing from the cluster, as during a restore", async () => {
    const { members, listed } = cluster;
    cluster.members = ["pi-a"];
    cluster.listed = ["pi-a"];
    cluster.owners["pi-b"].held = [];
    await cluster.lead();
    await run(120_000);
    expect(ready("lamp")?.message).toContain("delete this object and create it again");
    expect(cluster.driven).toEqual([]);
    Object.assign(cluster, { members, listed });
    await run(120_000);
    expect(cluster.driven).toEqual(["pi-b 17 high"]);
  });

  it("ends up with the last of many changes while its node is busy", async () => {
    cluster.owners["pi-b"].isBusy = true;
    for (let change = 0; change < 20; change++) {
      cluster.objects.patch(GPIO_PINS, "lamp", { spec: { state: change % 2 === 0 ? "high" : "low" } });
      await run(100);
    }
    cluster.owners["pi-b"].isBusy = false;
    await run();
    expect(read("lamp")?.status).toMatchObject({ state: "low", observedGeneration: 21 });
  });

  it("applies a change that arrives while the previous one is being written", async () => {
    cluster.objects.patch(GPIO_PINS, "lamp", { spec: { state: "low" } });
    cluster.onOwnerCall = () => {
      cluster.onOwnerCall = () => undefined;
      cluster.objects.patch(GPIO_PINS, "lamp", { spec: { state: "high" } });
    };
    await run();
    expect(cluster.driven).toEqual(["pi-b 17 high"]);
  });
});

describe("a new object", () => {
  it("never drives pins on two nodes, whenever the leader fails", async () => {
    for (let diesAtMs = 0; diesAtMs < 600; diesAtMs += 20) {
      await start(diesAtMs);
      create("lamp");
      await run(diesAtMs);
      await cluster.resign();
      strip("lamp");
      // The next leader knows nothing of pi-a's reservations, and would prefer pi-b.
      const unseen = cluster.owners["pi-a"].held.splice(0);
      cluster.owners["pi-a"].isOnline = false;
      await cluster.lead();
      await run();
      expect(unseen.length + cluster.driven.length, `leader died at ${diesAtMs} ms`).toBeLessThanOrEqual(1);
      await cluster.resign();
    }
  });

  it("goes to the node that its exported manifest names, unless its selector excludes it", async () => {
    await start();
    const exported = { metadata: { annotations: { [NODE]: "pi-b" } } };
    create("lamp", {}, exported);
    create("copy", { pin: 18, nodeSelector: { host: "pi-a" } }, exported);
    await run();
    expect(cluster.driven).toEqual(["pi-a 18 high", "pi-b 17 high"]);
  });

  it("stays undriven after an emergency stop is cleared, until its spec changes", async () => {
    await start();
    for (const owner of Object.values(cluster.owners)) owner.isStopped = true;
    create("lamp");
    await run();
    expect(ready("lamp")?.reason).toBe("Stopped");
    for (const owner of Object.values(cluster.owners)) owner.isStopped = false;
    await cluster.lead();
    await run(120_000);
    expect(cluster.driven).toEqual([]);
    cluster.objects.patch(GPIO_PINS, "lamp", { spec: {} });
    await run();
    expect(ready("lamp")?.status).toBe("True");
  });
});

describe("a quota", () => {
  const limit = (gpiopins: number) => cluster.objects.create(QUOTAS, "few", { spec: { hard: { gpiopins } } });
  const status = () => (cluster.objects.get(QUOTAS, "few") as QuotaObject | undefined)?.status;
  const admitted = () =>
    status()
      ?.claims?.filter((claim) => claim.admitted)
      .map(({ name }) => name) ?? [];
  const claim = (name: string) => cluster.objects.create(RESOURCE_CLAIMS, name, podClaim(name, ["gpio4"]));
  const unclaim = (name: string) => cluster.objects.delete(RESOURCE_CLAIMS, name, cluster.clock.now());

  it.each(seeds)("is enforced while objects, claims and leaders change (seed %i)", async (seed) => {
    await start(seed);
    limit(3);
    await run();
    const used = () => cluster.driven.length + admitted().length;
    let mostUsed = 0;
    const runAndCount = async (durationMs: number) => {
      for (let passedMs = 0; passedMs < durationMs; passedMs += 10) {
        await run(10);
        mostUsed = Math.max(mostUsed, used());
      }
    };
    for (let index = 0; index < 6; index++) {
      create(`pin-${index}`, { pin: index + 5 });
      await runAndCount((seed % 4) * 50);
      claim(`pod-${index}`);
    }
    for (let index = 0; index < 4; index++) {
      await runAndCount(seed * 40);
      remove(`pin-${index}`);
      unclaim(`pod-${index}`);
      await runAndCount(seed * 30);
      if (index % 2 === 1) await cluster.lead();
    }
    await runAndCount(3_000);
    expect([mostUsed, used(), status()?.used?.gpiopins]).toEqual([3, 3, "3"]);
  });

  it("is shared by objects and pods, and reports why each is waiting", async () => {
    await start();
    limit(1);
    claim("blink");
    await run();
    create("lamp");
    await run();
    expect([admitted(), ready("lamp")?.reason]).toEqual([["blink"], "QuotaExceeded"]);
    unclaim("blink");
    await run(1_000);
    claim("next");
    await run();
    expect(ready("lamp")?.reason).toBe("Ready");
    expect(status()?.claims).toMatchObject([
      { name: "next", admitted: false, message: "GPIOQuota few allows 1 gpiopins, and the namespace has 1" },
    ]);
    remove("lamp");
    await run();
    expect(admitted()).toEqual(["next"]);
  });

  it("lets a pod keep its existing pin, and counts it until the node releases it", async () => {
    await start();
    const blink = podClaim("blink", ["gpio4"]);
    const name = reservationName({ claimUid: blink.metadata.uid, device: "gpio4" });
    const terms = { name, namespace: "default", resource: "4", powerMilliwatts: 0 } as const;
    const { record } = cluster.owners["pi-a"].reserve({
      ...terms,
      mode: { kind: "output", activeLow: false, drive: "push-pull", initial: "low" },
    });
    cluster.objects.create(RESOURCE_CLAIMS, "blink", blink);
    limit(0);
    await run();
    expect(admitted()).toEqual(["blink"]);
    unclaim("blink");
    cluster.objects.patch(QUOTAS, "few", { spec: { hard: { gpiopins: 1 } } });
    create("lamp");
    await run(120_000);
    expect(ready("lamp")?.reason).toBe("QuotaExceeded");
    cluster.owners["pi-a"].release(record.id);
    await run(1_000);
    expect(ready("lamp")?.reason).toBe("Ready");
  });

  it("is not used up by objects that every node rejects", async () => {
    await start();
    limit(1);
    for (const owner of Object.values(cluster.owners)) owner.refusal = "The board gives no more power";
    create("one");
    create("two", { pin: 18 });
    await run(120_000);
    expect(cluster.owners["pi-a"].requests).toBeLessThan(30);
    claim("blink");
    await run();
    expect(admitted()).toEqual(["blink"]);
  });

  it("stops showing a limit that was removed", async () => {
    await start();
    limit(1);
    await run();
    cluster.objects.patch(QUOTAS, "few", { spec: { hard: { gpiopins: null, spidevices: 2 } } });
    await run();
    expect(status()).toEqual({ hard: { spidevices: "2" }, used: { spidevices: "0" }, claims: [] });
  });
});

it.each([
  ["its key was used", fieldError("Refused", "Idempotency-Key", "used")],
  ["its result was dropped", new MeshError("ALREADY_EXISTS", "Refused")],
])("asks no second node for a pin that was granted, if the first says that %s", async (_, error) => {
  await start();
  const owner = cluster.owners["pi-a"];
  vi.spyOn(owner, "reserve").mockImplementationOnce((request) => {
    owner.reserve(request);
    throw error;
  });
  create("lamp");
  await run(60_000);
  expect([cluster.driven, cluster.owners["pi-b"].requests]).toEqual([["pi-a 17 high"], 0]);
});

describe("the list of problems", () => {
  const problemsAfter = async (durationMs: number) => {
    await run(durationMs);
    return cluster.reports.all().flatMap((report) => pinObjectProblems(report, "clusters/home"));
  };

  beforeEach(async () => {
    await start();
    create("lamp");
    await run();
  });

  it("has an object that gets no pin, for users of its namespace, until it gets one", async () => {
    create("fan", { nodeSelector: { host: "pi-a" } });
    expect(await problemsAfter(60_000)).toMatchObject([
      {
        title: "The GPIOPin default/fan in cluster home is not working",
        right: { resource: "gpio", namespace: "default" },
      },
    ]);
    remove("lamp");
    expect(await problemsAfter(60_000)).toEqual([]);
  });

  it("keeps the object of an offline node through a change of leader", async () => {
    cluster.owners["pi-a"].isOnline = false;
    await cluster.lead();
    await run(60_000);
    await cluster.lead();
    for (let step = 0; step < 12; step++)
      expect(await problemsAfter(5_000)).toMatchObject([{ causes: [nodeProblemKey("pi-a")] }]);
  });

  it("blames an emergency stop for an object that waits for its end", async () => {
    for (const owner of Object.values(cluster.owners)) owner.isStopped = true;
    create("fan");
    expect(await problemsAfter(60_000)).toMatchObject([{ causes: ["stop mesh"] }]);
  });

  it("has an object whose node has left the cluster", async () => {
    cluster.members = ["pi-b"];
    await cluster.lead();
    expect(await problemsAfter(60_000)).toMatchObject([{ text: expect.stringContaining("create it again") }]);
  });
});
