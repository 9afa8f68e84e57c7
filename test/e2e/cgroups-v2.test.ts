// The installed package on Debian 13 with cgroups v2, as on a Pi. The tests follow one machine through its boots, in order.
// Features: jobs, logs, machine, power
import { hasJobEnded, type Job, type JobSpecInput, type OutputPage } from "@pi-controller/jobs/contract";
import type { JournalPage } from "@pi-controller/logs/contract";
import type { Check, Diagnosis } from "@pi-controller/machine/contract";
import type { OperationView } from "@pi-controller/operations";
import type { MeshView } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { becomesMember, claimMesh } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { type Command, commandOver } from "../support/machines/installed-peer.ts";
import { installedSystem } from "../support/machines/installed-system.ts";
import { BUSYBOX_IMAGE, withPodman } from "../support/machines/podman.ts";
import { Cleanup } from "../support/peer-process.ts";
import { VirtualMachine } from "../support/virtual-machine/virtual-machine.ts";
import { waitFor } from "../support/wait.ts";

const MIB = 2 ** 20;
/** Every request takes time from the guest's only processor. */
const SLOWLY = { everyMs: 1_000 };
/** About what a Zero 2 W has. */
const MEMORY = "mem=460M";
const OWN_CGROUP = "/sys/fs/cgroup$(cut -d: -f3 /proc/self/cgroup)";
const EXCEEDS_MEMORY_LIMIT = {
  script: "exec dd if=/dev/zero of=/dev/null bs=48M count=1",
  needs: { memoryBytes: 16 * MIB },
};

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let machine: VirtualMachine;
let command: Command;
let password: string;
let node: string;
let shutdown: OperationView;

describe.skipIf(skipWithout(capabilities.virtualMachines))("Debian 13 with cgroups v2", () => {
  describe("without the memory controller, as Raspberry Pi OS boots", () => {
    beforeAll(async () => {
      const [packageFile = ""] = await makePackages([ownArchitecture()]);
      machine = new VirtualMachine(cleanup, "pi-a", withPodman(await installedSystem(cleanup, packageFile)));
      await machine.powerOn([MEMORY, "cgroup_disable=memory"]);
      const code = await waitFor("a set-up code", () => machine.run("cat /var/lib/pi-controller/setup-code"));
      const access = await claimMesh(machine.ask, { code, meshName: "garden" });
      password = access.password;
      command = commandOver(machine.ask, access);
      ({ node } = await command<MeshView>("GET", "mesh"));
    });

    it("explains in the doctor's report how to enable the memory cgroup", async () => {
      expect(await finding("Cgroups")).toMatchObject({
        status: "warning",
        fix: expect.stringContaining("cgroup_enable=memory"),
      });
    });

    it("runs a job in a sandbox", async () => {
      const script = `
        id -un
        ls /var/lib/pi-controller >/dev/null 2>&1 || echo no keys
        grep -q ' / ro,' /proc/self/mountinfo && echo read-only`;
      expect(await outputOf(await runJob({ script }))).toBe("pi-controller-job\nno keys\nread-only\n");
    });

    it("throttles a job at its CPU quota", expectThrottling);

    it("reports that a job's memory limit is not enforced", async () => {
      expect(await runJob(EXCEEDS_MEMORY_LIMIT)).toMatchObject({
        state: "succeeded",
        latestRuns: [{ enforcesLimits: false }],
      });
    });

    it("keeps a container in its job's cgroup", async () => {
      await machine.run(
        `podman import --quiet --change=ENV=PATH=/bin /usr/share/containers/busybox.tar ${BUSYBOX_IMAGE}`,
      );
      await expectContainerInJobCgroup();
    });

    it("gives a job no more room for files than half of its memory", async () => {
      const script =
        "for place in . /tmp /var/tmp /dev/shm; do head -c 7M /dev/zero 2>&- > $place/file; echo $?; done";
      expect(await outputOf(await runJob({ script, needs: { memoryBytes: 32 * MIB } }))).toBe("0\n0\n1\n1\n");
    });

    it("keeps a job's directory between runs, in a container too, and hides it from other jobs", async () => {
      const command = ["sh", "-c", "echo run >> $PI_CONTROLLER_JOB_DIR/log; cat $PI_CONTROLLER_JOB_DIR/log"];
      await runJob({ name: "counter", command });
      expect(await outputOf(await runJob({ name: "counter", command, image: BUSYBOX_IMAGE }))).toBe(
        "run\nrun\n",
      );
      const other = await runJob({ name: "other", script: "ls $PI_CONTROLLER_JOB_DIR/.." });
      expect(await outputOf(other)).toMatch(/^other\.[\w-]+\n$/);
    });

    it("ends and removes a container that a root job has started", async () => {
      await machine.run("echo 'allow-root: true' > /etc/pi-controller/jobs.yaml");
      const script = `podman run --detach --rm --network=host ${BUSYBOX_IMAGE} sleep 602`;
      expect(await runJob({ script, asRoot: true })).toMatchObject({ state: "succeeded" });
      expect(await machine.run("pgrep -fx 'sleep 602' || true")).toBe("");
      await expect.poll(() => machine.run("podman ps --all --quiet"), { interval: 1_000 }).toBe("");
    });

    it("copies a service's output to the journal without its secrets", async () => {
      const script = 'printf "the key is hun"; sleep 1; echo ter2; exec sleep 600';
      const service = { name: "talker", service: true, script, secrets: { KEY: "hunter2" } };
      await submit(service);
      await expect.poll(() => messages("search=the+key"), { interval: 1_000 }).toEqual(["the key is ***"]);
      await command("DELETE", "jobs/talker");
    });

    it("filters the journal by unit and priority", async () => {
      const script = `echo "<3>probe failed"; echo "<6>probe ran"; sleep 600`;
      await machine.run(
        `systemd-run --quiet --unit=probe --property=SyslogIdentifier=probe sh -c '${script}'`,
      );
      await expect.poll(() => messages("unit=probe"), { interval: 1_000 }).toContain("probe ran");
      expect(await messages("unit=probe&priority=err")).toEqual(["probe failed"]);
      expect(await messages("unit=ssh&search=probe")).toEqual([]);
    });

    it("powers the machine off", async () => {
      shutdown = await command<OperationView>("POST", "power/shutdown", { all: true, password });
      await waitFor("the machine is off", () => !machine.isOn);
    });
  });

  describe("with the memory controller", () => {
    beforeAll(async () => {
      await machine.powerOn([MEMORY]);
      await becomesMember(machine.ask);
      // On a busy machine, the peer is up before sshd.
      await waitFor("sshd answers", () => machine.run("true"));
    });

    it("reports the earlier shutdown as done", () => expectDone(shutdown));

    it("filters the journal by boot", async () => {
      expect(await messages("unit=probe&priority=err&boot=-1")).toEqual(["probe failed"]);
      expect(await messages("unit=probe&boot=0")).toEqual([]);
    });

    it("passes the doctor's memory cgroup check", async () => {
      expect(await finding("Cgroups")).toMatchObject({ status: "ok", detail: expect.stringContaining("v2") });
    });

    it("gives the peer priority over other programs", async () => {
      const settings = await machine.run("cd /sys/fs/cgroup/pi_controller.slice; cat cpu.weight memory.low");
      expect(settings.split("\n").map(Number)).toEqual([1_000, 128 * MIB]);
    });

    it("throttles a job at its CPU quota", expectThrottling);

    it("kills a job that exceeds its memory limit", async () => {
      expect(await runJob(EXCEEDS_MEMORY_LIMIT)).toMatchObject({
        state: "failed",
        reason: expect.stringContaining("memory"),
        latestRuns: [{ enforcesLimits: true }],
      });
    });

    it("keeps a container in its job's cgroup", expectContainerInJobCgroup);

    it("restarts the machine", async () => {
      const bootId = () => machine.run("cat /proc/sys/kernel/random/boot_id");
      const before = await bootId();
      await expectDone(await command<OperationView>("POST", "power/restart", { all: true, password }));
      expect(await bootId()).not.toBe(before);
    });
  });
});

