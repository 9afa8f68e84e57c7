import type { ReservationRecord } from "@pi-controller/hardware/schemas";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { FormerClusterPinReleaser } from "./former-cluster-pin-releaser.ts";

it("releases pins held by former clusters, and retries failures", async () => {
  const clock = new VirtualClock();
  const record = (id: string, cluster: string) =>
    ({
      id,
      name: "gpiopin-0a1b2c3d-0000-4000-8000-000000000001",
      holder: { userId: null, userName: `kubernetes:${cluster}` },
    }) as ReservationRecord;
  let records = [record("stuck", "old"), record("free", "old"), record("own", "home")];
  const tried: string[] = [];
  const left = new FormerClusterPinReleaser(
    {
      ownNode: {
        get: () => ({ cluster: { id: "home", uid: "2" }, kubeName: "pi-a", role: "agent" }),
        observe: () => () => undefined,
      },
      pins: {
        recordsOf: () => records,
        async release(_node, { id }) {
          tried.push(id);
          if (id === "stuck") throw new Error("its hardware fails");
          records = records.filter((each) => each.id !== id);
        },
      },
      clock,
      logger: silentLogger,
    },
    { self: "a" },
  );
  await left.start();
  await clock.advance(10_000);
  expect(tried).toEqual(["stuck", "free"]);
  await clock.advance(10_000);
  expect(tried).toEqual(["stuck", "free", "stuck"]);
  await left.stop();
  expect(clock.pendingTimers).toBe(0);
});

it("releases a cluster's pins as soon as this node leaves it", async () => {
  const clock = new VirtualClock();
  const holder = { userId: null, userName: "kubernetes:home" };
  let records = [{ name: "gpiopin-0a1b2c3d-0000-4000-8000-000000000001", holder } as ReservationRecord];
  let isMember = true;
  let notify = () => {};
  const left = new FormerClusterPinReleaser(
    {
      ownNode: {
        get: () =>
          isMember ? { cluster: { id: "home", uid: "2" }, kubeName: "pi-a", role: "agent" } : undefined,
        observe(listener) {
          notify = listener;
          return () => undefined;
        },
      },
      pins: {
        recordsOf: () => records,
        async release() {
          records = [];
        },
      },
      clock,
      logger: silentLogger,
    },
    { self: "a" },
  );
  await left.start();
  isMember = false;
  notify();
  await clock.advance(1);
  expect(records).toEqual([]);
});
