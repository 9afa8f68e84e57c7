import { TestMesh } from "@pi-controller/feature/testing";
import type { ClusterAccess, KubeApi } from "@pi-controller/kube";
import { type CallContext, implement } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import {
  deleteJob,
  getJob,
  type JobDetails,
  type JobSpecInput,
  MAX_CLUSTER_SCHEDULES,
  pauseJob,
  planJob,
  submitJob,
  triggerJob,
} from "../contract/index.ts";
import { manifest } from "../manifest.ts";
import { sampleJob } from "../testing/sample-views.ts";
// Imported on first use, which takes real time, during which the virtual clock would run away.
import "./implementations.ts";
import { requireNotInCluster, withClusterJobs } from "./index.ts";
import { challengeOnServer, changeOnServer, type SignedRequest, submitOnServer } from "./procedures.ts";

const SERVER = "node-id-server";
const id = "nightly";
const inMesh = { name: id, image: "alpine", schedule: { cron: "@daily" } } satisfies JobSpecInput;
const inCluster = { ...inMesh, placement: { kind: "cluster", cluster: "home" } } satisfies JobSpecInput;

/** Stores objects by path. It ignores selectors and patches; test/kubernetes covers those. */
function memoryKube(objects: Map<string, object>): KubeApi {
  const itemsAt = (path: string) => [...objects].filter(([key]) => key.startsWith(path));
  return {
    get: async (path: string) => ({ items: itemsAt(path.replace(/\?.*/, "/")).map(([, item]) => item) }),
    async create(path: string, object: { readonly metadata: { readonly name: string } }) {
      objects.set(`${path}/${object.metadata.name}`, object);
      return object;
    },
    replace: async (_path: string, object: object) => object,
    merge: async () => ({}),
    delete: async (path: string) => void objects.delete(path),
  } as KubeApi;
}

/** An agent and the server of the cluster `home`. */
async function setUp() {
  const objects = new Map<string, object>();
  const meshJobs = new Map<string, JobDetails>();
  const clusters: ClusterAccess = {
    names: () => ["home"],
    askServer: (_cluster, ask) => ask(SERVER),
    withApi: (_cluster, work) => work(memoryKube(objects)),
  };
  const meshJob = ({ id }: { readonly id: string }) => {
    const job = meshJobs.get(id);
    if (job === undefined) throw new MeshError("NOT_FOUND", `Job ${id} not found`);
    return job;
  };
  const meshProcedures = [
    implement(submitJob, () => {
      meshJobs.set(id, { ...sampleJob([], { id }), spec: null, secretNames: [], unreachable: [] });
      return meshJob({ id });
    }),
    implement(getJob, meshJob),
    implement(planJob, () => ({ nodes: [], nextRuns: [] })),
    ...[pauseJob, triggerJob].map((definition) => implement(definition, meshJob)),
    implement(deleteJob, () => ({ unreachable: [] })),
  ];
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({
      jobs: {
        procedures: withClusterJobs(meshProcedures, { ...context, clusters }),
        check: (name: string, call: CallContext) => requireNotInCluster({ ...context, clusters }, name, call),
      },
    }),
  });
  await mesh.add("agent", { name: "server", id: SERVER });
  const requests = vi.spyOn(mesh.peer("agent").network, "request");
  return {
    mesh,
    meshJobs,
    objects,
    audited: () => mesh.node(SERVER).audited.map(({ outcome, procedure }) => `${procedure} ${outcome}`),
    submit: (spec: JobSpecInput, context: Partial<CallContext> = {}) =>
      mesh.call(submitJob, spec, { context }),
    /** The input of the agent's latest request to submit a job. */
    sentRequest: (): SignedRequest =>
      requests.mock.calls
        .map(([, , payload]) => JSON.parse(Buffer.from(payload).toString()))
        .findLast(({ procedure }) => procedure === submitOnServer.name).input,
  };
}

