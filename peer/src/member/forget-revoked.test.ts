import { TestMesh } from "@pi-controller/feature/testing";
import { nodesCollection } from "@pi-controller/roster";
import { manifest } from "@pi-controller/roster/manifest";
import { expect, it } from "vitest";
import { type ForgetRevokedComponents, forgetRevoked } from "./forget-revoked.ts";

it("removes a revoked node's entry that is written back after the revocation", async () => {
  const mesh = new TestMesh({ manifests: [manifest], features: () => ({}) });
  await mesh.add("hall");
  const { documents, logger, nodes, roster } = mesh.peer("hall").contextOf(manifest);
  const view = { members: new Map(), revocations: new Map([["peer-shed", {}]]) };
  const trust = { view, observe: () => () => {} } as unknown as ForgetRevokedComponents["trust"];
  const service = forgetRevoked({ documents, logger, nodes: roster, trust }, nodes.self);
  await service.start(new AbortController().signal);
  const entries = documents.mesh.collection(nodesCollection);
  const time = new Date(mesh.clock.now()).toISOString();
  const record = { id: "peer-shed", name: "shed", labels: {}, createdAt: time, updatedAt: time };
  await Promise.all([entries.put(record.id, { ...record, kind: "peer" }), mesh.clock.advance(1_000)]);
  expect(entries.get(record.id)).toBeUndefined();
});
