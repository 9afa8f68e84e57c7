// Features: deployments
// The stores' own container commands and our adapters, on real valkey-server and etcd processes. A kill keeps the page cache, so
// this shows replication and failover, but not that the engines sync their disks.
import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it, type TestContext } from "vitest";
import { systemClock } from "../../packages/core/runtime/src/index.ts";
import {
  createEtcdCredentials,
  createServerCertificate,
} from "../../packages/features/deployments/src/store/etcd/certificates.ts";
import {
  CLUSTER_STATE_VARIABLE,
  etcdContainers,
} from "../../packages/features/deployments/src/store/etcd/containers.ts";
import {
  type EtcdLocation,
  EtcdStore,
} from "../../packages/features/deployments/src/store/etcd/etcd-store.ts";
import type { ObjectStore } from "../../packages/features/deployments/src/store/object-store.ts";
import {
  describeObjectStoreContract,
  entriesOf,
} from "../../packages/features/deployments/src/store/testing/object-store-contract.ts";
import {
  PASSWORD_VARIABLE,
  valkeyContainers,
} from "../../packages/features/deployments/src/store/valkey/containers.ts";
import { agreedPrimary } from "../../packages/features/deployments/src/store/valkey/primary.ts";
import {
  Sentinels,
  type ValkeyLocation,
} from "../../packages/features/deployments/src/store/valkey/sentinels.ts";
import { ValkeyStore } from "../../packages/features/deployments/src/store/valkey/valkey-store.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { freePort } from "../support/free-ports.ts";
import { Cleanup } from "../support/peer-process.ts";
import { StoreProcesses } from "../support/store-processes.ts";
import { retryTransient, waitFor } from "../support/wait.ts";

const PASSWORD = "correct-horse";
const isSkipped = skipWithout(capabilities.objectStores);
const clock = systemClock();

/** Runs a suite's tests in order, but beside the other suites, because most of the time goes to waiting for elections. */
function describeStore(name: string, tests: () => void): void {
  describe.skipIf(isSkipped).concurrent(name, () => {
    describe("as a store", { concurrent: false }, tests);
  });
}

/** A busy machine can cause an election at any moment. */
function retrying(store: ObjectStore): ObjectStore {
  return {
    get: (address) => retryTransient(() => store.get(address)),
    put: (address, entries) => retryTransient(() => store.put(address, entries)),
    delete: (address) => retryTransient(() => store.delete(address)),
    list: (query) => retryTransient(() => store.list(query)),
    close: () => store.close(),
  };
}

/** Writes new objects before, during and after `fault`, and expects every acknowledged one to be there afterwards. */
async function expectNoLoss(store: ObjectStore, fault: () => Promise<void>): Promise<void> {
  const acknowledged: string[] = [];
  const stop = new AbortController();
  const writers = [1, 2, 3].map(async (writer) => {
    for (let count = 0; !stop.signal.aborted; count++) {
      const id = `${writer}-${count}`;
      await store.put({ partition: 0, id }, entriesOf({ id })).then(
        () => acknowledged.push(id),
        () => undefined,
      );
      await new Promise((resume) => setTimeout(resume, 30));
    }
  });
  const moreWrites = (wanted = acknowledged.length + 10) =>
    waitFor("writes succeed", () => acknowledged.length >= wanted);
  try {
    await moreWrites();
    await fault();
    await moreWrites();
  } finally {
    stop.abort();
    await Promise.all(writers);
  }
  for (const id of acknowledged)
    expect(await retrying(store).get({ partition: 0, id }), id).toEqual(entriesOf({ id }));
}

async function startValkey(cleanup: Cleanup, replicas: number) {
  const processes = await StoreProcesses.create(cleanup, replicas, {
    containers: (topology) =>
      valkeyContainers({ ...topology, maxMemoryBytes: 12 * 1024 ** 2, downAfterMs: 1_000 }),
    env: { [PASSWORD_VARIABLE]: PASSWORD },
  });
  await processes.start(...processes.hosts);
  const location: ValkeyLocation = {
    engine: "valkey",
    replicas: processes.replicas,
    ...processes.ports,
    password: PASSWORD,
  };
  const store = new ValkeyStore({ clock }, location);
  const sentinels = new Sentinels(location);
  cleanup.add(async () => {
    store.close();
    sentinels.close();
  });
  const cli = async (host: string, ...args: string[]) => {
    const env = { ...process.env, [PASSWORD_VARIABLE]: PASSWORD };
    const target = ["-h", host, "-p", String(location.clientPort)];
    return (await promisify(execFile)("valkey-cli", [...target, ...args], { env })).stdout;
  };
  const primary = (except?: string) =>
    waitFor("the Sentinels agree on a primary", async () => {
      const host = agreedPrimary(await sentinels.survey(), replicas);
      return host !== except && host;
    });
  return { processes, location, store, cli, primary };
}

