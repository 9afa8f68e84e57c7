import { KubeError } from "@pi-controller/kube";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { afterEach, beforeEach, expect, it } from "vitest";
import { allocatedClaim, claimUid } from "./claims.fixture.ts";
import { PodRetries } from "./pod-retries.ts";

const claims = [
  allocatedClaim(1, "gpio17"),
  allocatedClaim(2, "gpio18"),
  allocatedClaim(3, "gpio17", { pool: "another-node" }),
];

let clock: VirtualClock;
let obstacles: readonly string[];
let failure: KubeError | undefined;
let hasRoom: boolean;
let patched: string[];
let retries: PodRetries;

beforeEach(() => {
  [clock, obstacles, failure, patched] = [new VirtualClock(), [], undefined, []];
  hasRoom = false;
  retries = new PodRetries(
    {
      clock,
      random: seededRandom(1),
      logger: silentLogger,
      kube: {
        async merge<T>(path: string, change: object) {
          if (failure !== undefined) throw failure;
          patched.push(path.replace(/^\/api\/v1\/namespaces\/default\/pods\/(.+)\/status$/, "$1"));
          return change as T;
        },
      },
      live: async () => new Map(claims.map((claim) => [claim.metadata.uid, claim])),
      obstacles: async () => obstacles,
      async admit() {
        if (!hasRoom) throw new Error("The quota is used up");
      },
    },
    { pool: "pi-a" },
  );
});
afterEach(() => retries.stop());

/** The pods that are retried in the next minute. */
async function retried(): Promise<readonly string[]> {
  await clock.advance(60_000);
  return patched.splice(0);
}

function changeObstacles(...now: readonly string[]): Promise<readonly string[]> {
  obstacles = now;
  retries.pinsChanged();
  return retried();
}

it("retries every pod with a device on this node once the driver is registered", async () => {
  retries.registered();
  expect(await retried()).toEqual(["pod-1", "pod-2"]);
});

it("retries a rejected pod once, and again only when an obstacle is cleared", async () => {
  obstacles = ["pump"];
  await retries.refused(claimUid(1), ["gpio17"]);
  expect(await retried()).toEqual(["pod-1"]);
  await retries.refused(claimUid(1), ["gpio17"]);
  expect(await changeObstacles("pump", "lamp")).toEqual([]);
  expect(await changeObstacles("lamp")).toEqual(["pod-1"]);
  expect(retries.refusedDevices()).toEqual(["gpio17"]);
  retries.prepared(claimUid(1));
  expect(await changeObstacles()).toEqual([]);
  expect(retries.refusedDevices()).toEqual([]);
});

it("retries a pod once when quota becomes available, unless the pod was deleted", async () => {
  retries.notAdmitted(allocatedClaim(1, "gpio17"));
  retries.notAdmitted(allocatedClaim(2, "gpio18"));
  expect(await retried()).toEqual([]);
  retries.unprepared({ namespace: "default", name: "claim-2", uid: claimUid(2) });
  hasRoom = true;
  expect(await retried()).toEqual(["pod-1"]);
});

it("retries a pod whose claim has the same name as one just unprepared", async () => {
  retries.unprepared({ namespace: "default", name: "claim-1", uid: claimUid(1) });
  retries.unprepared({ namespace: "default", name: "claim-2", uid: claimUid(9) });
  expect(await retried()).toEqual(["pod-2"]);
});

it.each([
  ["keeps trying while the API is down", 0, ["pod-1", "pod-2"]],
  ["gives up when its account may not change pods", 403, []],
])("%s", async (_what, status, expected) => {
  failure = new KubeError(status, "No");
  retries.registered();
  await retried();
  failure = undefined;
  expect(await retried()).toEqual(expected);
});
