import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import type { ReservationRecord } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { clusterContext } from "../evidence/cluster-context.ts";
import type { DeviceSockets } from "./device-sockets.ts";
import { DRIVER } from "./names.ts";
import type { PinOwnerPort } from "./ports.ts";
import { PreparedClaims } from "./prepared-claims.ts";
import type { ResourceClaim } from "./resource-claim.ts";

const uid = "0a1b2c3d-0000-4000-8000-000000000001";

it("reserves what a peer that died in the middle of it had not reserved yet", async () => {
  const parameters = {
    apiVersion: "hardware.pi-controller.io/v1",
    kind: "PinConfig",
    addresses: ["0x48", "0x76"],
  };
  const claim: ResourceClaim = {
    metadata: { name: "sensors", namespace: "default", uid, resourceVersion: "1" },
    status: {
      allocation: {
        devices: {
          results: [{ request: "bus", driver: DRIVER, pool: "pi-a", device: "i2c-1" }],
          config: [{ opaque: { driver: DRIVER, parameters } }],
        },
      },
    },
  };
  const holder = { userId: null, userName: "kubernetes:home" };
  const records = [{ id: "r1", name: `claim-${uid}-i2c-1-x48`, resource: "i2c-1:0x48", holder }];
  const owner = {
    list: async () => records.map((record) => ({ record: record as unknown as ReservationRecord })),
    async reserve({ name = "", resource }: { name?: string; resource: string }) {
      records.push({ id: `r${records.length + 1}`, name, resource, holder });
    },
  } as unknown as PinOwnerPort;
  const opened: string[][] = [];
  const sockets = {
    prepare: async () => undefined,
    async open(_device: unknown, held: readonly ReservationRecord[]) {
      opened.push(held.map(({ resource }) => resource));
    },
  } as unknown as DeviceSockets;
  const claims = new PreparedClaims({
    owner: async () => owner,
    sockets,
    origin: () => clusterContext({ cluster: "home" }),
    clock: new VirtualClock(),
    logger: silentLogger,
  });
  await claims.prepare(claim, "pi-a");
  await claims.prepare(claim, "pi-a");
  const all = ["i2c-1:0x48", "i2c-1:0x76"];
  expect(records.map(({ resource }) => resource)).toEqual(all);
  expect(opened).toEqual([all, all]);
});
