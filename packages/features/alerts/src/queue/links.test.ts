import { expect, it } from "vitest";
import { meshWithChannel } from "../testing/alerts.fixture.ts";
import { DeliveryError } from "./transport.ts";

const leak = { severity: "warning", title: "Leak", text: "", page: "devices/cellar" } as const;

it("links to another node's configured address only while that node is alive", async () => {
  const mesh = await meshWithChannel("abc");
  const [sender, other] = [await mesh.holder(0), await mesh.holder(2)];
  other.address = { url: "https://example.org/pi", isConfigured: true };
  await mesh.minutes(1);
  await sender.alerting.send(leak);
  await mesh.minutes(1);
  mesh.powerOff(other.name);
  await mesh.minutes(3);
  expect(mesh.receiver.received.map(({ link }) => link)).toEqual([
    "https://example.org/pi/devices/cellar",
    `https://${sender.name}.invalid/nodes/${other.id}`,
  ]);
});

it("delivers an alert without its link to a receiver that refuses links", async () => {
  const mesh = await meshWithChannel("a");
  mesh.receiver.answer = ({ link }) =>
    link === undefined ? [] : Promise.reject(new DeliveryError("refused", "Spam"));
  await mesh.pi("a").alerting.send(leak);
  await mesh.minutes(1);
  expect(mesh.receiver.titles).toEqual([["Leak"]]);
});

it("links to the Alerts page in place of an invalid page", async () => {
  const mesh = await meshWithChannel("a");
  await mesh.pi("a").alerting.send({ ...leak, page: "../a b" });
  await mesh.minutes(1);
  expect(mesh.receiver.received).toMatchObject([{ link: "https://a.invalid/alerts" }]);
});
