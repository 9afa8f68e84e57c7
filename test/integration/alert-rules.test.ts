import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup } from "../support/peer-process.ts";

const RULES = join(repositoryRoot, "docs/monitoring/alerts.yml");

interface Case {
  /** Values for each minute, in promtool's notation. Each case has a healthy series too, where that is possible. */
  readonly series: Readonly<Record<string, string>>;
  readonly silentAt: string;
  readonly firesAt: string;
  /** Those of the one alert that fires, without `severity`. */
  readonly labels: Readonly<Record<string, string>>;
  readonly summary: string;
}

/** A fault of node b that begins in the tenth minute, beside a healthy node a. */
const fromMinuteTen = (metric: string, good: number, bad: number, labels = "") => ({
  [`${metric}{node="a"${labels}}`]: `${good}x99`,
  [`${metric}{node="b"${labels}}`]: `${good}x9 ${bad}x99`,
});
/** A mesh-wide series that another node reports from the fourth minute on. */
const handedOver = (series: string, value: number) => ({
  [series.replace("{", '{instance="a",')]: `${value}x2 stale`,
  [series.replace("{", '{instance="b",')]: `_ _ _ ${value}x999`,
});
const ofB = { node: "b" };

const CASES: Readonly<Record<string, Case>> = {
  NodeDown: {
    series: {
      'up{job="pi-controller",instance="a"}': "1x9",
      'up{job="pi-controller",instance="b"}': "1 0x9",
      'up{job="other",instance="c"}': "0x9",
    },
    silentAt: "2m",
    firesAt: "3m",
    labels: { job: "pi-controller", instance: "b" },
    summary: "b does not answer Prometheus",
  },
  NodeOutOfMesh: {
    series: {
      ...handedOver('picontroller_node_membership{node="b",state="alive"}', 0),
      'picontroller_node_membership{node="c",state="alive"}': "0x9",
      'up{job="pi-controller",instance="b"}': "1x9",
      'up{job="pi-controller",instance="c"}': "0x9",
    },
    silentAt: "4m",
    firesAt: "5m",
    labels: ofB,
    summary: "Other nodes cannot reach b",
  },
  MeshMetricsMissing: {
    series: {
      'picontroller_mesh_reporter{node="a"}': "1x9 stale",
      'picontroller_mesh_reporter{node="b"}': "0x99",
    },
    silentAt: "14m",
    firesAt: "15m",
    labels: {},
    summary: "No node reports on the mesh, so clusters and operations are not watched",
  },
  MetricsIncomplete: {
    series: fromMinuteTen("picontroller_scrape_failed_collectors", 0, 1),
    silentAt: "24m",
    firesAt: "25m",
    labels: ofB,
    summary: "Some metrics of b are missing",
  },
  NodeHot: {
    series: fromMinuteTen("picontroller_node_temperature_celsius", 80, 81),
    silentAt: "14m",
    firesAt: "15m",
    labels: ofB,
    summary: "b is hotter than 80 °C",
  },
  UnderVoltage: {
    series: {
      'picontroller_node_throttling{node="b",flag="underVoltage"}': "0 1 0x99",
      'picontroller_node_throttling{node="b",flag="underVoltageOccurred"}': "0 1x99",
    },
    firesAt: "10m",
    silentAt: "20m",
    labels: { node: "b", flag: "underVoltage" },
    summary: "The voltage of b has been too low",
  },
  DiskAlmostFull: {
    series: {
      ...fromMinuteTen("picontroller_node_disk_used_bytes", 90, 95),
      ...fromMinuteTen("picontroller_node_disk_total_bytes", 100, 100),
    },
    silentAt: "24m",
    firesAt: "25m",
    labels: ofB,
    summary: "The disk of b is 95% full",
  },
  MemoryAlmostFull: {
    series: {
      ...fromMinuteTen("picontroller_node_memory_used_bytes", 90, 95),
      ...fromMinuteTen("picontroller_node_memory_total_bytes", 100, 100),
    },
    silentAt: "24m",
    firesAt: "25m",
    labels: ofB,
    summary: "The memory of b is 95% full",
  },
  CriticalProblem: {
    series: {
      ...handedOver('picontroller_problems{scope="mesh",severity="critical"}', 1),
      'picontroller_problems{node="a",scope="node",severity="warning"}': "1x9",
    },
    silentAt: "4m",
    firesAt: "5m",
    labels: {},
    summary: "The mesh has a critical problem",
  },
  LastingProblem: {
    series: fromMinuteTen("picontroller_problems", 0, 2, ',scope="node",severity="warning"'),
    silentAt: "69m",
    firesAt: "70m",
    labels: ofB,
    summary: "b has had a problem for an hour",
  },
  ClusterDown: {
    series: {
      ...handedOver('picontroller_cluster_state{cluster="home",state="unreachable"}', 1),
      ...handedOver('picontroller_cluster_state{cluster="lab",state="unreachable"}', 0),
      ...handedOver('picontroller_cluster_state{cluster="lab",state="ready"}', 1),
    },
    silentAt: "4m",
    firesAt: "5m",
    labels: { cluster: "home" },
    summary: "Cluster home is down",
  },
  ClusterDegraded: {
    series: {
      ...handedOver('picontroller_cluster_state{cluster="home",state="degraded"}', 1),
      ...handedOver('picontroller_cluster_state{cluster="lab",state="degraded"}', 0),
    },
    silentAt: "14m",
    firesAt: "15m",
    labels: { cluster: "home" },
    summary: "Cluster home is degraded",
  },
  ClusterCertificateExpiring: {
    series: handedOver(
      'picontroller_cluster_certificate_expiry_timestamp_seconds{cluster="home",node="b"}',
      30 * 86_400 + 600,
    ),
    silentAt: "70m",
    firesAt: "71m",
    labels: { cluster: "home", node: "b" },
    summary: "A K3s certificate of b expires within 30 days",
  },
  OperationFailed: {
    series: {
      ...handedOver('picontroller_operation_last_end_timestamp_seconds{kind="apps.up",state="failed"}', 0),
      ...handedOver('picontroller_operation_last_end_timestamp_seconds{kind="apps.move",state="done"}', 0),
    },
    firesAt: "59m",
    silentAt: "60m",
    labels: { kind: "apps.up" },
    summary: "An operation apps.up has failed in the last hour",
  },
  OperationSlow: {
    series: handedOver('picontroller_operation_start_timestamp_seconds{kind="apps.up",subject="wiki"}', 0),
    silentAt: "6h",
    firesAt: "6h1m",
    labels: { kind: "apps.up", subject: "wiki" },
    summary: "The operation apps.up of wiki has been running for six hours",
  },
  EmergencyStop: {
    series: fromMinuteTen("picontroller_gpio_emergency_stop", 0, 1),
    silentAt: "9m",
    firesAt: "10m",
    labels: ofB,
    summary: "An emergency stop holds the outputs of b",
  },
  PinFault: {
    series: fromMinuteTen("picontroller_gpio_fault", 0, 1, ',pin="GPIO17"'),
    silentAt: "11m",
    firesAt: "12m",
    labels: { node: "b", pin: "GPIO17" },
    summary: "GPIO17 on b has a fault",
  },
};

