// What the stand-in for K3s refuses, which no test of the product would notice if it stopped. Those tests show the rest.
import { cpSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type K3sMachine, K3sMachines } from "../support/k3s-machines.ts";
import { Cleanup } from "../support/peer-process.ts";

const cleanup = new Cleanup();
let machines: K3sMachines;
let count = 0;
const newMachine = (): K3sMachine => machines.add(`pi-${++count}`);

beforeAll(async () => {
  machines = await K3sMachines.create(cleanup, { isSimulated: true });
});
afterAll(() => cleanup.run());

describe("a machine that K3s refuses", () => {
  it.each([
    [
      "has no memory cgroup",
      "/sys/fs/cgroup/cgroup.controllers",
      "cpuset cpu io pids\n",
      "failed to find memory cgroup (v2)",
    ],
    [
      "has no default route",
      "/proc/net/route",
      "Iface\tDestination\tGateway\neth0\t004E0A0A\t00000000\n",
      "no default routes found",
    ],
    [
      "has a flag that K3s has removed",
      "/etc/rancher/k3s/config.yaml",
      "no-deploy: traefik\n",
      "use --disable instead",
    ],
  ])("%s", async (_, file, content, complaint) => {
    const machine = newMachine();
    machine.write(file, content);
    machine.start("server");
    expect(await machine.ended()).toBe(1);
    expect(machine.log).toContain(complaint);
  });

  it("has another program on port 6443", async () => {
    const machine = newMachine();
    await machine.startServer("--disable-agent");
    await expect(machine.run("server")).rejects.toThrow("6443: bind: address already in use");
  });
});

describe("an agent", () => {
  let server: K3sMachine;
  beforeAll(async () => {
    server = newMachine();
    await server.startServer();
  });

  it("rejects a server whose CA does not match its token", async () => {
    const agent = newMachine();
    const token = (await server.createToken()).replace(/^K10.{8}/, "K1000000000");
    agent.start("agent", "--server", server.url, "--token", token);
    await agent.says("token CA hash does not match the Cluster CA certificate hash");
  });

  it("is rejected if its token has expired", async () => {
    const agent = newMachine();
    const token = await server.run("token", "create", "--ttl", "1ms");
    agent.start("agent", "--server", server.url, "--token", token);
    await agent.says("401 Unauthorized");
  });

  it("is rejected if another machine has its name", async () => {
    const agent = newMachine();
    agent.start(
      "agent",
      "--server",
      server.url,
      "--token",
      await server.createToken(),
      "--node-name",
      server.name,
    );
    await agent.says("Node password rejected, duplicate hostname");
  });
});

it("skips a misspelt configuration key with a warning, as K3s does", async () => {
  const machine = newMachine();
  machine.write("/etc/rancher/k3s/config.yaml", "tls-sans: [pi.example.org]\nnode-label: [disk=ssd]\n");
  await machine.startServer();
  expect(machine.log).toContain("Unknown flag --tls-sans found in config.yaml, skipping");
  await machine.says("is registered");
  const { metadata } = await machine.cluster.client.get(`/api/v1/nodes/${machine.name}`);
  expect(metadata.labels).toMatchObject({ disk: "ssd" });
});

it("reports that its control plane is simulated when asked for an unsupported feature", async () => {
  const machine = newMachine();
  await machine.startServer("--disable-agent");
  const deployments = "/apis/apps/v1/namespaces/default/deployments";
  await expect(machine.cluster.client.create(deployments, { metadata: { name: "web" } })).rejects.toThrow(
    "This cluster is simulated",
  );
});

// The tests share two machines, and run in this order.
describe("a second server", () => {
  let first: K3sMachine;
  let second: K3sMachine;
  const joining = () => ["--server", first.url, "--token", first.serverToken];
  const write = (name: string) =>
    first.cluster.client.ensure("/api/v1/namespaces/kube-system/configmaps", { metadata: { name } });
  beforeAll(async () => {
    [first, second] = [newMachine(), newMachine()];
    await first.startServer();
  });

  it("cannot join one that uses SQLite", async () => {
    second.start("server", ...joining());
    expect(await second.ended()).toBe(1);
    expect(second.log).toContain("/v1-k3s/server-bootstrap: 400 Bad Request");
  });

  it("cannot join with different critical settings", async () => {
    await first.stop();
    await first.startServer("--cluster-init");
    second.start("server", ...joining(), "--disable", "traefik");
    expect(await second.ended()).toBe(1);
    expect(second.log).toContain("critical configuration value mismatch between servers");
  });

  it("cannot restore a snapshot without the cluster's token", async () => {
    await first.run("etcd-snapshot", "save", "--name", "test");
    const snapshots = join(first.root, "var/lib/rancher/k3s/server/db/snapshots");
    const fresh = newMachine();
    cpSync(join(snapshots, readdirSync(snapshots)[0] ?? ""), join(fresh.root, "snapshot"));
    const restore = ["server", "--cluster-reset", "--cluster-reset-restore-path=/snapshot"];
    await expect(fresh.run(...restore)).rejects.toThrow("please pass --token to complete the restoration");
    await fresh.run(...restore, "--token", first.serverToken);
  });

  it("is needed for a majority once it has joined", async () => {
    await second.startServer(...joining());
    await second.says("is registered");
    await write("together");
    await second.stop("SIGKILL");
    await expect(write("alone")).rejects.toThrow(/timed out|timeout|aborted/i);
  });
});