describeStore("a single Valkey", () => {
  const cleanup = new Cleanup();
  let valkey: Awaited<ReturnType<typeof startValkey>>;
  beforeAll(async () => {
    valkey = await startValkey(cleanup, 1);
  });
  afterAll(() => cleanup.run());

  describeObjectStoreContract(() => retrying(valkey.store));

  it("keeps acknowledged writes when it is killed", async () => {
    const { processes, store } = valkey;
    await expectNoLoss(store, async () => {
      await processes.kill(...processes.hosts);
      await processes.start(...processes.hosts);
    });
  });

  it("shares objects with functions as hashes, and reports a key that holds something else", async () => {
    const { cli, processes, store } = valkey;
    const [host = ""] = processes.hosts;
    await cli(host, "hset", "objects/0/shared", "colour", "red");
    await cli(host, "set", "objects/0/text", "red");
    expect(await store.get({ partition: 0, id: "shared" })).toEqual(entriesOf({ colour: "red" }));
    await expect(store.get({ partition: 0, id: "text" })).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
    });
  });

  it("rejects a wrong password", async () => {
    const stranger = new ValkeyStore({ clock }, { ...valkey.location, password: "guess" });
    await expect(stranger.get({ partition: 0, id: "shared" })).rejects.toThrow("WRONGPASS");
    stranger.close();
  });

  it("rejects writes when it is full, but keeps the old values and still deletes", async () => {
    const { cli, processes, store } = valkey;
    const address = { partition: 0, id: "kept" };
    await store.put(address, entriesOf({ a: "1" }));
    await cli(processes.hosts[0] ?? "", "config", "set", "maxmemory", "1");
    await expect(store.put(address, entriesOf({ a: "2" }))).rejects.toMatchObject({
      code: "RESOURCE_EXHAUSTED",
    });
    expect(await store.get(address)).toEqual(entriesOf({ a: "1" }));
    await store.delete(address);
  });
});

describe.skipIf(isSkipped).concurrent("three Valkeys", () => {
  /** Gives a test its own store, and returns once any one replica may fail. */
  async function startRedundant({ onTestFinished }: TestContext) {
    const cleanup = new Cleanup();
    onTestFinished(() => cleanup.run());
    const valkey = await startValkey(cleanup, 3);
    const { hosts } = valkey.processes;
    const isRedundant = async () => {
      const infos = await Promise.all(hosts.map((host) => valkey.cli(host, "info", "replication")));
      return infos.filter((info) => /link_status:up.*slave_priority:100/s.test(info)).length === 2;
    };
    const redundancy = () => waitFor("two replicas have caught up", isRedundant, { everyMs: 500 });
    await redundancy();
    const first = await valkey.primary();
    return { ...valkey, redundancy, first, others: hosts.filter((host) => host !== first) };
  }

  it("lose no write when the primary is killed and rejoins as a replica", async (context) => {
    const { first, primary, processes, redundancy, store } = await startRedundant(context);
    await expectNoLoss(store, async () => {
      await processes.kill(first);
      await primary(first);
      await retrying(store).put({ partition: 0, id: "without-one" }, new Map());
      await processes.start(first);
      await redundancy();
    });
  });

  it("lose no write when the primary stalls, and resumes during the failover", async (context) => {
    const { cli, first, others, primary, processes, store } = await startRedundant(context);
    await expectNoLoss(store, async () => {
      processes.signal("SIGSTOP", first);
      const isPromoted = async () =>
        (await Promise.all(others.map((host) => cli(host, "role")))).some((role) =>
          role.startsWith("master"),
        );
      await waitFor("a replica is promoted", isPromoted, { everyMs: 100 });
      processes.signal("SIGCONT", first);
      await primary(first);
    });
  });

  it("lose no write when the primary returns at once with an empty volume", async (context) => {
    const { first, processes, store } = await startRedundant(context);
    await expectNoLoss(store, async () => {
      await processes.kill(first);
      await processes.wipe(first);
      await processes.start(first);
    });
  });

  it("lose no write when all are killed at once, and acknowledge none that only the primary has", async (context) => {
    const { primary, processes, store } = await startRedundant(context);
    await expectNoLoss(store, async () => {
      await processes.kill(...processes.hosts);
      await processes.start(...processes.hosts);
    });
    const survivor = await primary();
    await processes.kill(...processes.hosts.filter((host) => host !== survivor));
    await expect(store.put({ partition: 0, id: "alone" }, new Map())).rejects.toMatchObject({
      code: "UNAVAILABLE",
    });
  });
});

