import { expect, it } from "vitest";
import { meshWithChannel } from "../testing/alerts.fixture.ts";

const alarm = { key: "rule garage", severity: "critical", title: "The garage is open", text: "" } as const;
const ALL_CLEAR = "All clear: The garage is open";

async function start() {
  const mesh = await meshWithChannel("a");
  const raise = () => mesh.run(mesh.pi("a").alerting.raise(alarm));
  const clear = () => mesh.run(mesh.pi("a").alerting.clear(alarm.key));
  return { mesh, raise, clear };
}

it("sends an alarm and its all-clear once each, despite repeats and crashes", async () => {
  const { clear, mesh, raise } = await start();
  for (const step of [clear, raise, raise, clear, clear]) {
    await step();
    mesh.crash("a");
    await mesh.start("a");
    await mesh.minutes(5);
  }
  expect(mesh.receiver.titles).toEqual([[alarm.title], [ALL_CLEAR]]);
  expect(mesh.receiver.received[1]?.text).toContain("It lasted 10 min.");
});

it("keeps the order of alarms in one batch, and titles it with the latest state", async () => {
  const { clear, mesh, raise } = await start();
  for (const step of [raise, clear, raise, clear]) await step();
  await mesh.minutes(1);
  expect(mesh.receiver.titles).toEqual([[alarm.title, ALL_CLEAR, alarm.title, ALL_CLEAR]]);
  expect(mesh.receiver.received[0]).toMatchObject({
    title: `${ALL_CLEAR} (and 3 more)`,
    severity: "critical",
  });
});

it("delivers an alarm before its all-clear after an outage of the receiver", async () => {
  const { clear, mesh, raise } = await start();
  mesh.receiver.isUp = false;
  for (const step of [raise, clear]) {
    await step();
    await mesh.minutes(2);
  }
  mesh.receiver.isUp = true;
  await mesh.minutes(10);
  expect(mesh.receiver.titles.flat()).toEqual([alarm.title, ALL_CLEAR]);
});

it("sends the all-clear to a paused channel when it resumes", async () => {
  const { clear, mesh, raise } = await start();
  await raise();
  await mesh.minutes(1);
  await mesh.update("a", { paused: true });
  await clear();
  await mesh.update("a", { paused: false });
  await mesh.minutes(1);
  expect(mesh.receiver.titles).toEqual([[alarm.title], [ALL_CLEAR]]);
});
