import { expect, it } from "vitest";
import type { Child, LiveChild } from "../runtime/children.ts";
import { classRuntime, metadataOf } from "../runtime/view.fixture.ts";
import { childManifest, HASH_ANNOTATION, ownership } from "./child-manifest.ts";

const runtime = classRuntime();
const secret: Child = { kind: "Secret", name: "store", body: { stringData: { password: "x" } } };
const runtimeWith = (changes: object) => ({ ...runtime, metadata: { ...runtime.metadata, ...changes } });

function applied(owner = runtime, child = secret): LiveChild {
  return { metadata: { ...metadataOf(child.name), ...childManifest(owner, child).metadata } };
}

it("distinguishes a ClassRuntime's own children from other objects", () => {
  expect(ownership(runtime, applied())).toBe("owned");
  expect(ownership(runtimeWith({ generation: 2 }), applied())).toBe("owned");
  expect(ownership(runtime, applied(runtimeWith({ generation: 2 })))).toBe("ahead");
  expect(ownership(runtime, applied(runtime, { ...secret, isRetained: true }))).toBe("orphaned");
  expect(ownership(runtime, applied(runtimeWith({ uid: "earlier" })))).toBe("leftover");
  expect(ownership(runtime, applied(runtimeWith({ uid: "other", name: "other" })))).toBe("foreign");
  expect(ownership(runtime, { metadata: metadataOf("store") })).toBe("foreign");
});

it("does not publish a hash of a generated password", () => {
  expect(applied().metadata.annotations?.[HASH_ANNOTATION]).toBeDefined();
  expect(
    applied(runtime, { ...secret, isCreatedOnce: true }).metadata.annotations?.[HASH_ANNOTATION],
  ).toBeUndefined();
});

it("does not restart pods for a new generation or replica count", () => {
  const templateOf = (generation: number, replicas: number) => {
    const body = { spec: { replicas, template: { spec: { containers: [] } } } };
    const { spec } = childManifest(runtimeWith({ generation }), { kind: "Deployment", name: "web", body });
    return { ...spec, replicas: undefined };
  };
  expect(templateOf(2, 5)).toEqual(templateOf(1, 1));
});
