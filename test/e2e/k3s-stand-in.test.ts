import { cpSync, existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import {
  ApiException,
  CoordinationV1Api,
  CoreV1Api,
  KubeConfig,
  type V1Lease,
  Watch,
} from "@kubernetes/client-node";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { type K3sMachine, K3sMachines } from "../support/k3s-machines.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const isSkipped = skipWithout(capabilities.kubernetes);
const WITHIN = { withinMs: 30_000 };
/** K3s' own times are for slow disks. */
const QUICK_ETCD = ["--etcd-arg", "heartbeat-interval=100", "--etcd-arg", "election-timeout=1000"];

const deployment = (name: string, replicas: number): string =>
  JSON.stringify({
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, namespace: "default" },
    spec: {
      replicas,
      selector: { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name } },
        spec: { containers: [{ name: "main", image: "example.org/main" }] },
      },
    },
  });

const budget = (name: string, minAvailable: number): string =>
  JSON.stringify({
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    metadata: { name, namespace: "default" },
    spec: { minAvailable, selector: { matchLabels: { app: name } } },
  });

describe.skipIf(isSkipped)("real clients against the stand-in for K3s", () => {
  const cleanup = new Cleanup();
  let server: K3sMachine;
  let files: string;
  const kubectl = (...args: readonly string[]): Promise<string> => server.kubectl(...args);

  /** Writes an object to a file, for kubectl. */
  function fileOf(name: string, content: string): string {
    server.write(`/tmp/${name}.json`, content);
    return join(files, `${name}.json`);
  }

  beforeAll(async () => {
    const machines = await K3sMachines.create(cleanup);
    server = machines.add("pi-a");
    files = join(server.root, "tmp");
    await server.startServer();
    for (const name of ["pi-b", "pi-c"]) {
      machines.add(name).start("agent", "--server", server.url, "--token", await server.createToken());
    }
    await waitFor(
      "all nodes are there",
      async () => (await kubectl("get", "nodes")).split("\n").length === 4,
      WITHIN,
    );
    await kubectl("wait", "--for=condition=Ready", "node", "--all", "--timeout=20s");
  });
  afterAll(() => cleanup.run());

  it("prints, labels and describes nodes", async () => {
    await kubectl("label", "node", "pi-b", "disk=ssd");
    expect(await kubectl("get", "nodes", "-l", "disk=ssd", "-o", "wide")).toMatch(
      /^NAME +STATUS +ROLES +AGE +VERSION +INTERNAL-IP.*\npi-b +Ready +<none> +\w+ +v1\.37\.2\+k3s1 .* stand-in:\/\/none$/,
    );
    expect(await kubectl("describe", "node", "pi-b")).toContain("disk=ssd");
    expect(await server.run("kubectl", "get", "node", "pi-b", "-o", "name")).toBe("node/pi-b");
  });

  it("drains a node only as fast as a disruption budget lets it", async () => {
    await kubectl(
      "apply",
      "-f",
      fileOf("web", deployment("web", 3)),
      "-f",
      fileOf("web-budget", budget("web", 3)),
    );
    await kubectl("rollout", "status", "deployment/web", "--timeout=20s");
    const drain = (): Promise<string> => kubectl("drain", "pi-b", "--timeout=2s");
    await expect(drain()).rejects.toThrow("would violate the pod's disruption budget");
    expect(await kubectl("get", "node", "pi-b")).toContain("Ready,SchedulingDisabled");

    await kubectl("patch", "pdb", "web", "--type=merge", "-p", '{"spec":{"minAvailable":1}}');
    expect(await drain()).toContain("node/pi-b drained");
    await kubectl("rollout", "status", "deployment/web", "--timeout=20s");
    expect(await kubectl("get", "pods", "-l", "app=web", "--field-selector=spec.nodeName=pi-b")).toBe("");
    await kubectl("uncordon", "pi-b");
    await kubectl("delete", "deployment", "web", "--cascade=foreground", "--timeout=20s");
    expect(await kubectl("get", "pods", "-l", "app=web")).toBe("");
  });

  it("applies on the server, field by field", async () => {
    const settings = (data: Record<string, string>): string =>
      JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings" }, data });
    const apply = (
      manager: string,
      data: Record<string, string>,
      ...more: readonly string[]
    ): Promise<string> =>
      kubectl(
        "apply",
        "--server-side",
        `--field-manager=${manager}`,
        "-f",
        fileOf(manager, settings(data)),
        ...more,
      );
    await apply("ada", { colour: "red", size: "1" });
    await apply("ben", { shape: "round" });
    await expect(apply("ben", { colour: "blue" })).rejects.toThrow(/conflict with "ada".*\.data\.colour/s);
    await apply("ben", { colour: "blue" }, "--force-conflicts");
    await apply("ada", { size: "2" });
    const data = await kubectl("get", "configmap", "settings", "-o", "jsonpath={.data}");
    expect(JSON.parse(data)).toEqual({ colour: "blue", size: "2" });
  });

  it("serves custom resources as soon as they are defined", async () => {
    const definition = {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: "lamps.example.org" },
      spec: {
        group: "example.org",
        scope: "Namespaced",
        names: { plural: "lamps", singular: "lamp", kind: "Lamp" },
        versions: [
          {
            name: "v1",
            served: true,
            storage: true,
            schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
            subresources: { status: {} },
            additionalPrinterColumns: [{ name: "Pin", type: "string", jsonPath: ".spec.pin" }],
          },
        ],
      },
    };
    const lamp = {
      apiVersion: "example.org/v1",
      kind: "Lamp",
      metadata: { name: "desk" },
      spec: { pin: "GPIO17" },
    };
    await kubectl("apply", "-f", fileOf("definition", JSON.stringify(definition)));
    await kubectl("apply", "-f", fileOf("lamp", JSON.stringify(lamp)));
    expect(await kubectl("get", "lamps")).toMatch(/^NAME +PIN\ndesk +GPIO17$/);
  });

  describe("the JavaScript client", () => {
    const config = new KubeConfig();
    beforeAll(() => config.loadFromFile(server.kubeconfig));

    it("lists in pages, and writes only what it has read last", async () => {
      const core = config.makeApiClient(CoreV1Api);
      const page = await core.listNode({ limit: 2 });
      const rest = await core.listNode({ limit: 2, _continue: page.metadata?._continue ?? "" });
      const names = [...page.items, ...rest.items].map((node) => node.metadata?.name);
      expect(names).toEqual(["pi-a", "pi-b", "pi-c"]);

      const leases = config.makeApiClient(CoordinationV1Api);
      const body: V1Lease = { metadata: { name: "leader" }, spec: { holderIdentity: "ada" } };
      const { metadata = {} } = await leases.createNamespacedLease({ namespace: "default", body });
      const take = (holderIdentity: string): Promise<V1Lease> =>
        leases.replaceNamespacedLease({
          namespace: "default",
          name: "leader",
          body: { metadata, spec: { holderIdentity } },
        });
      await take("ben");
      await expect(take("cleo")).rejects.toSatisfy(
        (error) => error instanceof ApiException && error.code === 409,
      );
    });

    it("watches, and is told when it is too late", async () => {
      const core = config.makeApiClient(CoreV1Api);
      const { metadata } = await core.listNamespacedSecret({ namespace: "default" });
      const seen: string[] = [];
      const watch = (resourceVersion: string): Promise<unknown> =>
        new Promise((resolve, reject) => {
          new Watch(config)
            .watch(
              "/api/v1/namespaces/default/secrets",
              { resourceVersion, allowWatchBookmarks: true },
              (phase, object: { metadata?: { name?: string }; code?: number }) => {
                seen.push(`${phase} ${object.metadata?.name ?? object.code}`);
              },
              (error: unknown) => resolve(error),
            )
            .then((controller) => cleanup.add(() => controller.abort()), reject);
        });
      void watch(metadata?.resourceVersion ?? "");
      await core.createNamespacedSecret({
        namespace: "default",
        body: { metadata: { name: "key" }, stringData: { a: "b" } },
      });
      await core.deleteNamespacedSecret({ namespace: "default", name: "key" });
      await waitFor("both changes are told", () => seen.length === 2, WITHIN);
      expect(seen).toEqual(["ADDED key", "DELETED key"]);

      // The API server keeps no changes of before its start.
      await server.stop();
      await server.startServer();
      await watch("1");
      expect(seen.at(-1)).toBe("ERROR 410");
    });
  });
});

