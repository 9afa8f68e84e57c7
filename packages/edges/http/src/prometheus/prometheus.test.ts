import { family, type MetricsCollector } from "@pi-controller/feature/metrics";
import { nodeView } from "@pi-controller/nodes/testing";
import type { NodeView } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { meshEvent, nodeId } from "../testing/samples.ts";
import { asUser, startApi } from "../testing/start-api.ts";
import { targetGroups } from "./discovery.ts";
import { isReporter, nodeLabels } from "./members.ts";
import { prometheusText } from "./text.ts";

describe("prometheusText", () => {
  it("writes families with escaped labels and help", () => {
    const text = prometheusText([
      {
        name: "a_total",
        help: "Two\nlines",
        type: "counter",
        samples: [{ labels: { path: 'C:\\"x"\n' }, value: 1.5 }, { value: Number.POSITIVE_INFINITY }],
      },
      { name: "empty", help: "", type: "gauge", samples: [] },
    ]);
    expect(text).toBe(
      '# HELP a_total Two\\nlines\n# TYPE a_total counter\na_total{path="C:\\\\\\"x\\"\\n"} 1.5\na_total +Inf\n',
    );
  });

  it("writes a repeated series once", () => {
    const text = prometheusText([
      { name: "a", help: "", type: "gauge", samples: [{ value: 1 }, { value: 1 }] },
    ]);
    expect(text.match(/^a 1$/gm)).toHaveLength(1);
  });
});

