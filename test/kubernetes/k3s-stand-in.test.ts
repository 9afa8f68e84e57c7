import { cpSync, existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { type K3sMachine, K3sMachines } from "../support/k3s-machines.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const WITHIN = { withinMs: 120_000 };
const CONFIG_MAPS = "/api/v1/namespaces/kube-system/configmaps";
const SERVER = "var/lib/rancher/k3s/server";

const write = (server: K3sMachine, name: string) =>
  server.cluster.client.ensure(CONFIG_MAPS, { metadata: { name } });
const has = async (server: K3sMachine, name: string) =>
  (await server.cluster.client.find(`${CONFIG_MAPS}/${name}`)) !== undefined;
const writeSoon = (server: K3sMachine, name: string) =>
  waitFor(`${server.name} takes a write`, () => write(server, name).then(() => true), WITHIN);

// The simulated datastore has to behave like the real ones, or the demo and the quick tests would mislead.
describe.skipIf(skipWithout(capabilities.kubernetes)).each([
  { datastore: "kine and etcd", isSimulated: false },
  { datastore: "a simulated datastore", isSimulated: true },
])("the stand-in for K3s with $datastore", ({ isSimulated }) => {
  const cleanup = new Cleanup();
  afterAll(() => cleanup.run());
  let machines: K3sMachines;
  let a: K3sMachine;
  let b: K3sMachine;
  const joining = () => ["--server", a.url, "--token", a.serverToken];

  it("lets no server join one that uses SQLite", async () => {
    machines = await K3sMachines.create(cleanup, { isSimulated });
    [a, b] = [machines.add("pi-a"), machines.add("pi-b")];
    await a.startServer();
    await write(a, "from-sqlite");
    b.start("server", ...joining());
    expect(await b.ended()).toBe(1);
    expect(b.log).toContain("/v1-k3s/server-bootstrap: 400 Bad Request");
  });

  it("moves its objects to etcd, and then lets servers with the same settings join", async () => {
    await a.stop();
    await a.startServer("--cluster-init");
    expect(existsSync(join(a.root, SERVER, "db/state.db.migrated"))).toBe(true);
    b.start("server", ...joining(), "--disable", "traefik");
    expect(await b.ended()).toBe(1);
    expect(b.log).toContain("critical configuration value mismatch between servers");
    await b.startServer(...joining());
    expect(await has(b, "from-sqlite")).toBe(true);
  });

  it("needs a majority of its servers", async () => {
    await b.says("is registered");
    await b.stop("SIGKILL");
    await expect(write(a, "alone")).rejects.toThrow(/timed out|timeout|aborted/i);
    await b.startServer(...joining());
    await writeSoon(a, "together");
  });

  it("removes a server whose node is annotated", async () => {
    // A server that is removed while it registers ends with the error of that request.
    await b.says("is registered");
    const annotations = { "etcd.k3s.cattle.io/remove": "true" };
    await a.cluster.client.patch("/api/v1/nodes/pi-b", { metadata: { annotations } });
    expect(await b.ended()).toBe(1);
    expect(b.log).toContain("this server has been removed from the cluster");
    await writeSoon(a, "saved");
  });

  it("restores a snapshot on another machine, with the cluster's keys", async () => {
    await a.run("etcd-snapshot", "save", "--name", "test");
    const [name = ""] = readdirSync(join(a.root, SERVER, "db/snapshots"));
    await write(a, "too-late");
    await a.stop();
    const fresh = machines.add("pi-c");
    cpSync(join(a.root, SERVER, "db/snapshots", name), join(fresh.root, "snapshot"));
    const restore = ["server", "--cluster-reset", "--cluster-reset-restore-path=/snapshot"];
    await expect(fresh.run(...restore)).rejects.toThrow("please pass --token to complete the restoration");
    await fresh.run(...restore, "--token", a.serverToken);
    await fresh.startServer("--token", a.serverToken);
    expect([await has(fresh, "saved"), await has(fresh, "too-late")]).toEqual([true, false]);
    // The token contains the hash of the certificate authority.
    expect(fresh.serverToken).toBe(a.serverToken);
  });
});
