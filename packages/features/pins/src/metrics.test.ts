import { testScrape } from "@pi-controller/feature/testing";
import { holderOf, type Observed, reservationRecordSchema } from "@pi-controller/hardware/schemas";
import { expect, it } from "vitest";
import { collectPinMetrics, pinMetrics } from "./metrics.ts";

const TIME = new Date(0).toISOString();
const lamp = reservationRecordSchema.omit({ id: true }).parse({
  resource: "GPIO17",
  name: "lamp",
  mode: { kind: "output" },
  keep: false,
  holder: { userName: "ada", userId: "1" },
  state: "granted",
  token: null,
  requestedAt: TIME,
  grantedAt: TIME,
  waitsUntil: null,
  expiresAt: null,
  desired: null,
  requestKey: null,
});

function collect(changes: Partial<typeof lamp>, seen: Partial<Observed> = {}) {
  const observed: Observed = {
    level: "high",
    dutyCycle: null,
    frequencyHz: null,
    stopped: false,
    fault: null,
    ...seen,
  };
  const record = { id: "1", ...lamp, ...changes };
  const reservations = [{ record, observed, gpio: 17, position: null, remainingMs: null, asOf: TIME }];
  const families = collectPinMetrics({ reservations, isStopped: false }, testScrape("a"));
  return (metric: keyof typeof pinMetrics) =>
    families.find(({ name }) => name === pinMetrics[metric].name)?.samples;
}

it("reports a pin's level under the name of its reservation", () => {
  expect(collect({})("level")).toEqual([{ labels: { pin: "GPIO17", name: "lamp" }, value: 1 }]);
});

it("reports a fault instead of the pin's last known level", () => {
  const samplesOf = collect({}, { fault: "The line is gone" });
  expect(samplesOf("level")).toEqual([]);
  expect(samplesOf("fault")).toMatchObject([{ value: 1 }]);
});

it("only counts a reservation that is waiting", () => {
  const samplesOf = collect({ state: "waiting" });
  expect(samplesOf("reservations")).toContainEqual({ labels: { state: "waiting" }, value: 1 });
  expect(samplesOf("info")).toEqual([]);
});

it.each([
  ["job", { onlyInBoot: "boot" }],
  ["pod", { holder: { userName: holderOf("home"), userId: null } }],
])("leaves out the generated name of a %s's reservation", (_, changes) => {
  expect(collect(changes)("level")).toMatchObject([{ labels: { name: "" } }]);
});
