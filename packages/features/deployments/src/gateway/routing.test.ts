import type { Requester } from "@pi-controller/procedures";
import type { MembershipState } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { sampleRequest } from "../planning/facts.fixture.ts";
import type { Binding } from "../registry/model.ts";
import type { StoredDeployment } from "../registry/revisions.ts";
import { type CallTarget, PodRequester } from "./call.ts";
import { ada, invokeWeb, sampleSite } from "./gateway.fixture.ts";
import { checkAccess, hopsFor, resolveClass, type Site, sitesFor } from "./routing.ts";

const getObject: CallTarget = { action: "get", class: "hello", partition: 0, objectId: "a" };

function classWith(binding: Partial<Binding>, state: { consistency: "none" } | null = null) {
  const web: Binding = { name: "web", functionKey: "web", access: "public", isStateless: true, ...binding };
  return { key: "hello", description: "", state, bindings: [web] };
}

describe("resolveClass", () => {
  const stored = (name: string, key: string) =>
    ({ name, revisions: [{ request: sampleRequest({ name, key }) }] }) as unknown as StoredDeployment;
  const deleted: StoredDeployment = { name: "old", revisions: [], deletion: undefined, overruled: [] };

  it.each(["record", "Record", "hello.hello"])("resolves the name %s to its deployment", (spelled) => {
    expect(resolveClass([deleted, stored("record", "Record")], spelled)).toBe("record");
  });

  it("rejects a deleted deployment or an ambiguous class", () => {
    expect(() => resolveClass([deleted], "old")).toThrow("No class old is deployed");
    expect(() => resolveClass([stored("a", "a"), stored("b", "b")], "hello.hello")).toThrow("one of a, b");
  });
});

describe("sitesFor", () => {
  const changes = { class: classWith({}, { consistency: "none" }), store: { partitions: 2 } };
  const home = sampleSite("home", { ...changes, partitions: [0] });
  const edge = sampleSite("edge", { ...changes, partitions: [1] });

  it("lets any cluster serve a stateless call", () => {
    expect(sitesFor([home, edge], invokeWeb)).toEqual([home, edge]);
  });

  it("routes calls that use objects to the cluster that holds the partition", () => {
    expect(sitesFor([home, edge], { ...getObject, partition: 1 })).toEqual([edge]);
    expect(sitesFor([home, edge], { ...invokeWeb, objectId: "a" })).toEqual([home]);
    const stateful = sampleSite("home", { consistency: "none", partitions: [0] });
    expect(sitesFor([sampleSite("edge", { consistency: "none" }), stateful], invokeWeb)).toEqual([stateful]);
  });

  it("uses only the clusters whose revision has the function", () => {
    const updated = sampleSite("edge", { class: classWith({ name: "new" }) });
    expect(sitesFor([home, updated], { ...invokeWeb, binding: "new" })).toEqual([updated]);
  });

  it.each<[string, Site[], CallTarget]>([
    ["does not run in any cluster yet", [], invokeWeb],
    ["has no function other; it has web", [home], { ...invokeWeb, binding: "other" }],
    ["has no object store", [sampleSite("home")], getObject],
    ["has no partition 2; the highest is 1", [home, edge], { ...getObject, partition: 2 }],
    ["hello is not running in the cluster that holds partition 0", [edge], getObject],
  ])("fails with: %s", (message, sites, target) => {
    expect(() => sitesFor(sites, target)).toThrow(message);
  });
});

describe("checkAccess", () => {
  const sites = {
    friend: sampleSite("edge", { name: "friend", web: { mayCall: ["hello"] } }),
    stranger: sampleSite("edge", { name: "stranger" }),
  };
  const pod = (deployment: string, node = "edge-2") =>
    new PodRequester({ deployment, functionKey: "web" }, node);
  function isAllowed(
    requester: Requester,
    access: Binding["access"],
    target: CallTarget = invokeWeb,
  ): boolean {
    const hello = sampleSite("edge", { class: classWith({ access }) });
    const all = [hello, ...Object.values(sites)];
    try {
      checkAccess({ requester, target }, hello, (name) => all.filter(({ request }) => request.name === name));
      return true;
    } catch (error) {
      expect(error).toMatchObject({ code: "PERMISSION_DENIED" });
      return false;
    }
  }

  it.each([
    ["a user", ada, ["public"]],
    ["its own function", pod("hello"), ["public", "internal", "private"]],
    ["a function that names it in may_call", pod("friend"), ["public", "internal"]],
    ["another function", pod("stranger"), []],
    ["a function that is not deployed", pod("gone"), []],
    ["a function verified by a node of another cluster", pod("friend", "home-1"), []],
  ])("applies access modifiers to %s", (_name, requester, expected) => {
    const modifiers = ["public", "internal", "private"] as const;
    expect(modifiers.filter((access) => isAllowed(requester, access))).toEqual(expected);
  });

  it("applies may_call to objects", () => {
    expect(isAllowed(pod("friend"), "private", getObject)).toBe(true);
    expect(isAllowed(pod("stranger"), "public", getObject)).toBe(false);
  });
});

describe("hopsFor", () => {
  const [home, edge] = [sampleSite("home"), sampleSite("edge")];
  function nodes(
    sites: Site[],
    {
      self = "laptop",
      turn = 0,
      target = invokeWeb as CallTarget,
      states = {} as Record<string, MembershipState>,
    },
  ): string[] {
    const stateOf = (node: string): MembershipState => states[node] ?? "alive";
    return hopsFor(sites, target, { self, stateOf, turn }).map(({ node }) => node);
  }

  it("tries this node first, unless its cluster has no ready replica", () => {
    for (let turn = 0; turn < 6; turn++)
      expect(nodes([home, edge], { self: "edge-2", turn })[0]).toBe("edge-2");
    expect(nodes([sampleSite("edge", { ready: 0 }), home], { self: "edge-2" })[0]).toBe("home-1");
  });

  it("spreads calls from a node outside the clusters over all their nodes", () => {
    const firsts = Array.from({ length: 6 }, (_, turn) => nodes([home, edge], { turn })[0]);
    expect(new Set(firsts).size).toBe(6);
  });

  it("skips nodes that are down and tries unresponsive ones last", () => {
    const states = { "home-1": "dead", "home-2": "suspect", "edge-1": "left" } as const;
    expect(nodes([home, edge], { states })).toEqual(["home-3", "edge-2", "edge-3", "home-2"]);
  });

  it("uses only servers for objects", () => {
    expect(nodes([home], { self: "home-2", target: getObject })).toEqual(["home-1"]);
  });

  it("picks the same node everywhere for a function with max_concurrency", () => {
    const limited = sampleSite("home", { web: { maxConcurrency: 1 } });
    const firsts = ["home-1", "home-2", "laptop"].map((self, turn) => nodes([limited], { self, turn })[0]);
    expect(new Set(firsts).size).toBe(1);
  });
});
