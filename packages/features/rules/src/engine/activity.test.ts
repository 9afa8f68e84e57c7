// What a running rule tells people about itself.
import type { DeviceState } from "@pi-controller/device-model";
import { MeshError } from "@pi-controller/schema";
import { expect, it, vi } from "vitest";
import { explainRule, previewRule } from "../contract/index.ts";
import { all, at, type Body, block, is, keep, set, wait, when } from "../testing/sample-rules.ts";
import { HOUSE, MINUTE, TestHome } from "../testing/test-home.ts";

const closed = is("door", "closed");
const on = set("lamp", "on");
const warm = { device: "air", above: 25 };
const name = "rule";

async function running(body: Body, ...door: number[]): Promise<TestHome> {
  const home = await TestHome.start();
  await home.create(body);
  await home.feed("door", ...door);
  return home;
}

it.each<[string | null, Body, number[], string[]]>([
  [null, when(closed, on), [1], ["fired"]],
  ["Waiting before its next action", when(closed, wait(60), on), [1, 0, 1], ["fired", "fired"]],
  ["The condition is met, but not for long enough yet", when(is("door", "closed", 60), on), [1], []],
  ["Waiting for the first reading", { ...when(closed, on), if: warm }, [1], []],
  ["Waiting for the first reading", keep(warm), [], []],
  ["The condition holds", keep(closed), [1, 1], ["began"]],
  ["The condition holds", { ...keep(closed), offDelaySeconds: 60 }, [1, 0, 1], ["began"]],
  ["The condition holds", block(closed, "lamp"), [1, 1], ["began"]],
  [null, { ...keep(closed), block: ["heater"] }, [1, 0], ["ended", "began"]],
  [null, block(closed, "lamp"), [1, 0], ["ended", "began"]],
  [
    "The condition has ended; waiting for the off delay",
    { ...keep(closed), offDelaySeconds: 60 },
    [1, 0],
    ["began"],
  ],
  [
    "The condition has ended; the block ends after a delay",
    { ...block(closed, "lamp"), offDelaySeconds: 60 },
    [1, 0],
    ["began"],
  ],
  [
    "The condition has ended; the alarm ends after a delay",
    { while: closed, alert: { title: "Look", severity: "warning" }, offDelaySeconds: 60 },
    [1, 0],
    ["alarm"],
  ],
  ["Blocking while the condition is unknown", block(warm, "lamp"), [], []],
  ["Not blocking while the condition is unknown", { ...block(warm, "lamp"), whileUnknown: "allow" }, [], []],
  ["Waiting for the first reading", { thermostat: { sensor: "air", output: "lamp", target: 20 } }, [], []],
])("shows the activity '%s' for %j", async (activity, body, door, types) => {
  const home = await running(body, ...door);
  expect(await home.rule()).toMatchObject({
    activity,
    lastFiredAt: types.length === 0 ? null : expect.any(String),
  });
  expect((await home.call(explainRule, { name })).outcomes).toMatchObject(
    types.map((type) => ({ type, count: 1 })),
  );
});

it.each<[string, Body, string]>([
  ["The condition is met, but lamp is off: why", when(closed, on), "command"],
  ["The condition holds, but lamp does not follow: why", keep(closed), "block"],
  ["The condition holds, but lamp does not follow: why", keep(closed), "trip"],
  ["The condition holds, but lamp does not follow: why", keep(closed), "time-limit"],
  ["The condition holds", keep(closed, "lamp", "off"), "standing"],
  [
    "Idle at 10 °C; lamp is held off: why",
    { thermostat: { sensor: "air", output: "lamp", target: 20 } },
    "interlock",
  ],
  [
    "Idle at 10 °C; why ends in 2 minutes",
    { thermostat: { sensor: "air", output: "lamp", target: 20 } },
    "shortest-time",
  ],
  [
    "Overridden for another 2 minutes",
    { thermostat: { sensor: "air", output: "lamp", target: 20 } },
    "fallback",
  ],
])("explains an output that is off (%#): %s", async (activity, body, source) => {
  const home = await running(body, 1);
  await home.hold(10, 1);
  home.setState("lamp", {
    status: "ok",
    values: { on: 0 },
    reason: { source, text: "why", until: new Date(home.clock.now() + 100_000).toISOString() },
  });
  expect((await home.rule()).activity).toBe(activity);
});

