// Features: clusters, devices, jobs, locks, nodes, pins, problems
import { spawnSync } from "node:child_process";
import { afterAll, beforeAll, describe, expect, it, onTestFailed } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { prepareForStandIn } from "../k3s/simulated-machine.ts";
import { bearerOf, nodeOf } from "../support/acts.ts";
import { Daemon } from "../support/daemon.ts";
import { askFrom } from "../support/from-host.ts";
import { startMeshOn } from "../support/hosts.ts";
import { Ethernet, type Host } from "../support/namespaces.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { type Prometheus, type Series, scrapeToken, startPrometheus } from "../support/prometheus.ts";

/** Runs on a host: serves a K3s release, which it withholds until SIGUSR2. */
const MIRROR = `
  const { startK3sMirror } = await import(${JSON.stringify(import.meta.resolve("../k3s/mirror.ts"))});
  const mirror = await startK3sMirror(process.argv[1], ["v1.37.2+k3s1"]);
  process.on("SIGUSR2", mirror.hold());
  // The mirror alone does not keep a process running.
  setInterval(() => {}, 60_000);
  console.log(JSON.stringify(mirror.flags));
`;
/** Several scrapes, at the guide's interval. */
const POLL = { interval: 1_000, timeout: 180_000 };

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let hosts: ReadonlyMap<string, Host>;
let monitor: Host;
let mirror: Daemon;
let prometheus: Prometheus;
let token: string;
let startedMs: number;
let a: PeerProcess;
let b: PeerProcess;
let c: PeerProcess;
/** Sorted by their ids, so the first is the reporter. */
let ranked: [PeerProcess, PeerProcess, PeerProcess];

const addressOf = ({ name, url }: PeerProcess) => `${hosts.get(name)?.address}:${new URL(url).port}`;

async function download(peer: PeerProcess, path: string, bearer = token): Promise<string> {
  const answer = await askFrom(monitor, `https://${addressOf(peer)}${path}`, { headers: bearerOf(bearer) });
  expect(answer.status).toBe(200);
  return answer.text;
}

async function create(peer: PeerProcess, path: string, body: object): Promise<void> {
  const answer = await peer.send("POST", `/api/v2/${path}`, body);
  expect(answer.status, JSON.stringify(answer.body)).toBeLessThan(300);
}

/** The result of a query, by one of its labels. */
async function valuesOf(query: string, label: string): Promise<Record<string, number>> {
  const series = await prometheus.query(query);
  return Object.fromEntries(series.map(({ metric, value }) => [metric[label] ?? "", Number(value?.[1])]));
}

/** The series that differ only in the target that they came from. */
async function doubledSeries(): Promise<string[]> {
  const all = await prometheus.query('{__name__=~"(picontroller|process|nodejs)_.+"}');
  expect(all.length).toBeGreaterThan(100);
  const groups = Map.groupBy(all, ({ metric }) => JSON.stringify({ ...metric, instance: "" }));
  return [...groups].filter(([, group]) => group.length > 1).map(([labels]) => labels);
}

async function targets(): Promise<string[]> {
  type Target = { labels: Record<string, string>; health: string; lastError: string };
  const { activeTargets } = await prometheus.ask<{ activeTargets: Target[] }>("targets");
  return activeTargets
    .map(({ health, labels, lastError }) => `${labels["instance"]} ${health} ${lastError}`.trim())
    .sort();
}

