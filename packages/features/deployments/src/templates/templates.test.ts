import { describe, expect, it } from "vitest";
import type { PodAdditions } from "../runtime/extension.ts";
import { objectName } from "../runtime/names.ts";
import type { ClassRuntimeSpec, FunctionSpec } from "../runtime/spec.ts";
import { CREATED_AT, classRuntime, functionSpec, metadataOf, viewOf } from "../runtime/view.fixture.ts";
import { functionEnv } from "./container.ts";
import { deploymentChildren } from "./deployment.ts";
import { type ClusterFeatures, functionWorkload } from "./function-workload.ts";
import { knativeChildren } from "./knative.ts";

interface Situation {
  readonly web?: Partial<FunctionSpec>;
  readonly spec?: Partial<ClassRuntimeSpec>;
  readonly cluster?: Partial<ClusterFeatures>;
  /** The scaler's replica count. */
  readonly decided?: number;
  readonly hasDeployment?: boolean;
}

function workloadIn({ cluster, decided = 0, hasDeployment, spec, web }: Situation) {
  const scaling = { web: { replicas: decided, reason: "load", decidedAt: CREATED_AT } };
  const runtime = { ...classRuntime(spec), status: { state: "Available", scaling } } as const;
  const view = viewOf(runtime, {
    children: hasDeployment ? { Deployment: { metadata: metadataOf("web") } } : {},
  });
  const features = { hasKnative: false, hasMetrics: false, hasDeviceClaims: true, ...cluster };
  return functionWorkload(view, functionSpec({ replicas: { min: 2, max: 5 }, ...web }), features);
}

const withPin = { placement: { claims: [{ device: "gpio17" }] } };
const knative = { hasKnative: true };
const withHpa = { cluster: { hasMetrics: true }, spec: { requirements: { cpuUtilizationTarget: 0.6 } } };

describe("choosing a template", () => {
  it.each<[string, Situation, string]>([
    ["a plain cluster", {}, "none"],
    ["a CPU target and metrics", withHpa, "hpa"],
    ["a CPU target without metrics", { spec: withHpa.spec }, "none"],
    ["metrics without a CPU target", { cluster: withHpa.cluster }, "none"],
    ["a fixed count", { ...withHpa, web: { replicas: { min: 2, max: 2 } } }, "none"],
    [
      "recommendations only",
      { ...withHpa, spec: { requirements: { cpuUtilizationTarget: 0.6, recommendOnly: true } } },
      "none",
    ],
    ["Knative", { cluster: knative }, "knative"],
    ["Knative, installed later", { cluster: knative, hasDeployment: true }, "none"],
    ["Knative and a pin", { cluster: knative, web: withPin }, "none"],
    ["Knative, declined", { cluster: knative, spec: { template: "deployment" } }, "none"],
  ])("picks the autoscaler for %s", (_name, situation, expected) => {
    const { autoscaler, obstacle } = workloadIn(situation);
    expect({ autoscaler, obstacle }).toEqual({ autoscaler: expected });
  });

  it.each<[string, Situation]>([
    ["KnativeNotInstalled", { spec: { template: "knative" } }],
    ["UnsupportedByKnative", { spec: { template: "knative" }, cluster: knative, web: withPin }],
    ["UnsupportedByKnative", { spec: { template: "knative" }, cluster: knative, web: { port: 8012 } }],
    ["ClaimsUnsupported", { cluster: { hasDeviceClaims: false }, web: withPin }],
  ])("reports %s", (reason, situation) => {
    expect(workloadIn(situation).obstacle?.reason).toBe(reason);
  });

  it("follows the scaler within the limits, unless it only recommends", () => {
    expect([1, 3, 9].map((decided) => workloadIn({ decided }).minReplicas)).toEqual([2, 3, 5]);
    expect(workloadIn({ decided: 4, spec: { requirements: { recommendOnly: true } } }).minReplicas).toBe(2);
  });

  it("scales to zero only under Knative", () => {
    const web = { replicas: { min: 0, max: 1 } };
    expect(workloadIn({ web }).minReplicas).toBe(1);
    expect(workloadIn({ web, cluster: knative }).minReplicas).toBe(0);
  });
});

describe("a Deployment", () => {
  const bodiesIn = (situation: Situation) =>
    Object.fromEntries(
      deploymentChildren(classRuntime(situation.spec), workloadIn(situation), {}).map(({ body, kind }) => [
        kind,
        body,
      ]),
    );

  it("leaves its replica count to an HPA, and requests CPU for it", () => {
    expect(bodiesIn({}).Deployment).toHaveProperty("spec.replicas", 2);
    const { Deployment, HorizontalPodAutoscaler } = bodiesIn(withHpa);
    expect(Deployment).not.toHaveProperty("spec.replicas");
    expect(Deployment).toHaveProperty("spec.template.spec.containers.0.resources.requests.cpu", "100m");
    expect(HorizontalPodAutoscaler).toMatchObject({ spec: { minReplicas: 2, maxReplicas: 5 } });
  });

  it("has a disruption budget only if it has more than one replica to fall back on", () => {
    expect(bodiesIn({})).toHaveProperty("PodDisruptionBudget");
    expect(bodiesIn({ web: { replicas: { min: 1, max: 5 } } })).not.toHaveProperty("PodDisruptionBudget");
  });

  it("starts a new replica before it stops an old one, unless both need the same pin", () => {
    expect(bodiesIn({}).Deployment).toHaveProperty("spec.strategy.rollingUpdate.maxUnavailable", 0);
    expect(bodiesIn({ web: withPin }).Deployment).toHaveProperty("spec.strategy.rollingUpdate.maxSurge", 0);
  });
});

describe("a function's environment", () => {
  const additions: PodAdditions = {
    env: [
      { name: "NODE_IP", valueFrom: { fieldRef: { fieldPath: "status.hostIP" } } },
      { name: "GATEWAY", value: "http://$(NODE_IP)" },
      { name: "STORE", value: "10.43.0.9" },
    ],
  };

  it("preserves values as written, and lets them override added variables", () => {
    const env = functionEnv(functionSpec({ env: { STORE: "mine", PRICE: "$$ $(PORT)" } }), additions);
    expect(env.slice(3)).toEqual([
      { name: "STORE", value: "mine" },
      { name: "PRICE", value: "$$$$ $$(PORT)" },
    ]);
  });

  it("omits variables that Knative rejects, and escapes references to them", () => {
    const workload = workloadIn({ cluster: knative, web: { env: { TEXT: "$(NODE_IP)" } } });
    const [service] = knativeChildren(classRuntime(), workload, additions);
    expect(service?.body).toHaveProperty("spec.template.spec.containers.0.env", [
      { name: "STORE", value: "10.43.0.9" },
      { name: "TEXT", value: "$$(NODE_IP)" },
    ]);
  });
});

it("does not expose a Knative Service outside the cluster", () => {
  const [service] = knativeChildren(classRuntime(), workloadIn({ cluster: knative }), {});
  expect(service?.labels?.["networking.knative.dev/visibility"]).toBe("cluster-local");
});

it("gives different functions different, valid names", () => {
  const keys = ["a.b", "a-b", "A.b", "ü", "x".repeat(253), "x".repeat(252), `${"x".repeat(37)}.y`];
  const names = [...keys.map((key) => objectName("1", key)), objectName("a-b", "c"), objectName("a", "b-c")];
  expect(new Set(names).size).toBe(names.length);
  for (const name of names) expect(name).toMatch(/^[a-z][a-z0-9-]{0,43}[a-z0-9]$/);
});
