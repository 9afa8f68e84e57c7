// Features: backups, devices, rules, jobs, alerts, mqtt, views
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BackupList, BackupView } from "@pi-controller/backups";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { run } from "../../packages/cli/src/run.ts";
import { bearer } from "../../scripts/mesh-setup.ts";
import { json } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
let peer: PeerProcess;
let folder: string;

async function apply(home: string): Promise<void> {
  writeFileSync(join(folder, "home.yaml"), home);
  const { notes, terminal } = testTerminal({ isInteractive: false });
  const env = {
    PICTL_URL: peer.url,
    PICTL_TOKEN: peer.access.apiToken,
    PICTL_CONFIG: join(folder, "config.json"),
    PICTL_SECRET_API_KEY: "a secret",
  };
  expect(await run(["apply", join(folder, "home.yaml")], { env, terminal }), notes.join("")).toBe(0);
}

async function send(method: string, path: string, body: object): Promise<string> {
  const request = json(method, body);
  const headers = { ...bearer(peer.access), ...request.headers };
  const answer = await fetch(`${peer.url}/api/v2/${path}`, { ...request, headers });
  const text = await answer.text();
  expect(answer.ok, text).toBe(true);
  return text;
}

async function trialOfNewBackup(): Promise<BackupView["trial"]> {
  const { id } = JSON.parse(await send("POST", "backups", {})) as BackupView;
  return waitFor("the trial has ended", async () => {
    const { items } = (await peer.request("/api/v2/backups")).body as BackupList;
    return items.find((each) => each.id === id && each.trial.state !== "running")?.trial;
  });
}

beforeAll(async () => {
  [peer] = await startMesh(cleanup, 2);
  folder = cleanup.temporaryDirectory();
  const { password } = peer.access;
  // The peer's own API stands in for a receiver and a broker that refuse everything.
  await send("POST", "alert-channels", { name: "phone", kind: "webhook", url: peer.url });
  const url = peer.url.replace("http", "mqtt");
  await send("PATCH", "mqtt", { url, userName: "pis", brokerPassword: "secret", skipTest: true });
  await send("POST", "users", { name: "guest", roles: ["monitor"], newPassword: password, password });
  await send("PUT", "flags/holiday", { value: true });
  await send("PUT", "debian-updates/window", { days: ["wed"], at: "03:00", password });
  await apply(`
location: 52.52, 13.41
devices:
  - { name: lamp, node: pi-a, kind: switch, class: light, gpio: 17, afterRestart: on }
  - { name: heater, node: pi-a, kind: switch, class: heater, gpio: 21 }
  - { name: door, node: pi-b, kind: contact, class: door, gpio: 22 }
  - { name: air, node: pi-b, kind: sensor, chip: bme280 }
  - { name: dew, node: pi-a, kind: sensor, formula: dewPoint(air) }
  - { name: plug, node: pi-b, kind: switch, mqtt: { zigbee2mqtt: plug } }
  - { name: climate, node: pi-a, kind: thermostat, sensor: air, heat: heater, target: 20 }
rules:
  - { name: dusk, when: { at: sunset }, actions: [{ set: lamp, value: on }, { set: plug, value: on }] }
  - { name: airing, while: { device: door, is: open, for: 5m }, block: [heater] }
  - { name: visitor, when: { device: door, to: open }, actions: [{ job: upload }] }
views:
  - { name: hall, users: [guest], items: [lamp, climate] }
jobs:
  - { name: upload, schedule: { cron: "0 3 * * *" }, placement: { kind: nodes, nodes: [pi-b] }, script: "true", secrets: [API_KEY] }
  - { name: logger, service: true, placement: { kind: nodes, nodes: [pi-a] }, script: "echo started >> ${folder}/starts; exec sleep infinity" }
`);
  await waitFor("the service runs", async () => existsSync(join(folder, "starts")));
  await send("PUT", "backup-schedule", { everyHours: null, keep: 5 });
  await send("POST", "backup-kit", { password });
});
afterAll(() => cleanup.run());

it("restores a house of two nodes in a trial, without running its jobs", async () => {
  expect(await trialOfNewBackup()).toMatchObject({ state: "passed", problem: null });
  expect(readFileSync(join(folder, "starts"), "utf8")).toBe("started\n");
});

it("passes if two nodes use the same pin, and names what it could not try", async () => {
  await apply(`
devices:
  - { name: fan-a, node: pi-a, kind: switch, gpio: 5 }
  - { name: fan-b, node: pi-b, kind: switch, gpio: 5 }
rules:
  - { name: fans, when: { at: "06:00" }, actions: [{ set: fan-a, value: on }, { set: fan-b, value: on }] }
views:
  - { name: attic, items: [fan-a, fan-b] }
`);
  expect(await trialOfNewBackup()).toMatchObject({
    state: "passed",
    problem: expect.stringMatching(/^Not tried, .*devices\/fan-[ab], rules\/fans/),
  });
});