async function startMesh(): Promise<void> {
  const lan = new Ethernet();
  cleanup.add(() => lan.remove());
  hosts = new Map(["pi-a", "pi-b", "pi-c"].map((name) => [name, lan.addHost(name)]));
  monitor = lan.addHost("monitor");
  const node = [...(hosts.get("pi-c")?.wrapper ?? []), process.execPath, "--input-type=module"];
  mirror = new Daemon([...node, "-e", MIRROR, cleanup.temporaryDirectory()]);
  cleanup.add(() => mirror.kill());
  await mirror.start((log) => log.includes('"]'));
  const flags = JSON.parse(/\[".*"\]/.exec(mirror.log)?.[0] ?? "") as string[];
  const peers = await startMeshOn(cleanup, hosts, { meshName: "lan", flags });
  [a, b, c] = peers as typeof ranked;
  const ids = new Map(await Promise.all(peers.map(async (peer) => [peer, await nodeOf(peer)] as const)));
  ranked = peers.toSorted((x, y) => ((ids.get(x) ?? "") < (ids.get(y) ?? "") ? -1 : 1)) as typeof ranked;
  prepareForStandIn(c.dataDirectory);
}

async function usePins(): Promise<void> {
  const reserve = (resource: string, mode: object, more = {}) =>
    create(a, "pins", { node: "pi-b", resource, mode, ttlMs: null, ...more });
  await reserve("GPIO17", { kind: "output", initial: "high" }, { name: "lamp" });
  await reserve("GPIO22", { kind: "input", pull: "down" }, { namespace: "garden" });
  await reserve("GPIO23", { kind: "input", pull: "up" });
  await reserve("GPIO18", { kind: "pwm", frequencyHz: 100, dutyCycle: 0.25 });
  await create(a, "devices", { name: "air", node: "pi-a", kind: "sensor", chip: "bme280" });
}

