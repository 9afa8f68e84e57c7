import { expect, it } from "vitest";
import { meshWithChannel } from "../testing/alerts.fixture.ts";

const alarm = { key: "leak", severity: "warning", title: "Leak", text: "Cellar: wet" } as const;
const REMINDER = "Reminder: Leak";

async function start() {
  const mesh = await meshWithChannel("a");
  await mesh.pi("a").alerting.raise({ ...alarm, remindEverySeconds: 600 });
  await mesh.minutes(1);
  return { mesh, later: () => mesh.receiver.titles.flat().slice(1) };
}

it("reminds at the alarm's interval until the all-clear", async () => {
  const { later, mesh } = await start();
  await mesh.minutes(20);
  await mesh.pi("a").alerting.clear(alarm.key, undefined, "Cellar: dry");
  await mesh.minutes(20);
  expect(later()).toEqual([REMINDER, REMINDER, "All clear: Leak"]);
  expect(mesh.receiver.received.slice(2).map(({ alerts }) => alerts[0]?.text)).toEqual([
    "It began 20 min ago, with this message:\nCellar: wet",
    "It lasted 21 min. Cellar: dry",
  ]);
});

it("keeps the interval of reminders across restarts", async () => {
  const { later, mesh } = await start();
  for (let round = 0; round < 6; round++) {
    mesh.crash("a");
    await mesh.start("a");
    await mesh.minutes(4);
  }
  expect(later()).toEqual([REMINDER, REMINDER]);
});

it("does not remind of an alarm that ended while its node was off", async () => {
  const { later, mesh } = await start();
  mesh.crash("a");
  await mesh.minutes(60);
  await mesh.start("a");
  await mesh.minutes(0.25);
  await mesh.pi("a").alerting.clear(alarm.key);
  await mesh.minutes(1);
  expect(later()).toEqual(["All clear: Leak"]);
});

it("queues only one reminder while the receiver is down", async () => {
  const { mesh } = await start();
  mesh.receiver.isUp = false;
  await mesh.minutes(45);
  expect(await mesh.view("a")).toMatchObject({ waiting: 1 });
});

it("goes on reminding after the clock is set back", async () => {
  const { later, mesh } = await start();
  mesh.setTime(0);
  await mesh.minutes(31);
  expect(later()).toEqual([REMINDER, REMINDER]);
});

it("stops reminding when the alarm no longer asks for it", async () => {
  const { later, mesh } = await start();
  await mesh.pi("a").alerting.raise(alarm);
  await mesh.minutes(15);
  expect(later()).toEqual([]);
});

it("reminds only every half hour after ten intervals", async () => {
  const { later, mesh } = await start();
  await mesh.minutes(135);
  expect(later()).toHaveLength(11);
});
