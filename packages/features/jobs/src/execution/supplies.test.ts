import { MeshError } from "@pi-controller/schema";
import { expect, it, vi } from "vitest";
import { triggerJob } from "../contract/index.ts";
import type { PinsPort } from "../ports.ts";
import type { SchedulerPorts } from "../scheduler.ts";
import { specOf } from "../sensors/sensor-job.ts";
import { JobMesh } from "../testing/job-mesh.ts";

async function meshWith(ports: Partial<SchedulerPorts>): Promise<JobMesh> {
  const mesh = await JobMesh.start(["pi-a"]);
  await mesh.kill("pi-a");
  mesh.machine("pi-a").ports = ports;
  await mesh.boot("pi-a");
  return mesh;
}

it("waits for a run's secrets without exposing them in the job, document or events", async () => {
  const binding = { names: ["KEY"], digest: "a".repeat(64), keepers: [] };
  const admitted: string[] = [];
  let isKeeperBack = false;
  const mesh = await meshWith({
    attachments: {
      inputs: { fetch: async () => [] },
      secrets: {
        distribute: async () => binding,
        admit: async (_binding, lock) => void admitted.push(lock),
        async obtain(job, _binding, lock = "") {
          if (!isKeeperBack) throw new MeshError("UNAVAILABLE", "No keeper answers");
          return job === "nightly" && admitted.includes(lock) ? { KEY: "hunter2" } : {};
        },
      },
    },
  });
  await mesh.submit({
    name: "nightly",
    command: ["true"],
    schedule: { cron: "@daily" },
    secrets: { KEY: "hunter2" },
  });
  const { id } = await mesh.call(triggerJob, { id: "nightly" });
  await mesh.clock.advance(10_000);
  expect(await mesh.job(id)).toMatchObject({
    state: "waiting",
    reason: "pi-a: No keeper answers",
    secretNames: ["KEY"],
  });
  isKeeperBack = true;
  await mesh.clock.advance(10_000);
  expect(mesh.started).toMatchObject([{ request: { secrets: { KEY: "hunter2" } } }]);
  expect(JSON.stringify([await mesh.job(id), mesh.edits.all(), mesh.events, mesh.problems])).not.toContain(
    "hunter2",
  );
  expect(mesh.scheduler("pi-a").needs(binding.digest)).toBe(true);
});

it("holds a run's pin across a restart, and releases it when the run ends", async () => {
  const held = new Set(["somebody"]);
  const resumed: string[] = [];
  const mesh = await meshWith({
    pins: {
      taken: async () => (held.size > 0 ? ["GPIO17"] : []),
      async hold({ id }) {
        held.add(id);
        return { GPIO17_SOCKET: "/pins/gpio17" };
      },
      async resume(id) {
        resumed.push(id);
        return {};
      },
      release: async (id) => void held.delete(id),
    },
  });
  const { id } = await mesh.submit({
    command: ["sleep", "60"],
    placement: { kind: "all" },
    needs: { pins: ["GPIO17"] },
  });
  expect(await mesh.job(id)).toMatchObject({ reason: "pi-a: GPIO17 is in use" });
  held.clear();
  await mesh.clock.advance(10_000);
  expect(mesh.started).toMatchObject([
    { request: { hasPins: true, env: { GPIO17_SOCKET: "/pins/gpio17" } } },
  ]);
  await mesh.kill("pi-a");
  await mesh.boot("pi-a");
  await mesh.clock.advance(1_000);
  expect(resumed).toEqual([mesh.started[0]?.request.id]);
  await mesh.clock.advance(60_000);
  expect(held.size).toBe(0);
  const [counter] = mesh.scheduler("pi-a").metrics();
  expect(counter?.samples).toContainEqual({ labels: { result: "succeeded" }, value: 1 });
});

