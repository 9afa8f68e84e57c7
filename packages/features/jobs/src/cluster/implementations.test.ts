import type { ClusterAccess, KubeApi } from "@pi-controller/kube";
import { type CallContext, implement } from "@pi-controller/procedures";
import { seededRandom, ulidFactory } from "@pi-controller/runtime";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import {
  deleteJob,
  getJob,
  type JobDetails,
  type JobSpecInput,
  pauseJob,
  submitJob,
  triggerJob,
} from "../contract/index.ts";
import { sampleJob } from "../testing/sample-views.ts";
import { testCall, testEvidence } from "../testing/test-users.ts";
import { WiredNodes } from "../testing/wired-nodes.ts";
import { withClusterJobs } from "./index.ts";
import { challengeOnServer, changeOnServer, type SignedRequest, submitOnServer } from "./procedures.ts";

const [AGENT, SERVER] = [sampleNodeId(0), sampleNodeId(1)];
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
function setUp() {
  const wired = new WiredNodes(2);
  const now = () => wired.clock.now();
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
  const mesh = [
    implement(submitJob, () => {
      meshJobs.set(id, { ...sampleJob([], { id }), spec: null, secretNames: [], unreachable: [] });
      return meshJob({ id });
    }),
    implement(getJob, meshJob),
    ...[pauseJob, triggerJob].map((definition) => implement(definition, meshJob)),
    implement(deleteJob, () => ({ unreachable: [] })),
  ];
  const newId = ulidFactory({ clock: wired.clock, random: seededRandom(1) });
  const start = (nodeId: string) => {
    const node = wired.start(nodeId);
    node.calls.add(withClusterJobs(mesh, { ...node, clusters, newId, evidence: testEvidence(now, {}) }));
    return node;
  };
  const [{ calls }, server] = [start(AGENT), start(SERVER)];
  const admin = testCall("admin", now);
  return {
    admin,
    calls,
    meshJobs,
    now,
    objects,
    server,
    wired,
    restartServer: () => start(SERVER),
    submit: (spec: JobSpecInput, call: CallContext = admin) => calls.call(submitJob, spec, call),
    /** The input of the agent's latest request to submit a job. */
    sentRequest: (): SignedRequest =>
      wired.requests
        .map(({ text }) => JSON.parse(text))
        .findLast(({ procedure }) => procedure === submitOnServer.name).input,
  };
}

describe("a change to a job in a cluster", () => {
  it("is audited on the server", async () => {
    const { admin, calls, server, submit } = setUp();
    await submit(inCluster);
    await calls.call(pauseJob, { id }, admin);
    await calls.call(triggerJob, { id }, admin);
    await calls.call(deleteJob, { id }, admin);
    expect(server.audited).toEqual(
      ["submit", "pause", "trigger", "delete"].map((verb) => `cluster-jobs.${verb} allowed`),
    );
  });

  it("requires a valid signature from an admin", async () => {
    const { admin, now, objects, server, submit } = setUp();
    const signers: CallContext["signIntent"][] = [
      async () => "unsigned",
      (...args) => testCall("operator", now).signIntent(...args),
      (...args) => testCall("admin", () => now() - 60_000).signIntent(...args),
    ];
    for (const signIntent of signers) {
      await expect(submit(inCluster, { ...admin, signIntent })).rejects.toThrow(/not valid|may not/);
    }
    expect(objects.size).toBe(0);
    expect(server.audited).toEqual(signers.map(() => "cluster-jobs.submit denied"));
  });

  it("cannot be replayed, even after the server has restarted", async () => {
    const { admin, calls, objects, restartServer, sentRequest, submit } = setUp();
    await submit(inCluster);
    await calls.call(deleteJob, { id }, admin);
    await expect(calls.call(submitOnServer, sentRequest(), admin)).rejects.toThrow("already been used");
    restartServer();
    await expect(calls.call(submitOnServer, sentRequest(), admin)).rejects.toThrow("already been used");
    expect(objects.size).toBe(0);
  });

  it("cannot be altered", async () => {
    const { admin, calls, sentRequest, submit } = setUp();
    await submit(inCluster);
    const request = sentRequest();
    const challenge = await calls.call(challengeOnServer, { node: SERVER, cluster: "home" }, admin);
    const body = request.body.replace("alpine", "other");
    for (const change of [{ challenge }, { body }, { id: "other" }, { cluster: "other" }]) {
      await expect(calls.call(submitOnServer, { ...request, ...change }, admin)).rejects.toThrow("not valid");
    }
    await expect(calls.call(changeOnServer.delete, request, admin)).rejects.toThrow("not valid");
  });
});

describe("a named schedule", () => {
  it.each([
    ["into", inMesh, inCluster],
    ["out of", inCluster, inMesh],
  ])("cannot move %s a cluster", async (_direction, first, second) => {
    const { submit } = setUp();
    await submit(first);
    await expect(submit(second)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    await submit(first);
  });

  it("cannot be created while a cluster that may have the same name is unreachable", async () => {
    const { meshJobs, submit, wired } = setUp();
    await submit(inCluster);
    wired.unreachable.add(SERVER);
    await expect(submit(inMesh)).rejects.toThrow(
      "Cluster home did not respond, and may already have a schedule named nightly",
    );
    expect(meshJobs.size).toBe(0);
  });

  it("can be replaced in the mesh while a cluster is unreachable", async () => {
    const { submit, wired } = setUp();
    await submit(inMesh);
    wired.unreachable.add(SERVER);
    expect(await submit(inMesh)).toMatchObject({ id });
  });
});