interface Rule {
  readonly alert: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: { readonly description: string };
}

const { groups } = parse(readFileSync(RULES, "utf8")) as { groups: { rules: Rule[] }[] };
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

function promtoolTest({ alert: alertname, annotations, labels }: Rule, tried: Case): object {
  const description = annotations.description.replace("{{ $labels.cluster }}", "home");
  const alert = {
    exp_labels: { ...tried.labels, ...labels },
    exp_annotations: { summary: tried.summary, description },
  };
  return {
    input_series: Object.entries(tried.series).map(([series, values]) => ({ series, values })),
    interval: "1m",
    alert_rule_test: [
      { alertname, eval_time: tried.silentAt, exp_alerts: [] },
      { alertname, eval_time: tried.firesAt, exp_alerts: [alert] },
    ],
  };
}

describe.skipIf(skipWithout(capabilities.prometheus))("the alert rules for Prometheus", () => {
  it.each(groups.flatMap(({ rules }) => rules))("fire $alert for its fault alone, and on time", (rule) => {
    const tried = CASES[rule.alert.replace("PiController", "")] ?? expect.fail("The rule has no case");
    const file = join(cleanup.temporaryDirectory(), "test.yml");
    writeFileSync(file, JSON.stringify({ rule_files: [RULES], tests: [promtoolTest(rule, tried)] }));
    const { status, stderr, stdout } = spawnSync("promtool", ["test", "rules", file], { encoding: "utf8" });
    expect(status, stdout + stderr).toBe(0);
  });
});
