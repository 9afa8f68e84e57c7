import { KubeError } from "@pi-controller/kube";
import { VirtualClock } from "@pi-controller/runtime/testing";
import type { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import type { QuotaObject } from "../contract/index.ts";
import { awaitAdmission } from "./claim-admission.ts";

const claim = {
  metadata: {
    name: "led",
    namespace: "team",
    uid: "1",
    resourceVersion: "1",
    creationTimestamp: new Date(0).toISOString(),
  },
};
const admitted = { claims: [{ name: "led", uid: "1", admitted: true }] };
const refused = { claims: [{ name: "led", uid: "1", admitted: false, message: "No room" }] };

/** @param statusesAt the status of each quota, by the ms since the first request */
async function outcome(statusesAt: (elapsedMs: number) => readonly QuotaObject["status"][]): Promise<string> {
  const clock = new VirtualClock();
  const startMs = clock.monotonic();
  const get = async <T>(): Promise<T> => {
    const statuses = statusesAt(clock.monotonic() - startMs);
    return { items: statuses.map((status) => ({ metadata: { name: "few" }, status })) } as T;
  };
  const result = awaitAdmission({ kube: { get }, clock }, claim).then(
    () => "admitted",
    ({ code, message }: MeshError) => `${code}: ${message}`,
  );
  await clock.advance(11_000);
  return result;
}

it("admits a claim in a namespace without a quota", async () => {
  expect(await outcome(() => [])).toBe("admitted");
});

it("waits until every quota has admitted the claim", async () => {
  expect(await outcome((ms) => [admitted, ms < 2_000 ? undefined : admitted])).toBe("admitted");
  expect(await outcome((ms) => [admitted, ms < 2_000 ? undefined : refused])).toBe(
    "RESOURCE_EXHAUSTED: No room",
  );
  expect(await outcome(() => [{ claims: [] }])).toMatch(/^UNAVAILABLE: .* GPIOQuota few/);
});

it.each([
  [404, /^admitted/],
  [403, /^UNAVAILABLE/],
  [500, /^UNAVAILABLE/],
  [0, /^UNAVAILABLE/],
])("handles status %i when listing quotas", async (status, expected) => {
  const fail = () => {
    throw new KubeError(status, "no");
  };
  expect(await outcome(fail)).toMatch(expected);
});
