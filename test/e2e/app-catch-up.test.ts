// Features: apps, templates
// Nodes deploy an app for their labels by themselves, with real Docker.
import type { AppView } from "@pi-controller/apps/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { importBusybox } from "../support/machines/docker.ts";
import { startDockerMesh } from "../support/machines/docker-mesh.ts";
import type { MachineMesh } from "../support/machines/machine-mesh.ts";
import { Cleanup } from "../support/peer-process.ts";

const SLOWLY = { interval: 1_000, timeout: 90_000 };
const COMPOSE = `services:
  main: { image: "local/box:1", command: sleep 1d, stop_signal: SIGKILL, env_file: .env, volumes: ["data:/data"] }
volumes: { data: {} }`;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let mesh: MachineMesh;

const onB = (script: string): Promise<string> => mesh.machine("pi-b").run(["sh", "-ec", script]);
const secretOnB = (): Promise<string> => onB("docker exec agent-main-1 sh -c 'echo $SECRET' || true");
const label = (node: string, labels: string): Promise<string> =>
  mesh.pictl("nodes", "update", node, "--labels", labels);
const instances = async (): Promise<AppView["instances"]> =>
  (JSON.parse(await mesh.pictl("apps", "get", "agent", "-o", "json")) as AppView).instances;

async function up(secret: string): Promise<void> {
  await mesh.machines[0].run(["tee", "/srv/agent/.env"], `SECRET=${secret}\n`);
  await mesh.pictl("apps", "up", "/srv/agent", "--labels", "room=garden", "--yes");
}

// The tests build on each other.
describe.skipIf(skipWithout(capabilities.machines))("an app with labels on real Docker", () => {
  beforeAll(async () => {
    mesh = await startDockerMesh(cleanup, ["pi-a", "pi-b"]);
    const [first] = mesh.machines;
    await importBusybox(first, "local/box:1");
    await first.run(["sh", "-ec", "mkdir -p /srv/agent; docker save --output /srv/box.tar local/box:1"]);
    await first.run(["tee", "/srv/agent/compose.yaml"], COMPOSE);
    await mesh.pictl("apps", "images", "upload", "/srv/box.tar");
    await label("pi-a", "room=garden");
    await up("the-first-secret");
  });

  it("reaches a node that is labelled later, with its secrets and its uploaded image", async () => {
    await label("pi-b", "room=garden");
    await expect.poll(secretOnB, SLOWLY).toBe("the-first-secret");
    const applied = { state: "running", deployment: "applied" };
    await expect.poll(instances, SLOWLY).toMatchObject([applied, applied]);
  });

  it("stops there when the label is changed, and goes on with its data when the label is back", async () => {
    await onB("docker exec agent-main-1 touch /data/mark");
    await label("pi-b", "room=shed");
    await expect.poll(() => onB("docker ps --quiet"), SLOWLY).toBe("");
    await label("pi-b", "room=garden");
    await expect.poll(() => onB("docker exec agent-main-1 ls /data || true"), SLOWLY).toBe("mark");
  });

  it("gives a node the revision that it has missed", async () => {
    await expect.poll(instances, SLOWLY).toMatchObject([{}, { state: "running" }]);
    await onB("systemctl stop pi-controller");
    await expect.poll(instances, SLOWLY).toMatchObject([{}, { state: "unknown" }]);
    await up("the-second-secret");
    expect(await instances()).toMatchObject([{ deployment: "applied" }, { deployment: "pending" }]);
    await onB("systemctl start pi-controller");
    await expect.poll(secretOnB, SLOWLY).toBe("the-second-secret");
    await expect.poll(instances, SLOWLY).toMatchObject([{}, { state: "running", deployment: "applied" }]);
  });
});
