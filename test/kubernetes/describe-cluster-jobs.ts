import { listAuditRecords, updateUser } from "@pi-controller/access/contract";
import { meshMethods } from "@pi-controller/client/procedures";
import {
  type Job,
  type JobDetails,
  type JobProgress,
  type JobSpecInput,
  type SecretValues,
  signerStolen,
} from "@pi-controller/jobs/contract";
import { describe, expect, it } from "vitest";
import { addUser, logIn } from "../support/acts.ts";
import type { KubeMesh } from "../support/kube-mesh.ts";
import { TEST_IMAGE } from "../support/kubernetes-tools.ts";
import type { MachineCluster } from "../support/machines/machine-cluster.ts";
import type { PeerProcess } from "../support/peer-process.ts";
import { clientOf, codeOf } from "../support/pins.ts";
import { sendWith } from "../support/signed-kinds.ts";
import { retryTransient, waitFor } from "../support/wait.ts";

const PATIENTLY = { withinMs: 180_000, everyMs: 500 };
const POLL = { timeout: PATIENTLY.withinMs, interval: PATIENTLY.everyMs };
const NAMESPACE = "--namespace=pi-controller-jobs";
const inCluster = {
  image: TEST_IMAGE,
  placement: { kind: "cluster", cluster: "home" },
} satisfies JobSpecInput;

/** Jobs as objects of a real control plane, in which no pod runs. @param mesh has a server and an agent, in that order */
export function describeClusterJobObjects(mesh: () => KubeMesh): void {
  describe("jobs in the cluster, through an agent", () => {
    const jobs = () => meshMethods(clientOf(mesh().peers[1] as PeerProcess)).jobs;
    const submit = (spec: JobSpecInput & { readonly secrets?: SecretValues }) =>
      retryTransient(() => jobs().submit(spec));
    const read = (object: string, path: string) =>
      mesh().kubectl(["get", object, NAMESPACE, `--output=jsonpath={${path}}`]);

    /** A list lacks the jobs of a cluster that is slow to answer, so this waits for a complete one. */
    async function listAll(): Promise<readonly Job[]> {
      const completeList = async () => {
        const { items, unreachable } = await jobs().list({});
        return unreachable.length === 0 && items;
      };
      return waitFor("the cluster lists its jobs", completeList, PATIENTLY);
    }

    it("keep a schedule in a CronJob, which can be replaced, paused, triggered and deleted", async () => {
      const id = "nightly";
      // Due in about half a year, whenever the test runs.
      const cron = `30 2 1 ${((new Date().getMonth() + 6) % 12) + 1} *`;
      const schedule = { cron, timeZone: "europe/berlin", overlap: "allow" as const };
      const spec = { ...inCluster, name: id, schedule };
      await submit({ ...spec, secrets: { OLD: "first-secret" } });
      const job = await submit({ ...spec, command: ["true"], secrets: { KEY: "second-secret" } });
      expect(job).toMatchObject({ id, kind: "schedule", state: "scheduled", nextRunAt: expect.any(String) });
      expect(await read("cronjob/nightly", ".spec.timeZone")).toBe("Europe/Berlin");
      expect(await read("cronjob/nightly", "@")).not.toContain("-secret");
      expect(await read("secret/nightly", ".data")).toBe(JSON.stringify({ KEY: btoa("second-secret") }));
      expect(await codeOf(submit({ ...spec, placement: { kind: "all" } }))).toBe("FAILED_PRECONDITION");

      const paused = await retryTransient(() => jobs().pause({ id }));
      expect(paused).toMatchObject({ state: "paused", nextRunAt: null });
      expect(await retryTransient(() => jobs().resume({ id }))).toMatchObject({ state: "scheduled" });

      // An attempt that timed out may have left another copy.
      const copy = await retryTransient(() => jobs().trigger({ id }));
      expect(await read(`secret/job-${copy.id.toLowerCase()}`, ".data.KEY")).toBe(btoa("second-secret"));
      const listed = await listAll();
      expect(listed.slice(0, 2)).toMatchObject([{ id }, { id: copy.id, name: id }]);
      expect(await retryTransient(() => jobs().get({ id }))).toMatchObject({
        id,
        spec: { command: ["true"] },
        secretNames: ["KEY"],
      });

      for (const each of listed) {
        const code = await codeOf(retryTransient(() => jobs().delete({ id: each.id })));
        expect(code).toBeOneOf([undefined, "NOT_FOUND"]);
      }
      expect(await codeOf(retryTransient(() => jobs().get({ id })))).toBe("NOT_FOUND");
      await expect.poll(() => read("cronjobs,jobs,secrets", ".items[*].metadata.name"), POLL).toBe("");

      const auditedOnServer = async () =>
        (await clientOf(mesh().peers[0] as PeerProcess).call(listAuditRecords, {})).items;
      const record = { action: "cluster-jobs.submit", target: id, outcome: "allowed" };
      await expect.poll(auditedOnServer, POLL).toContainEqual(expect.objectContaining(record));
    });

    it("are paused and stopped when their user is removed as stolen, until somebody resumes them", async () => {
      const [server, id] = [mesh().peers[0] as PeerProcess, "miner"];
      const user = await addUser(server, "mallory", ["admin"]);
      const send = sendWith(server, await logIn(server, user));
      await send("POST", "jobs", { ...inCluster, name: id, schedule: { cron: "@yearly" } });
      const once = (await send("POST", "jobs", { ...inCluster, command: ["true"] })) as Job;
      const removal = { id: user.id, stolen: true };

      await clientOf(server).call(updateUser, {
        ...removal,
        disabled: true,
        password: server.access.password,
      });
      const get = (id: string) => retryTransient(() => jobs().get({ id }));
      await expect
        .poll(() => get(id), POLL)
        .toMatchObject({ state: "paused", reason: signerStolen("mallory") });
      await expect.poll(() => get(once.id), POLL).toMatchObject({ state: "cancelled" });
      await expect(jobs().trigger({ id })).rejects.toThrow("was stolen");

      expect(await retryTransient(() => jobs().resume({ id }))).toMatchObject({ state: "scheduled" });
      for (const each of [id, once.id]) await retryTransient(() => jobs().delete({ id: each }));
      await expect.poll(() => read("cronjobs,jobs", ".items[*].metadata.name"), POLL).toBe("");
    });

    it("are rejected, and leave nothing behind, if Kubernetes cannot run them", async () => {
      await expect(jobs().submit({ ...inCluster, asRoot: true })).rejects.toThrow("asRoot: is not supported");
      const lastOfMonth = {
        ...inCluster,
        name: "monthly",
        schedule: { cron: "0 0 L * *" },
        secrets: { KEY: "x" },
      };
      expect(await codeOf(submit(lastOfMonth))).toBe("INVALID_ARGUMENT");
      expect(await read("cronjobs,secrets", ".items[*].metadata.name")).toBe("");
    });
  });
}