describeStore("three etcds", () => {
  const cleanup = new Cleanup();
  const env: Record<string, string> = {};
  let processes: StoreProcesses;
  let location: EtcdLocation;
  let store: EtcdStore;
  beforeAll(async () => {
    const healthPort = await freePort();
    processes = await StoreProcesses.create(cleanup, 3, {
      containers: (topology) =>
        etcdContainers({
          ...topology,
          healthPort,
          certificateDirectory: processes.directory,
          quotaBytes: 1024 ** 3,
        }),
      env,
    });
    const credentials = await createEtcdCredentials();
    const server = await createServerCertificate(credentials["ca.key"], {
      dnsNames: [],
      ipAddresses: processes.hosts,
    });
    for (const [name, pem] of Object.entries({ ...credentials, ...server }))
      await writeFile(join(processes.directory, name), pem);
    await processes.start(...processes.hosts);
    const tls = {
      ca: credentials["ca.crt"],
      cert: credentials["client.crt"],
      key: credentials["client.key"],
    };
    location = { engine: "etcd", replicas: processes.replicas, ...processes.ports, tls };
    store = new EtcdStore(location);
    cleanup.add(async () => store.close());
  });
  afterAll(() => cleanup.run());

  describeObjectStoreContract(() => retrying(store));

  it("reject the certificate of another store", async () => {
    const other = await createEtcdCredentials();
    const tls = { ...location.tls, cert: other["client.crt"], key: other["client.key"] };
    const stranger = new EtcdStore({ ...location, tls });
    await expect(stranger.get({ partition: 100, id: "empty" })).rejects.toMatchObject({
      code: "UNAVAILABLE",
    });
    stranger.close();
  });

  it("lose no write when one is killed and replaced as the manual describes", async () => {
    const [lost = "", second = ""] = processes.hosts;
    await expectNoLoss(store, () => processes.kill(lost));

    // The same requests as `etcdctl member`, which the Kubernetes tools do not include.
    const member = async (method: string, body: object) => {
      const file = (name: string) => join(processes.directory, name);
      const { stdout } = await promisify(execFile)("curl", [
        ...["--silent", "--fail", "--noproxy", "*", "--max-time", "10", "--data", JSON.stringify(body)],
        ...["--cacert", file("ca.crt"), "--cert", file("client.crt"), "--key", file("client.key")],
        `https://${second}:${location.clientPort}/v3/cluster/member/${method}`,
      ]);
      return (JSON.parse(stdout) as { members: { ID: string; name?: string }[] }).members;
    };
    const isRemoved = async () => {
      const found = (await member("list", {})).find(({ name }) => name === lost);
      if (found !== undefined) await member("remove", { ID: found.ID });
      return true;
    };
    await waitFor("the member is removed", isRemoved);
    const isAdded = async () =>
      (await member("list", {})).length === 3 ||
      member("add", { peerURLs: [`https://${lost}:${processes.ports.peerPort}`] });
    // etcd refuses until the remaining members have been connected for five seconds.
    await waitFor("a member is added", isAdded, { everyMs: 500 });
    await processes.wipe(lost);
    env[CLUSTER_STATE_VARIABLE] = "existing";
    await processes.start(lost);

    const replaced = new EtcdStore({ ...location, replicas: processes.replicas.slice(0, 1) });
    cleanup.add(async () => replaced.close());
    expect(await retrying(replaced).get({ partition: 100, id: "empty" })).toEqual(new Map());
  });
});