describe("a change to a job in a cluster", () => {
  it("is audited on the server", async () => {
    const { audited, mesh, submit } = await setUp();
    await submit(inCluster);
    await mesh.call(pauseJob, { id });
    await mesh.call(triggerJob, { id });
    await mesh.call(deleteJob, { id });
    expect(audited()).toEqual(
      ["submit", "pause", "trigger", "delete"].map((verb) => `cluster-jobs.${verb} allowed`),
    );
  });

  it("requires a valid signature from an admin", async () => {
    const { audited, mesh, objects, submit } = await setUp();
    const signers: CallContext["signIntent"][] = [
      async () => "unsigned",
      (...args) => mesh.caller({ user: "operator" }).signIntent(...args),
      (...args) =>
        mesh.users.signer("ada", { node: SERVER, now: () => mesh.clock.now() - 60_000 }).signIntent(...args),
    ];
    for (const signIntent of signers) {
      await expect(submit(inCluster, { signIntent })).rejects.toThrow(/not valid|Not allowed/);
    }
    expect(objects.size).toBe(0);
    expect(audited()).toEqual(signers.map(() => "cluster-jobs.submit denied"));
  });

  it("cannot be replayed, even after the server has restarted", async () => {
    const { mesh, objects, sentRequest, submit } = await setUp();
    await submit(inCluster);
    await mesh.call(deleteJob, { id });
    await expect(mesh.call(submitOnServer, sentRequest())).rejects.toThrow("already been used");
    await mesh.restart(SERVER);
    await mesh.clock.advance(1_000);
    await expect(mesh.call(submitOnServer, sentRequest())).rejects.toThrow("already been used");
    expect(objects.size).toBe(0);
  });

  it("cannot be altered", async () => {
    const { mesh, sentRequest, submit } = await setUp();
    await submit(inCluster);
    const request = sentRequest();
    const challenge = await mesh.call(challengeOnServer, { node: SERVER, cluster: "home" });
    const body = request.body.replace("alpine", "other");
    for (const change of [{ challenge }, { body }, { id: "other" }, { cluster: "other" }]) {
      await expect(mesh.call(submitOnServer, { ...request, ...change })).rejects.toThrow("not valid");
    }
    await expect(mesh.call(changeOnServer.delete, request)).rejects.toThrow("not valid");
  });
});

describe("a named schedule", () => {
  it.each([
    ["into", inMesh, inCluster],
    ["out of", inCluster, inMesh],
  ])("cannot move %s a cluster", async (_direction, first, second) => {
    const { submit } = await setUp();
    await submit(first);
    await expect(submit(second)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    await submit(first);
  });

  it("cannot be restored in the mesh while a cluster has its name", async () => {
    const { mesh, submit } = await setUp();
    const check = () => mesh.run(mesh.peer("agent").features.jobs.check(id, mesh.caller()));
    await check();
    await submit(inCluster);
    await expect(check()).rejects.toThrow("cannot move");
  });

  it("can be created in the mesh while a cluster is unreachable", async () => {
    const { mesh, submit } = await setUp();
    mesh.network.kill(SERVER);
    expect(await submit(inMesh)).toMatchObject({ id });
  });

  it("is refused in a dry run if it would move into a cluster", async () => {
    const { mesh, submit } = await setUp();
    await submit(inMesh);
    await expect(mesh.call(planJob, inCluster)).rejects.toThrow("cannot move");
  });

  it("is refused in a dry run if the cluster is full, unless it replaces one", async () => {
    const { mesh, submit } = await setUp();
    for (let index = 0; index < MAX_CLUSTER_SCHEDULES; index++)
      await submit({ ...inCluster, name: `job-${index}` });
    await expect(mesh.call(planJob, inCluster)).rejects.toThrow("at most 50 schedules");
    await mesh.call(planJob, { ...inCluster, name: "job-0" });
  });

  it("cannot be triggered in a cluster while its previous run is active", async () => {
    const { mesh, submit } = await setUp();
    await submit(inCluster);
    await mesh.call(triggerJob, { id });
    await expect(mesh.call(triggerJob, { id })).rejects.toThrow("its previous run has not finished");
  });

  it("is deleted from a cluster together with its triggered Jobs", async () => {
    const { mesh, objects, submit } = await setUp();
    await submit(inCluster);
    await mesh.call(triggerJob, { id });
    await mesh.call(deleteJob, { id });
    expect([...objects.keys()]).toEqual([]);
  });

  it("can be replaced in the mesh while a cluster is unreachable", async () => {
    const { mesh, submit } = await setUp();
    await submit(inMesh);
    mesh.network.kill(SERVER);
    expect(await submit(inMesh)).toMatchObject({ id });
  });
});
