import { KubeError } from "@pi-controller/kube";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it, vi } from "vitest";
import type { Child } from "../runtime/children.ts";
import type { ClassRuntime } from "../runtime/class-runtime.ts";
import { classRuntime, metadataOf, viewOf } from "../runtime/view.fixture.ts";
import { StaleCacheError } from "./apply-errors.ts";
import { ChildApplier, type ChildApplierComponents } from "./child-applier.ts";
import { childManifest } from "./child-manifest.ts";

// How Kubernetes answers is tested in test/kubernetes/class-runtimes.test.ts. These need races that cannot be caused there.
it("does not mistake retries of one correction for a conflict with another client", async () => {
  const runtime = classRuntime();
  const child: Child = { kind: "Deployment", name: "web", body: { spec: { replicas: 1 } } };
  const live = { metadata: { ...metadataOf("web"), ...childManifest(runtime, child).metadata } };
  const causes = [
    {
      reason: "FieldManagerConflict",
      field: ".spec.replicas",
      message: 'conflict with "kubectl" using apps/v1',
    },
  ];
  let isStale = true;
  const kube = {
    async apply(_path: string, _object: object, options?: { readonly force?: boolean }) {
      if (!options?.force) throw new KubeError(409, "Apply failed", { causes });
      if (isStale) throw new KubeError(409, "the object has been modified");
      return live;
    },
  } as ChildApplierComponents["kube"];
  const reverted: string[] = [];
  const applier = new ChildApplier({
    kube,
    cache: {
      view: () => viewOf(runtime, { children: { Deployment: live } }),
      runtime: () => runtime,
      children: () => [],
      rememberChild: () => undefined,
    },
    clock: new VirtualClock(),
    onDrift: (_runtime, message) => void reverted.push(message),
  });

  for (let attempt = 0; attempt < 10; attempt++) {
    await expect(applier.apply(runtime, child)).rejects.toThrow("has been modified");
  }
  isStale = false;
  expect(await applier.apply(runtime, child)).toBeUndefined();
  expect(reverted).toEqual(["Reverted a change to Deployment web: .spec.replicas (kubectl)"]);
});

describe("a missing child", () => {
  const runtime = classRuntime();
  const namesake = { ...runtime, metadata: { ...runtime.metadata, uid: "another" } };
  const secret: Child = {
    kind: "Secret",
    name: "store",
    body: { data: {} },
    isCreatedOnce: true,
    isRetained: true,
  };
  const statefulSet: Child = { kind: "StatefulSet", name: "store", body: { spec: {} } };
  const service: Child = { kind: "Service", name: "web", body: { spec: {} } };

  /** @param owner the ClassRuntime in the cache, and in the API server */
  function setUp(owner: { readonly cached?: ClassRuntime; readonly stored?: ClassRuntime }) {
    const apply = vi.fn(async () => ({ metadata: metadataOf("child") }));
    const get = vi.fn(async () => owner.stored ?? Promise.reject(new KubeError(404, "not found")));
    const applier = new ChildApplier({
      kube: { apply, get } as unknown as ChildApplierComponents["kube"],
      cache: {
        view: () => viewOf(runtime),
        runtime: () => owner.cached,
        children: () => [],
        rememberChild: () => undefined,
      },
      clock: new VirtualClock(),
      onDrift: () => undefined,
    });
    return { applier, apply, get };
  }

  it("is created, with an extra owner check only if it could leave data behind", async () => {
    const { applier, apply, get } = setUp({ cached: runtime, stored: runtime });
    for (const child of [secret, statefulSet, service]) await applier.apply(runtime, child);
    expect(apply).toHaveBeenCalledTimes(3);
    expect(get).toHaveBeenCalledTimes(2);
  });

  it.each<[string, Child, Parameters<typeof setUp>[0]]>([
    ["its owner has left the cache", service, {}],
    ["it is retained, and only the cache still has its owner", secret, { cached: runtime }],
    ["it claims volumes, and only the cache still has its owner", statefulSet, { cached: runtime }],
    ["its owner was recreated under the same name", secret, { cached: runtime, stored: namesake }],
    ["it was rendered without its content", { ...secret, body: {} }, { cached: runtime, stored: runtime }],
  ])("is not created if %s", async (_case, child, owner) => {
    const { applier, apply } = setUp(owner);
    await expect(applier.apply(runtime, child)).rejects.toThrow(StaleCacheError);
    expect(apply).not.toHaveBeenCalled();
  });
});