/** Jobs whose pods run on real kubelets. */
export function describeClusterJobRuns(cluster: () => MachineCluster): void {
  // Four pods that start at once can keep a request beyond its deadline, and repeating any of these is harmless.
  const submit = (spec: object) =>
    waitFor(
      "the job is accepted",
      () => cluster().command<JobDetails>("POST", "jobs", { ...inCluster, ...spec }),
      PATIENTLY,
    );
  const cancel = ({ id }: JobDetails) =>
    waitFor(
      "the job is cancelled",
      () => cluster().command<object>("POST", `jobs/${id}/cancel`, {}),
      PATIENTLY,
    );
  const shell = (script: string) => ["sh", "-c", script, "sh"];

  /** Follows a job from its start until it has ended, or has printed `until`. */
  async function follow(
    { id }: JobDetails,
    until?: string,
  ): Promise<JobProgress & { readonly text: string }> {
    let [query, text] = ["", ""];
    const poll = async () => {
      const progress = await cluster().command<JobProgress>("GET", `jobs/${id}/follow?waitMs=2000${query}`);
      query = `&cursor=${progress.cursor}`;
      text += progress.chunks.map(({ base64 }) => atob(base64)).join("");
      return (progress.isDone || text === until) && { ...progress, text };
    };
    return waitFor(`job ${id} prints ${until ?? "all"}`, poll, PATIENTLY);
  }

  // Concurrent, since each mostly waits for its pod.
  describe.concurrent("jobs that are placed on it", () => {
    it("get their arguments, variables and secrets, and report all output and the exit code", async () => {
      const command = [...shell('echo "$1 $PLAIN $KEY $(id -u)"; seq 20000; exit 3'), "$(PLAIN)"];
      const { job, text } = await follow(
        await submit({ command, env: { PLAIN: "a" }, secrets: { KEY: "b" } }),
      );
      const numbers = Array.from({ length: 20_000 }, (_, index) => `${index + 1}\n`).join("");
      expect(text).toBe(`$(PLAIN) a *** 65534\n${numbers}`);
      expect(job).toMatchObject({
        state: "failed",
        latestRuns: [{ state: "failed", exitCode: 3, cluster: "home" }],
      });
    });

    it("keep their output when they are cancelled, and are not retried", async () => {
      const command = shell("trap 'echo stopped; exit 1' TERM; echo ready; sleep 3600 & wait");
      const submitted = await submit({ command, retries: 3 });
      await follow(submitted, "ready\n");
      await cancel(submitted);
      expect(await follow(submitted)).toMatchObject({
        text: "ready\nstopped\n",
        job: { state: "cancelled", latestRuns: [{ state: "cancelled", attempt: 1 }] },
      });
    });

    it("say why they wait, and can be cancelled meanwhile", async () => {
      const submitted = await submit({ needs: { labels: "room=attic" } });
      const reason = async () => (await cluster().command<JobDetails>("GET", `jobs/${submitted.id}`)).reason;
      await waitFor("it says why", async () => /affinity/.test((await reason()) ?? ""), PATIENTLY);
      await cancel(submitted);
      expect((await follow(submitted)).job.state).toBe("cancelled");
    });

    it("run with pictl", async () => {
      const args = ["--cluster", "home", "--image", TEST_IMAGE, "--", "echo", "hello"];
      expect(await waitFor("it has run", () => cluster().pictl("run", ...args), PATIENTLY)).toContain(
        "hello",
      );
    });
  });
}
