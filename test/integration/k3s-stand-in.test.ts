import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { objectsAt } from "../k3s/client/object.ts";
import { type K3sMachine, K3sMachines } from "../support/k3s-machines.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
let machines: K3sMachines;
let count = 0;
const newMachine = (): K3sMachine => machines.add(`pi-${++count}`);

beforeAll(async () => {
  machines = await K3sMachines.create(cleanup, { isSimulated: true });
});
afterAll(() => cleanup.run());

/** Whether a server has a node that is ready. */
async function isReady(server: K3sMachine, name: string): Promise<boolean> {
  const node = await server.cluster.client.find(`/api/v1/nodes/${name}`);
  return objectsAt(node, "status", "conditions").some(
    ({ type, status }) => type === "Ready" && status === "True",
  );
}

it("says that it is a stand-in", async () => {
  expect(await newMachine().run("--version")).toMatch(/^k3s version v1\.37\.2\+k3s1\n.*stand-in/);
});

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
      "has a flag that was retired",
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

  it("has something else on port 6443", async () => {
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

  it("joins with a token", async () => {
    const agent = newMachine();
    agent.start("agent", "--server", server.url, "--token", await server.createToken());
    await waitFor(`${agent.name} is ready`, () => isReady(server, agent.name), { withinMs: 30_000 });
  });

  it("refuses a server of which its token doesn't speak", async () => {
    const agent = newMachine();
    const token = (await server.createToken()).replace(/^K10.{8}/, "K1000000000");
    agent.start("agent", "--server", server.url, "--token", token);
    await agent.says("token CA hash does not match the Cluster CA certificate hash");
  });

  it("is refused with a token that is over", async () => {
    const agent = newMachine();
    const token = await server.run("token", "create", "--ttl", "1ms");
    agent.start("agent", "--server", server.url, "--token", token);
    await agent.says("401 Unauthorized");
  });

  it("is refused with the name of another machine", async () => {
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

it("skips a misspelt key of the configuration with a warning, as K3s does", async () => {
  const machine = newMachine();
  machine.write("/etc/rancher/k3s/config.yaml", "tls-sans: [pi.example.org]\nnode-label: [disk=ssd]\n");
  await machine.startServer();
  expect(machine.log).toContain("Unknown flag --tls-sans found in config.yaml, skipping");
  await machine.says("is registered");
  const { metadata } = await machine.cluster.client.get(`/api/v1/nodes/${machine.name}`);
  expect(metadata.labels).toMatchObject({ disk: "ssd" });
});

it("says that its control plane is simulated when asked for more than it has", async () => {
  const machine = newMachine();
  await machine.startServer("--disable-agent");
  await expect(machine.cluster.client.get("/apis/apps/v1/deployments")).rejects.toThrow(
    "This cluster is simulated",
  );
});
