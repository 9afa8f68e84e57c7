import type { KubeClient } from "@pi-controller/kube";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { NODE_LABEL } from "../survey/node-labels.ts";
import { clusterRecord } from "../testing/members.fixture.ts";
import { expelStrays, isFormerMember, type StrayComponents } from "./stray-nodes.ts";

const cluster = clusterRecord();

/**
 * @param nodes by name. Each has its place in the mesh (`member`, `offline`, `revoked`, `removed`), and may be `etcd` and `dead`.
 *   A `namesake` has the id of a node that has replaced the revoked one.
 * @returns the requests of the first round, which K3s has not acted on yet
 */
async function requestsFor(nodes: Readonly<Record<string, string>>): Promise<string[]> {
  const named = (trait: RegExp): string[] =>
    Object.keys(nodes).filter((name) => trait.test(nodes[name] ?? ""));
  const items = Object.entries(nodes).map(([name, traits]) => ({
    metadata: {
      name,
      resourceVersion: "7",
      labels: { [NODE_LABEL]: traits.includes("namesake") ? "newer" : name },
      annotations: {
        ...(traits.includes("etcd") && { "etcd.k3s.cattle.io/node-name": name }),
        ...(traits.includes("demoted") && { "etcd.k3s.cattle.io/removed-node-name": name }),
      },
    },
    status: { conditions: [{ type: "Ready", status: traits.includes("dead") ? "Unknown" : "True" }] },
  }));
  const requests: string[] = [];
  const record = (verb: string) => async (path: string, body: object) => {
    expect(JSON.stringify(body)).toContain('"resourceVersion":"7"');
    requests.push(`${verb} ${path.split("/").at(-1)}`);
  };
  const kube = { get: async () => ({ items }), merge: record("demote"), delete: record("delete") };
  const members = named(/member|offline/).map((name) => ({
    record: { node: name, kubeName: name, state: "member" },
    isAlive: named(/member/).includes(name),
  }));
  const clock = new VirtualClock();
  const components = {
    clock,
    directory: { nodesOf: () => members, clusterOf: () => undefined },
    notices: new Map(named(/removed/).map((name) => [name, { cluster }])),
    trust: { view: { revocations: new Set(named(/revoked/)) } },
  } as unknown as StrayComponents;
  const options = { cluster, shouldGo: isFormerMember, withinMs: 1 };
  await Promise.all([expelStrays(components, kube as unknown as KubeClient, options), clock.advance(1_000)]);
  return requests;
}

describe("a server", () => {
  it.each<[string, Readonly<Record<string, string>>, string[]]>([
    ["deletes a revoked agent", { b: "revoked" }, ["delete b"]],
    ["deletes a removed agent that has registered again", { b: "removed" }, ["delete b"]],
    [
      "deletes a server that has left etcd but put its name back",
      { b: "revoked etcd demoted" },
      ["delete b"],
    ],
    ["keeps an unknown node", { b: "dead" }, []],
    ["keeps a member that is down", { b: "offline dead" }, []],
    ["keeps a newer node with a revoked node's name", { b: "revoked namesake" }, []],
    ["takes a revoked server out of etcd before deleting it", { b: "revoked etcd" }, ["demote b"]],
    ["keeps a revoked server that etcd needs", { b: "revoked etcd", c: "member etcd dead" }, []],
    [
      "does not count the vote of a server that has just gone down",
      { b: "revoked etcd", c: "offline etcd" },
      [],
    ],
    [
      "removes a dead member even while another peer is off",
      { b: "revoked etcd dead", c: "offline etcd" },
      ["demote b"],
    ],
    [
      "removes a dead member before a running one",
      { b: "revoked etcd", c: "revoked etcd dead", d: "member etcd" },
      ["demote c"],
    ],
  ])("%s", async (_title, others, expected) => {
    expect(await requestsFor({ a: "member etcd", ...others })).toEqual(expected);
  });
});