it("lends a device's script its pins, and gives it the header's chip", async () => {
  const hold = vi.fn<PinsPort["hold"]>(async () => ({}));
  const mesh = await meshWith({
    pins: { taken: async () => [], hold, resume: async () => ({}), release: async () => undefined },
  });
  const hardware = { busDevices: [], serialPorts: [], deviceFiles: [], gpios: [23] };
  const times = { intervalSeconds: 30, timeoutSeconds: 15 };
  const command = { sensor: "door", node: mesh.node("pi-a").id, command: "door.py", mode: undefined };
  await mesh.submit(specOf({ ...command, ...times, ...hardware }, []));
  await mesh.clock.advance(10_000);
  expect(mesh.started[0]?.request.deviceFiles).toEqual(["/dev/gpiochip0"]);
  expect(hold.mock.calls[0]?.[0].needs).toMatchObject({ pins: ["GPIO23"], deviceFiles: ["/dev/gpiochip0"] });
});

it("releases a run's pin once its process has exited, before the result is stored", async () => {
  const held = new Set<string>();
  const mesh = await meshWith({
    pins: {
      taken: async () => [],
      async hold({ id }) {
        held.add(id);
        return {};
      },
      resume: async () => ({}),
      release: async (id) => void held.delete(id),
    },
  });
  const { runner } = mesh.machine("pi-a");
  const death = Promise.withResolvers<void>();
  vi.spyOn(runner, "waitUntilDead").mockReturnValue(death.promise);
  await mesh.submit({ command: ["sleep", "600"], needs: { pins: ["GPIO17"] } });
  await mesh.clock.advance(1_000);
  expect(held.size).toBe(1);
  death.resolve();
  await mesh.clock.advance(1_000);
  expect(held.size).toBe(0);
});

it("keeps running a schedule with pins after its author's logins end, until the author is removed", async () => {
  const none = async () => ({});
  const mesh = await meshWith({
    pins: { taken: async () => [], hold: none, resume: none, release: async () => undefined },
  });
  const { id } = await mesh.submit({
    name: "pump",
    command: ["true"],
    schedule: { cron: "* * * * *" },
    needs: { pins: ["GPIO17"] },
  });
  mesh.users.endLogins("ada");
  await mesh.clock.advance(70_000);
  mesh.users.setProblem("ada", "user-removed");
  await mesh.clock.advance(60_000);
  expect(await mesh.runs(id)).toMatchObject([
    { state: "succeeded" },
    { state: "failed", reason: expect.stringContaining("ada, who has been disabled or removed") },
  ]);
});

it("starts the jobs that share a serial port once it is plugged in", async () => {
  const mesh = await meshWith({});
  const needs = { serialPorts: ["/dev/ttyUSB0"] };
  const { id } = await mesh.submit({ command: ["sleep", "60"], placement: { kind: "all" }, needs });
  await mesh.submit({ command: ["sleep", "60"], placement: { kind: "all" }, needs });
  expect(await mesh.job(id)).toMatchObject({ reason: "pi-a: serial port /dev/ttyUSB0 is not connected" });
  mesh.machine("pi-a").runner.deviceFiles.add("/dev/ttyUSB0");
  await mesh.clock.advance(10_000);
  const request = { deviceFiles: needs.serialPorts };
  expect(mesh.started).toMatchObject([{ request }, { request }]);
});

it("gives no serial port to a schedule whose author has been removed", async () => {
  const mesh = await meshWith({});
  mesh.machine("pi-a").runner.deviceFiles.add("/dev/ttyUSB0");
  const needs = { serialPorts: ["/dev/ttyUSB0"] };
  const { id } = await mesh.submit({
    name: "meter",
    command: ["true"],
    schedule: { cron: "* * * * *" },
    needs,
  });
  await mesh.clock.advance(70_000);
  mesh.users.setProblem("ada", "user-removed");
  await mesh.clock.advance(60_000);
  expect(await mesh.runs(id)).toMatchObject([
    { state: "succeeded" },
    { state: "failed", reason: expect.stringContaining("ada, who has been disabled or removed") },
  ]);
});

it("refuses a job with a serial port from a user who may not reserve pins", async () => {
  const mesh = await meshWith({});
  mesh.users.setRights("ada", ({ resource }) => resource !== "gpio");
  await mesh.submit({ command: ["true"] });
  const submission = mesh.submit({ command: ["true"], needs: { serialPorts: ["/dev/ttyUSB0"] } });
  await expect(submission).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
});
