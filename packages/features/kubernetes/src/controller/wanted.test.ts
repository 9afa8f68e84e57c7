import { reservationRequestSchema } from "@pi-controller/hardware/schemas";
import { expect, it } from "vitest";
import { type Claim, reservationFor } from "./wanted.ts";

const metadata = {
  name: "p".repeat(253),
  namespace: "n".repeat(63),
  uid: "0a1b2c3d-0000-4000-8000-000000000001",
  resourceVersion: "1",
  creationTimestamp: "2026-12-01T00:00:00Z",
};
const spec = { pin: 17, mode: "output", onExpire: "low", leaseDurationSeconds: 60 } as const;
const claim: Claim = { kind: "GPIOPin", object: { metadata, spec }, spec };

it("builds a valid reservation request for the longest Kubernetes names", () => {
  const request = reservationFor(claim);
  expect(reservationRequestSchema.omit({ node: true }).parse(request)).toEqual(request);
});

it("asks the owner to keep an output across restarts, even with a lease", () => {
  expect(reservationFor(claim)).toMatchObject({ ttlMs: 60_000, keep: true });
  const input = { ...spec, mode: "input" } as const;
  expect(reservationFor({ ...claim, spec: input })).not.toHaveProperty("keep");
});

it("passes a device's safe transaction on to the owner", () => {
  const safeTransaction = { operations: [{ op: "write-register" as const, register: 1, bytes: [0] }] };
  const spec = { bus: 1, address: "0x20", safeTransaction };
  const request = reservationFor({ kind: "I2CDevice", object: { metadata, spec }, spec });
  expect(reservationRequestSchema.omit({ node: true }).parse(request)).toMatchObject({ safeTransaction });
});