async function expectThrottling(): Promise<void> {
  const script = `
    cd ${OWN_CGROUP}
    until grep -q '^nr_throttled [1-9]' cpu.stat; do :; done
    cat cpu.max`;
  expect(await outputOf(await runJob({ script, needs: { cpuCores: 0.2 } }))).toBe("20000 100000\n");
}

async function expectContainerInJobCgroup(): Promise<void> {
  const id = await submit({ image: BUSYBOX_IMAGE, command: ["sh", "-c", "echo ready; exec sleep 601"] });
  const hasPrinted = async () => {
    const job = await command<Job>("GET", `jobs/${id}`);
    return (hasJobEnded(job) || (await outputOf(job)).includes("ready")) && job;
  };
  const job = await waitFor("the container runs", hasPrinted, SLOWLY);
  expect(job.state, await outputOf(job)).toBe("running");
  const cgroup = await waitFor("its process", () => machine.run("cat /proc/$(pgrep -fx 'sleep 601')/cgroup"));
  expect(cgroup).toBe(`0::/pi_controller_jobs.slice/pi-controller-job-${job.latestRuns[0]?.id}.service`);
  await command("POST", `jobs/${id}/cancel`, {});
  await ended(id);
}

async function expectDone({ id }: OperationView): Promise<void> {
  const end = async () => {
    const operation = await command<OperationView>("GET", `operations/${id}`);
    return ["done", "failed", "cancelled"].includes(operation.state) && operation;
  };
  // A restart includes a whole boot.
  const operation = await waitFor("the operation ends", end, { ...SLOWLY, withinMs: 280_000 });
  expect(operation.state, JSON.stringify(operation)).toBe("done");
}

async function submit(spec: JobSpecInput): Promise<string> {
  return (await command<Job>("POST", "jobs", { placement: { kind: "all" }, ...spec })).id;
}

function ended(id: string): Promise<Job> {
  const report = async () => {
    const job = await command<Job>("GET", `jobs/${id}`);
    if (hasJobEnded(job)) return job;
    throw new Error(JSON.stringify(job));
  };
  return waitFor("the job ends", report, SLOWLY);
}

async function runJob(spec: JobSpecInput): Promise<Job> {
  return ended(await submit(spec));
}

async function outputOf({ id, latestRuns: [run] }: Job): Promise<string> {
  const { chunks } = await command<OutputPage>("GET", `jobs/${id}/runs/${run?.id}/output`);
  return chunks.map(({ base64 }) => atob(base64)).join("");
}

async function finding(name: string): Promise<Check | undefined> {
  const { checks } = await command<Diagnosis>("GET", `nodes/${node}/doctor`);
  return checks.find((check) => check.name === name);
}

async function messages(query: string): Promise<string[]> {
  const { items } = await command<JournalPage>("GET", `nodes/${node}/journal?${query}`);
  return items.map(({ message }) => message);
}
