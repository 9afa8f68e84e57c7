import { expect, it } from "vitest";
import { meshWithChannel } from "../testing/alerts.fixture.ts";

const ALERT = "The replacement of old needs your help";

it("gives the new node time to continue a stalled replacement", async () => {
  const mesh = await meshWithChannel("a");
  mesh.pi("a").replacements = [{ name: "old", problem: "stalled" }];
  await mesh.minutes(4);
  expect(mesh.receiver.titles).toEqual([]);
  await mesh.minutes(3);
  expect(mesh.receiver.titles).toEqual([[ALERT]]);
});

it("sends the all-clear for a failed replacement only once it has ended", async () => {
  const mesh = await meshWithChannel("a");
  mesh.pi("a").replacements = [{ name: "old", problem: "failed" }];
  await mesh.minutes(3);
  mesh.pi("a").replacements = [{ name: "old", problem: undefined }];
  await mesh.minutes(10);
  expect(mesh.receiver.titles).toEqual([[ALERT]]);
  mesh.crash("a");
  mesh.pi("a").replacements = [];
  await mesh.start("a");
  await mesh.minutes(10);
  expect(mesh.receiver.titles.flat()).toEqual([ALERT, "The replacement of old no longer needs your help"]);
});