/** Parses the text format into samples, keyed by name and labels as written. Throws on input that Prometheus would reject. */
function parse(text: string): Map<string, number> {
  const samples = new Map<string, number>();
  const typed = new Set<string>();
  for (const line of text.trimEnd().split("\n")) {
    const type = /^# TYPE (\S+) (gauge|counter|histogram)$/.exec(line);
    if (type !== null) {
      if (typed.has(type[1] ?? "")) throw new Error(`${type[1]} comes twice`);
      typed.add(type[1] ?? "");
    }
    if (line.startsWith("#")) continue;
    const match = /^(([a-z_]+)(\{(?:[a-z_]+="(?:[^"\\\n]|\\.)*",?)+\})?) (\S+)$/.exec(line);
    if (match === null || Number.isNaN(Number(match[4]))) throw new Error(`not a sample: ${line}`);
    if (samples.has(match[1] ?? "")) throw new Error(`twice the same sample: ${line}`);
    samples.set(match[1] ?? "", Number(match[4]));
  }
  return samples;
}

async function scrape(setting: Parameters<typeof startApi>[0] = {}): Promise<Map<string, number>> {
  const { url, fetch } = await startApi(setting);
  const response = await fetch(`${url}/metrics`);
  expect(response.headers.get("content-type")).toBe("text/plain; version=0.0.4; charset=utf-8");
  return parse(await response.text());
}

function memberIn(state: NodeView["membership"]["state"], number: number, more: Partial<NodeView> = {}) {
  const view = nodeView(number);
  return { ...view, membership: { ...view.membership, state }, ...more };
}

describe("/metrics", () => {
  it("shows only this node's measurements, under its name", async () => {
    const samples = await scrape();
    const temperatures = [...samples].filter(([series]) => series.includes("temperature"));
    expect(temperatures).toEqual([['picontroller_node_temperature_celsius{node="pi-0"}', 48.5]]);
    expect(samples.get('picontroller_node_simulated{node="pi-0"}')).toBe(1);
    expect(samples.get('picontroller_node_throttling{flag="underVoltage",node="pi-0"}')).toBe(1);
    expect(samples.get('picontroller_node_load_average{minutes="15",node="pi-0"}')).toBe(0.125);
    expect(samples.get('picontroller_node_disk_used_bytes{node="pi-0"}')).toBeUndefined();
    expect(samples.get('process_resident_memory_bytes{node="pi-0"}')).toBeGreaterThan(1e6);
  });

  it("omits a stale measurement", async () => {
    const own = { ...nodeView(0), metrics: nodeView(4).metrics };
    expect([...(await scrape({ metrics: { members: () => [own] } })).keys()].join()).not.toContain(
      "temperature",
    );
  });

  it("shows the state of every node at the reporter", async () => {
    const samples = await scrape({ nodeCount: 1_200 });
    expect(samples.get('picontroller_node_membership{node="pi-1199",state="dead"}')).toBe(1);
    expect(samples.get('picontroller_node_membership{node="pi-1199",state="alive"}')).toBe(0);
  });

  it.each([
    ["another node is the reporter", { members: () => [nodeView(0), memberIn("alive", 1, { id: "0" })] }],
    ["it has not caught up", { isCaughtUp: () => false }],
  ])("has no mesh-wide series while %s", async (_, metrics) => {
    const samples = await scrape({ metrics });
    expect(samples.get('picontroller_mesh_reporter{node="pi-0"}')).toBe(0);
    expect([...samples.keys()].filter((series) => /membership|mesh_nodes/.test(series))).toEqual([]);
  });

  it("leaves out the metrics whose right the caller lacks", async () => {
    const right = { verb: "list", resource: "users" } as const;
    const collectors = [() => [family({ name: "users", help: "Users.", type: "gauge", right }, 3)]];
    const { url, fetch } = await startApi({ metrics: { collectors } });
    const textFor = async (user: "ada" | "mona") =>
      (await fetch(`${url}/metrics`, { headers: asUser(user) })).text();
    expect(await textFor("ada")).toContain('users{node="pi-0"} 3');
    expect(await textFor("mona")).toContain("process_uptime_seconds");
    expect(await textFor("mona")).not.toContain("users");
  });

  it("counts a collector that fails, and serves the others", async () => {
    const failing: MetricsCollector = () => Promise.reject(new Error("broken"));
    const samples = await scrape({ metrics: { collectors: [failing] } });
    expect(samples.get('picontroller_scrape_failed_collectors{node="pi-0"}')).toBe(1);
    expect(samples.get('picontroller_event_streams{node="pi-0"}')).toBe(0);
  });

  it("refuses a scrape that is meant for a node of another name", async () => {
    const { url, fetch } = await startApi();
    expect((await fetch(`${url}/metrics?node=pi-0`)).status).toBe(200);
    expect((await fetch(`${url}/metrics?node=pi-1`)).status).toBe(404);
  });

  it("counts requests by route, and events by type", async () => {
    const { url, events, fetch } = await startApi();
    await fetch(`${url}/api/v2/nodes/${nodeId(1)}`);
    await fetch(`${url}/api/v2/nodes/${nodeId(2)}`);
    await fetch(`${url}/api/v2/nodes/${nodeId(99)}`);
    await fetch(`${url}/api/v2/anything`, { method: "PURGE" });
    events.append(meshEvent(1), meshEvent(2), meshEvent(3, "vendor.thing.done"));
    const samples = parse(await (await fetch(`${url}/metrics`)).text());
    const requests = (method: string, route: string, status: number) =>
      samples.get(
        `picontroller_http_requests_total{method="${method}",route="${route}",status="${status}",node="pi-0"}`,
      );
    expect(requests("GET", "/api/v2/nodes/{id}", 200)).toBe(2);
    expect(requests("GET", "/api/v2/nodes/{id}", 404)).toBe(1);
    expect(requests("other", "none", 404)).toBe(1);
    const durations =
      'picontroller_http_request_duration_seconds_bucket{method="GET",route="/api/v2/nodes/{id}"';
    expect(samples.get(`${durations},le="+Inf",node="pi-0"}`)).toBe(3);
    expect(samples.get('picontroller_events_total{type="cluster.node.alive",node="pi-0"}')).toBe(2);
    expect(samples.get('picontroller_events_total{type="other",node="pi-0"}')).toBe(1);
  });
});

it.each([
  ["alive", false],
  ["suspect", false],
  ["dead", true],
  ["left", true],
  ["unknown", true],
] as const)("makes the second node the reporter while the first is %s: %s", (state, expected) => {
  const members = [memberIn(state, 0), memberIn("alive", 1), memberIn("alive", 2)];
  expect([1, 2].map((number) => isReporter(nodeId(number), members))).toEqual([expected, false]);
});

it("gives nodes of the same name different labels", () => {
  const members = [nodeView(0), ...[1, 2].map((number) => ({ ...nodeView(number), name: "raspberrypi" }))];
  expect([...nodeLabels(members).values()]).toEqual(["pi-0", "raspberrypi-000001", "raspberrypi-000002"]);
});

describe("service discovery", () => {
  const targetsOf = (hostName: string, ...apiUrls: string[]) =>
    targetGroups([{ ...nodeView(0), apiUrls }], hostName).flatMap(({ targets }) => targets);

  it("lists a node that is down, with its name and labels", async () => {
    const { url, fetch } = await startApi();
    expect(await (await fetch(`${url}/metrics/targets`)).json()).toContainEqual({
      targets: ["127.0.0.1:8004"],
      labels: {
        instance: "pi-4",
        __scheme__: "http",
        __param_node: "pi-4",
        __meta_picontroller_node_id: nodeId(4),
        __meta_picontroller_label_role: "worker",
      },
    });
  });

  it("chooses a node's address in the network that Prometheus came through", () => {
    const urls = ["https://10.42.0.1:8080", "https://192.168.1.7:8080", "https://[fd00::7]:8080"];
    expect(targetsOf("192.168.1.5", ...urls)).toEqual(["192.168.1.7:8080"]);
    expect(targetsOf("[fd00::5]", ...urls)).toEqual(["[fd00::7]:8080"]);
  });

  it("prefers an address that the mesh's root can vouch for", () => {
    const urls = ["https://[2001:db8::7]:8080", "https://192.168.1.7:8080"];
    expect(targetsOf("pi-a.local", ...urls)).toEqual(["192.168.1.7:8080"]);
  });

  it("never sends another machine's Prometheus to loopback or to plain HTTP", () => {
    expect(targetsOf("192.168.1.5", "http://127.0.0.1:8080", "http://192.168.1.7:8080")).toEqual([]);
  });
});
