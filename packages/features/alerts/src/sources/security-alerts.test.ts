import { expect, it } from "vitest";
import { meshWithChannel, problem } from "../testing/alerts.fixture.ts";

const newToken = { by: "ada", change: "created an API token", target: "backup", address: "10.0.0.7" };
const NEW_TOKEN = "ada created an API token: backup";

async function titlesAfterNewToken(mesh: Awaited<ReturnType<typeof meshWithChannel>>): Promise<string[]> {
  mesh.emit(mesh.pi("b"), "security.credentials.changed", newToken);
  await mesh.minutes(3);
  return mesh.receiver.titles.flat();
}

it.each([
  ["security.credentials.changed", newToken, NEW_TOKEN],
  ["security.user.changed", { userName: "eve", change: "password reset" }, "User eve: password reset"],
  ["security.node.admitted", { name: "shed", by: "ada", joinToken: null }, "shed has joined the mesh"],
  ["security.second-factor.locked", { userName: "ada" }, "Repeated wrong codes for ada"],
  ["security.root.kept", { by: "ada" }, "ada cancelled the replacement of the root certificate"],
])("reports %s by default", async (type, data, title) => {
  const mesh = await meshWithChannel("ab");
  mesh.emit(mesh.pi("b"), type, data);
  await mesh.minutes(1);
  expect(mesh.receiver.received).toMatchObject([{ alerts: [{ topic: "security", title }] }]);
});

it("keeps a stranger's wrong passwords from flooding the channel", async () => {
  const mesh = await meshWithChannel("ab");
  for (const address of ["10.0.0.1", "10.0.0.2"]) {
    mesh.emit(mesh.pi("b"), "security.login.locked", { userName: "ada", address });
    await mesh.minutes(1);
  }
  expect(mesh.receiver.titles).toEqual([["Repeated wrong passwords for ada"]]);
});

it("leaves the topic off after another change of the channel", async () => {
  const mesh = await meshWithChannel("ab", { topics: ["nodes"] });
  await mesh.update("b", { delaySeconds: 5 });
  expect(await titlesAfterNewToken(mesh)).toEqual([]);
});

it("reports nothing else to a channel that has only this topic", async () => {
  const mesh = await meshWithChannel("ab", { topics: ["security"] });
  mesh.pi("a").findings = [problem("a has under-voltage", { alert: { topic: "voltage" } })];
  expect(await titlesAfterNewToken(mesh)).toEqual([NEW_TOKEN]);
});

it("shows the topic on every node", async () => {
  const mesh = await meshWithChannel("ab", { topics: ["security", "jobs"] });
  expect(await mesh.view("b")).toMatchObject({ topics: ["jobs", "security"] });
});

it("reports a reset with the emergency kit to a channel without the topic", async () => {
  const mesh = await meshWithChannel("ab", { topics: ["rules"] });
  mesh.emit(mesh.pi("b"), "backup.kit.used", { message: "ada was reset" });
  await mesh.minutes(1);
  expect(mesh.receiver.received).toMatchObject([{ alerts: [{ text: "ada was reset" }] }]);
});
