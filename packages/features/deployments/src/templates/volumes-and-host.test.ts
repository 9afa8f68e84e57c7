import { describe, expect, it } from "vitest";
import { childManifest, ownership } from "../operator/child-manifest.ts";
import type { Child, ChildKind } from "../runtime/children.ts";
import { claimName, GROUP, objectName } from "../runtime/names.ts";
import type { FunctionSpec } from "../runtime/spec.ts";
import { classRuntime, functionSpec, metadataOf, viewOf } from "../runtime/view.fixture.ts";
import { deploymentChildren } from "./deployment.ts";
import { functionWorkload } from "./function-workload.ts";

const runtime = classRuntime({ requirements: { cpuUtilizationTarget: 0.5 } });
const FEATURES = { hasKnative: true, hasMetrics: true, hasDeviceClaims: true };
const withVolume = { volumes: [{ name: "data", path: "/data", size: "1Gi" }], replicas: { min: 2, max: 5 } };
const workloadOf = (web: Partial<FunctionSpec>) =>
  functionWorkload(viewOf(runtime), functionSpec(web), FEATURES);

function render(web: Partial<FunctionSpec>, kind: ChildKind): Child {
  const children = deploymentChildren(runtime, workloadOf(web), {});
  return children.find((child) => child.kind === kind) ?? expect.unreachable();
}

describe("a function with a volume", () => {
  it("runs as a Deployment with one replica and no autoscaler", () => {
    expect(workloadOf(withVolume)).toMatchObject({ kind: "Deployment", minReplicas: 1, autoscaler: "none" });
  });

  it("stops its replica before it starts the next", () => {
    expect(render(withVolume, "Deployment").body).toHaveProperty("spec.strategy", { type: "Recreate" });
  });

  it("mounts the claim for writing", () => {
    const { body } = render(withVolume, "Deployment");
    expect(body).toHaveProperty("spec.template.spec.containers.0.volumeMounts", [
      { name: "volume-data", mountPath: "/data" },
    ]);
    expect(body).toHaveProperty(
      "spec.template.spec.volumes.0.persistentVolumeClaim.claimName",
      claimName("shop", "web", "data"),
    );
  });

  it("is not evicted from a node that is down", () => {
    expect(JSON.stringify(render(withVolume, "Deployment").body)).not.toContain("tolerationSeconds");
  });

  it("has a claim that Kubernetes does not delete with the ClassRuntime", () => {
    expect(childManifest(runtime, render(withVolume, "PersistentVolumeClaim")).metadata).not.toHaveProperty(
      "ownerReferences",
    );
  });

  it("takes over a Deployment that was stored with a fence, and applies it without one", () => {
    const { metadata: applied } = childManifest(runtime, render(withVolume, "Deployment"));
    const fencedAt = (generation: number) => {
      const annotations = {
        [`${GROUP}/generation`]: "9007199254740991",
        [`${GROUP}/fenced-generation`]: String(generation),
      };
      return ownership(runtime, { metadata: { ...metadataOf("web"), ...applied, annotations } });
    };
    const { generation } = runtime.metadata;
    expect([fencedAt(generation), fencedAt(generation + 1)]).toEqual(["owned", "ahead"]);
    expect(applied.annotations).toEqual({
      [`${GROUP}/generation`]: String(generation),
      [`${GROUP}/hash`]: expect.any(String),
    });
  });
});

it("routes a host to the function's Service, with its certificate", () => {
  const backend = { service: { name: objectName("shop", "web"), port: { number: 80 } } };
  expect(render({ host: "shop.example", tlsSecret: "shop-tls" }, "Ingress").body).toEqual({
    spec: {
      rules: [{ host: "shop.example", http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }],
      tls: [{ hosts: ["shop.example"], secretName: "shop-tls" }],
    },
  });
});

it.each([
  ["a host with a certificate only over HTTPS", { tlsSecret: "shop-tls" }, "true"],
  ["any other host over HTTP too", {}, undefined],
])("has Traefik serve %s", (_what, tls, expected) => {
  const { metadata } = childManifest(runtime, render({ host: "shop.example", ...tls }, "Ingress"));
  expect(metadata.annotations["traefik.ingress.kubernetes.io/router.tls"]).toBe(expected);
});