it.each<[string, Partial<DeviceState>]>([
  ["lamp is blocked by an emergency stop", { status: "stopped" }],
  ["lamp has failed: no reason given", { status: "failed" }],
  ["lamp is held off: why", { reason: { source: "old-card", text: "why" } }],
  [
    "lamp needs a reset: it was tripped",
    { protection: { rules: [], blocks: [], trip: { cause: "block", text: "tripped", since: "" } } },
  ],
])("fails while its second output has the problem: %s", async (problem, state) => {
  const both: Body = { while: closed, keep: ["heater", "lamp"].map((device) => ({ device, value: "on" })) };
  for (const body of [both, when(closed, set("heater", "on"), on)]) {
    const home = await running(body);
    home.setState("lamp", { status: "ok", values: {}, ...state });
    expect(await home.rule()).toMatchObject({ status: "failing", problem });
  }
});

it.each([
  ["its own block", name, "Tripped: lamp stays off until it is reset"],
  ["another rule", "other", null],
])("does not call a block failing after %s has tripped its output", async (_, rule, activity) => {
  const home = await running(block(closed, "lamp"), 0);
  const trip = { cause: "block", text: "tripped", since: "", rule };
  home.setState("lamp", { status: "ok", values: {}, protection: { rules: [], blocks: [], trip } });
  expect(await home.rule()).toMatchObject({ status: "active", problem: null, activity });
});

it("shows a refused command until the next one works", async () => {
  const home = await running(when(closed, on));
  vi.spyOn(home.devices, "operate").mockRejectedValueOnce(new MeshError("UNAVAILABLE", "Busy"));
  await home.feed("door", 1);
  expect((await home.rule()).problem).toBe("Could not set lamp: Busy");
  await home.feed("door", 0, 1);
  expect((await home.rule()).problem).toBeNull();
});

it("says how to renew the lapsed grant of a job", async () => {
  const home = await running({ ...when(closed, { type: "job", job: "photo" }), displayName: "Camera" });
  home.jobError = new MeshError("UNAUTHENTICATED", "Lapsed");
  await home.feed("door", 1);
  const reason =
    "Could not run the job photo: Lapsed. Save the rule again, or run pictl security signatures renew";
  expect(home.events.at(-1)?.data).toEqual({ name, displayName: "Camera", reason });
});

it("sends only the title of an alert without a text", async () => {
  const home = await running(
    when(is("door", "on"), { type: "alert", title: "Look", severity: "warning" }),
    1,
  );
  expect(home.alerts).toMatchObject([{ text: "", page: "rules?rule=rule" }]);
});

it("explains each part of its condition", async () => {
  const home = await TestHome.start();
  home.node(HOUSE).timeZone = "UTC";
  await home.create(keep(all(is("door", "open", 600), { not: { after: "07:00" } }, { before: "08:00" })));
  await home.clock.advance(2.5 * MINUTE);
  const { condition, nextWindowChangeAt } = await home.call(explainRule, { name });
  expect(condition.map(({ depth, detail, holds }) => `${depth} ${holds} ${detail}`)).toEqual([
    "0 false null",
    "1 false open, only for 2 minutes so far",
    "1 true null",
    "2 false next from 2026-01-05 07:00",
    "1 true until 2026-01-05 08:00",
  ]);
  expect(nextWindowChangeAt).toBe("2026-01-05T07:00:00.000Z");
});

it.each([
  [true, "2026-01-05T06:00:00.000Z"],
  [false, null],
])("previews a draft (enabled: %s) with its first reading and next time", async (enabled, nextFiringAt) => {
  const home = await TestHome.start();
  home.clock.setTimer(() => home.report("air", 30), 1_000);
  expect(await home.call(previewRule, { name, enabled, ...at("07:00", [on]), if: warm })).toMatchObject({
    text: expect.stringContaining("25 °C"),
    condition: [{ holds: true, detail: "30 °C" }],
    nextFiringAt,
    outcomes: [],
  });
});
