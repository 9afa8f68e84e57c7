import { expect, it } from "vitest";
import type { KubeNodeRecord } from "../records.ts";
import { clusterRecord } from "../testing/members.fixture.ts";
import { clusterView } from "./cluster-view.ts";

function summaryOfSilentServer({ isAlive }: { readonly isAlive: boolean }): string {
  const record = {
    role: "server",
    state: "member",
    address: "192.168.1.7",
    tlsNames: ["pi-1"],
  } as KubeNodeRecord;
  return clusterView({
    record: clusterRecord({ datastore: "sqlite" }),
    nodes: [{ record, name: "pi-1", isAlive, health: undefined }],
    seen: { nodes: undefined, askedAtMs: null },
    operation: undefined,
    machines: [],
  }).summary;
}

it("mentions a restore if all of a cluster's servers are down", () => {
  expect(summaryOfSilentServer({ isAlive: false })).toContain("pictl clusters restore home");
});

it("does not mention a restore while a server's machine is up", () => {
  expect(summaryOfSilentServer({ isAlive: true })).not.toContain("restore");
});