describe.skipIf(isSkipped).each([
  { datastore: "a real etcd", hasSharedEtcd: false },
  { datastore: "a file that they share", hasSharedEtcd: true },
])("several servers with $datastore", ({ hasSharedEtcd }) => {
  const cleanup = new Cleanup();
  afterAll(() => cleanup.run());

  it("grow out of one, outlive one, and need two", async () => {
    const machines = await K3sMachines.create(cleanup, { hasSharedEtcd });
    const [a, b, c] = [machines.add("pi-a"), machines.add("pi-b"), machines.add("pi-c")];
    await a.startServer();
    const write = (machine: K3sMachine, name: string): Promise<string> =>
      machine.kubectl("create", "configmap", name, "--request-timeout=15s");
    await write(a, "of-sqlite");
    const joining = ["--server", a.url, "--token", a.serverToken, ...QUICK_ETCD];

    // Nobody can join SQLite; what is in it moves to etcd.
    b.start("server", ...joining);
    expect(await b.ended()).toBe(1);
    expect(b.log).toContain("/v1-k3s/server-bootstrap: 400 Bad Request");
    await a.stop();
    await a.startServer("--cluster-init", ...QUICK_ETCD);
    expect(existsSync(join(a.root, "var/lib/rancher/k3s/server/db/state.db.migrated"))).toBe(true);

    b.start("server", ...joining, "--disable", "traefik");
    expect(await b.ended()).toBe(1);
    expect(b.log).toContain("critical configuration value mismatch between servers");
    await Promise.all([b.startServer(...joining), c.startServer(...joining)]);
    expect(await c.kubectl("get", "configmap", "of-sqlite")).toContain("of-sqlite");

    await a.stop("SIGKILL");
    await waitFor("the others write", () => write(b, "without-a"), WITHIN);
    await b.stop("SIGKILL");
    await expect(write(c, "alone")).rejects.toThrow("etcdserver");
    await a.startServer(...QUICK_ETCD);
    await waitFor("two write again", () => write(a, "with-a"), WITHIN);
    expect(await c.kubectl("get", "configmap", "without-a")).toContain("without-a");
  });

  it("lose the one that is to be removed, and come back from a snapshot on other hardware", async () => {
    const machines = await K3sMachines.create(cleanup, { hasSharedEtcd });
    const [a, b, c] = [machines.add("pi-a"), machines.add("pi-b"), machines.add("pi-c")];
    await a.startServer("--cluster-init", ...QUICK_ETCD);
    const joining = ["--server", a.url, "--token", a.serverToken, ...QUICK_ETCD];
    await b.startServer(...joining);
    await b.says("is registered");
    await a.kubectl("annotate", "node", "pi-b", "etcd.k3s.cattle.io/remove=true");
    expect(await b.ended()).toBe(1);
    expect(b.log).toContain("this server has been removed from the cluster");
    // Alone it has its majority again.
    await waitFor("pi-a writes", () => a.kubectl("create", "configmap", "saved"), WITHIN);

    await a.run("etcd-snapshot", "save", "--name", "test");
    const snapshots = "/var/lib/rancher/k3s/server/db/snapshots";
    const [name = ""] = readdirSync(join(a.root, snapshots));
    cpSync(join(a.root, snapshots, name), join(c.root, "snapshot"));
    await a.kubectl("create", "configmap", "too-late");
    const restore = ["server", "--cluster-reset", "--cluster-reset-restore-path=/snapshot", ...QUICK_ETCD];
    await expect(c.run(...restore)).rejects.toThrow("please pass --token to complete the restoration");
    await c.run(...restore, "--token", a.serverToken);
    await c.startServer("--token", a.serverToken, ...QUICK_ETCD);
    const found = await c.kubectl("get", "configmaps", "-o", "name");
    expect(found).toBe("configmap/saved");
    // The same cluster: who trusted the old server trusts this one.
    expect(c.serverToken).toBe(a.serverToken);
  });
});