// The tests share one mesh, and run in this order.
describe.skipIf(skipWithout(capabilities.namespaces) || skipWithout(capabilities.prometheus))(
  "Prometheus, set up by the guide",
  { timeout: 400_000 },
  () => {
    beforeAll(async () => {
      await startMesh();
      await usePins();
      token = await scrapeToken(a);
      startedMs = Date.now();
      const listed = [addressOf(ranked[0]), addressOf(ranked[1])] as const;
      prometheus = await startPrometheus(cleanup, monitor, { listed, token });
    }, 400_000);

    it("finds each node once in two lists, and verifies its certificate", async () => {
      onTestFailed(() => console.log(prometheus.log()));
      await expect.poll(targets, POLL).toEqual(["pi-a up", "pi-b up", "pi-c up"]);
    });

    it("sees the levels and reservations of pins under their node's name", async () => {
      const levels = () => valuesOf('picontroller_gpio_level{node="pi-b"}', "pin");
      await expect.poll(levels, POLL).toEqual({ GPIO17: 1, GPIO22: 0, GPIO23: 1 });
      expect(await valuesOf("picontroller_gpio_pwm_duty_ratio", "pin")).toEqual({ GPIO18: 0.25 });
      const granted = await valuesOf('picontroller_gpio_reservations{state="granted"}', "node");
      expect(granted).toMatchObject({ "pi-b": 4, "pi-c": 0 });
    });

    it("follows the creation of a cluster", async () => {
      await create(c, "clusters", { id: "home", nodes: [{ node: await nodeOf(c) }] });
      const state = () => valuesOf('picontroller_cluster_state{cluster="home"} == 1', "state");
      await expect.poll(state, POLL).toEqual({ creating: 1 });
      expect(await valuesOf("picontroller_operations > 0", "state")).toEqual({ running: 1 });
      mirror.signal("SIGUSR2");
      await expect.poll(state, POLL).toEqual({ ready: 1 });
      expect(await valuesOf("picontroller_operations > 0", "state")).toEqual({ done: 1 });
      expect(await valuesOf('picontroller_cluster_node_state{state="ready"}', "node")).toEqual({ "pi-c": 1 });
    });

    it("gets no series twice", async () => {
      expect(await doubledSeries()).toEqual([]);
      expect(await valuesOf("picontroller_mesh_reporter == 1", "node")).toEqual({ [ranked[0].name]: 1 });
    });

    it("gets text that promtool has no complaint about", async () => {
      for (const peer of ranked) {
        const input = await download(peer, "/metrics");
        const { status, stderr } = spawnSync("promtool", ["check", "metrics"], { input, encoding: "utf8" });
        expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
      }
    });

    it("has data for every query of the dashboard", async () => {
      type Dashboard = { panels: { targets?: { expr: string }[] }[] };
      const { panels } = JSON.parse(await download(b, "/manual/monitoring/dashboard.json")) as Dashboard;
      const queries = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
      expect(queries.length).toBeGreaterThan(20);
      const isEmpty = async (expr: string) => {
        const { result } = await prometheus.ask<{ result: Series[] }>("query_range", {
          query: expr.replaceAll("$node", ".+").replaceAll("$__rate_interval", "1m"),
          start: new Date(startedMs).toISOString(),
          end: new Date().toISOString(),
          step: "5s",
        });
        return !result.some(({ values = [] }) => values.some(([, value]) => Number.isFinite(Number(value))));
      };
      const withoutData = async () => {
        const verdicts = await Promise.all(queries.map(isEmpty));
        return queries.filter((_, index) => verdicts[index]);
      };
      await expect.poll(withoutData, POLL).toEqual([]);
    });

    it("shows a token only the pins, clusters and operations that it may see", async () => {
      const tenant = await scrapeToken(b, ["gpio"], ["garden"]);
      const pins = (await download(b, "/metrics", tenant)).match(/(?<=pin=")\w+/g);
      expect(new Set(pins)).toEqual(new Set(["GPIO22"]));
      const ofReporter = await download(ranked[0], "/metrics", await scrapeToken(ranked[0], ["metrics"]));
      expect(ofReporter).toContain("picontroller_node_membership");
      expect(ofReporter).not.toMatch(/^picontroller_(cluster|operation|gpio_(?!streams))/m);
    });

    it("counts a node's emergency stop as one problem, and alerts on it", async () => {
      const { name } = ranked[1];
      await create(a, `nodes/${name}/pin-stop`, {});
      const alerts = () => valuesOf('ALERTS{alertname="PiControllerEmergencyStop"}', "node");
      await expect.poll(alerts, POLL).toEqual({ [name]: 1 });
      // Listing the problems refreshes each node's costly checks.
      await ranked[0].request("/api/v2/problems");
      const texts = await Promise.all(ranked.map((peer) => download(peer, "/metrics")));
      expect(texts.join("").match(/^picontroller_problems.*"critical"} [^0].*/gm)).toEqual([
        `picontroller_problems{node="${name}",scope="node",severity="critical"} 1`,
      ]);
    });

    it("gets each series once from the other nodes after the reporter is killed", async () => {
      const [lost, next, last] = ranked;
      await lost.kill("SIGKILL");
      const dead = () => valuesOf('picontroller_node_membership{state="dead"} == 1', "node");
      await expect.poll(dead, POLL).toEqual({ [lost.name]: 1 });
      const up = () => valuesOf("up", "instance");
      await expect.poll(up, POLL).toEqual({ [lost.name]: 0, [next.name]: 1, [last.name]: 1 });
      expect(await valuesOf("picontroller_cluster_info", "instance")).toEqual({ [next.name]: 1 });
      expect(await doubledSeries()).toEqual([]);
    });

    it("does not scrape a renamed node twice, although a dead node's list has its old name", async () => {
      const { name } = ranked[2];
      expect((await ranked[1].send("PATCH", `/api/v2/nodes/${name}`, { name: "shed" })).status).toBe(200);
      await expect.poll(() => valuesOf("up", "instance"), POLL).toMatchObject({ [name]: 0, shed: 1 });
      expect(await doubledSeries()).toEqual([]);
    });

    it("finds all nodes after its own restart, while a listed node is down", async () => {
      await prometheus.restart();
      const found = async () => (await targets()).map((target) => target.split(" ", 2).join(" "));
      await expect
        .poll(found, POLL)
        .toEqual([`${ranked[0].name} down`, `${ranked[1].name} up`, "shed up"].sort());
    });
  },
);
