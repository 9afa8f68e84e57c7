import { expect, it } from "vitest";
import { constraintsHash } from "./node-constraints.ts";
import { placeReplicas, type Replica } from "./place-replicas.ts";
import { testPod } from "./pods.fixture.ts";

/** Each wiring is on the node of its name, except that no node has `gone`. */
const lookup = {
  at: (kubeName: string) => kubeName,
  nodeOf: (name: string) => (name === "gone" ? undefined : { node: name, kubeName: name }),
  labelsOf: (name: string) => ({ host: name, os: "linux" }),
};

interface Options extends Partial<Omit<Replica, "pod">> {
  readonly owner?: string;
  readonly spec?: object;
}

/** @param pods oldest first */
function place(wirings: readonly string[] | undefined, pods: readonly Options[], boundSpec = {}) {
  const replicas = pods.map(
    ({ owner = "ReplicaSet/one", spec = {}, ...rest }, second): Replica => ({
      pod: testPod(`pod-${second}`, { owner, second, spec }),
      node: undefined,
      mayHoldPins: false,
      choosesWiring: false,
      ...rest,
    }),
  );
  const bound = wirings && { wirings: [...wirings], placement: constraintsHash(boundSpec) };
  const placement = placeReplicas(replicas, bound, lookup);
  return {
    verdicts: replicas.map((replica) => Object.values(placement.verdicts.get(replica) ?? {}).join(" ")),
    recorded: placement.constraints === undefined ? wirings : placement.wirings,
  };
}

const running = (node: string): Options => ({ node, mayHoldPins: true });
const on = (host: string) => ({ nodeSelector: { host } });

it("binds a new workload to the wiring that it is allocated", () => {
  expect(place(undefined, [{ node: "b" }])).toEqual({ verdicts: ["approved b"], recorded: ["b"] });
});

it("does not count a second pod without a controller as an added replica", () => {
  const replicas = ["one", "two"].map((name) => ({
    pod: testPod(name),
    node: undefined,
    mayHoldPins: false,
    choosesWiring: false,
  }));
  const { verdicts } = placeReplicas(replicas, { wirings: ["b"], placement: constraintsHash({}) }, lookup);
  expect([...verdicts.values()].map(({ kind }) => kind)).toEqual(["bound", "bound"]);
});

it("binds running pods without a binding where they are", () => {
  const pods = [running("a"), { ...running("b"), owner: "ReplicaSet/two" }];
  expect(place(undefined, pods)).toEqual({ verdicts: ["approved a", "approved b"], recorded: ["a", "b"] });
});

it("refuses another Pi's pins to a pod that is made again", () => {
  expect(place(["b"], [{ node: "a" }])).toEqual({ verdicts: ["misplaced"], recorded: ["b"] });
});

it("gives the extra pod of a rolling update no other Pi", () => {
  expect(place(["b"], [running("b"), { owner: "ReplicaSet/two" }]).verdicts[1]).toBe("bound b");
});

it("gives one more Pi to each added replica, and no more", () => {
  expect(place(["gone"], [{}, {}]).verdicts.toSorted()).toEqual(["bound gone", "free"]);
  expect(place(["gone"], [{ node: "a" }, { node: "c" }])).toEqual({
    verdicts: ["approved a", "misplaced"],
    recorded: ["gone", "a"],
  });
});

it("keeps replicas that share one Pi on it", () => {
  const { recorded } = place(undefined, [{ node: "b" }, { node: "b" }]);
  expect(place(recorded, [running("b"), {}]).verdicts[1]).toBe("bound b");
});

it("sends a replica to the wiring that no other replica uses", () => {
  expect(place(["a", "b"], [running("a"), {}]).verdicts[1]).toBe("bound b");
});

it("moves a workload whose owner selects another node", () => {
  expect(place(["b"], [{ spec: on("a") }]).verdicts).toEqual(["free"]);
  const pods = [running("b"), { node: "a", spec: on("a"), owner: "ReplicaSet/two" }];
  expect(place(["b"], pods)).toEqual({ verdicts: ["approved b", "approved a"], recorded: ["a"] });
});

it("moves a workload whose required affinity now excludes its node", () => {
  const nodeSelectorTerms = [{ matchExpressions: [{ key: "host", operator: "NotIn", values: ["b"] }] }];
  const affinity = {
    nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
  };
  expect(place(["b"], [{ spec: { affinity } }]).verdicts).toEqual(["free"]);
});

it("keeps a workload whose changed selector still allows its node", () => {
  expect(place(["b"], [{ spec: { nodeSelector: { os: "linux" } } }]).verdicts).toEqual(["bound b"]);
});

it("keeps a workload whose label has moved to another node", () => {
  expect(place(["b"], [{ spec: on("a") }], on("a")).verdicts).toEqual(["bound b"]);
});

it("forgets no wiring for a selector that matches no node", () => {
  expect(place(["b"], [{ spec: on("typo") }]).recorded).toEqual(["b"]);
});

it("does not free an older pod when a newer one has opted in", () => {
  expect(place(["b"], [{}, { choosesWiring: true, owner: "ReplicaSet/two" }]).verdicts).toEqual([
    "bound b",
    "free",
  ]);
});

it("lets a workload that has opted in use any Pi, and records the latest", () => {
  expect(place(["b"], [{ choosesWiring: true }]).verdicts).toEqual(["free"]);
  expect(place(["b"], [{ choosesWiring: true, node: "a" }])).toEqual({
    verdicts: ["approved a"],
    recorded: ["a"],
  });
});
