import type { CallContext } from "@pi-controller/procedures";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { moveTokenLabel } from "@pi-controller/trust";
import { expect, it, vi } from "vitest";
import { type BackupProceduresComponents, replaceNode } from "./procedures.ts";

const NODE = sampleNodeId(1);
const SHED = { id: sampleNodeId(9), name: "shed", labels: { room: "lab" } };

interface History {
  readonly chosenFor?: string[];
  readonly movedAs?: string;
  readonly problems?: string[];
  readonly tookOver?: string[];
}

/** A mesh whose restore has steps left, and whose only node is named attic. The node shed is still lost. */
function restoring({ chosenFor = [], movedAs = "", problems = [], tookOver = [] }: History) {
  const choices = chosenFor.map((name) => ({ name, spec: { name, node: NODE } }));
  const takeovers = { all: () => tookOver, get: (id: string) => tookOver.find((each) => each === id) };
  const changes = { signLabels: vi.fn(), makeWayFor: vi.fn(), publish: vi.fn(), takeOver: vi.fn() };
  const components = {
    calls: {
      async call(_: unknown, { lostNode }: { lostNode: string }) {
        if (lostNode !== SHED.name) throw new MeshError("NOT_FOUND", `Lost node ${lostNode} not found`);
        changes.takeOver();
        return { reservations: 0, problems };
      },
    },
    documents: {
      mesh: { collection: () => ({ get: () => ({}), all: () => [{}] }) },
      node: () => ({ collection: () => takeovers }),
    },
    lostNodes: { all: () => [SHED], signLabels: changes.signLabels },
    makeWayFor: changes.makeWayFor,
    nodes: { all: () => [NODE], nameOf: () => "attic" },
    trust: {
      view: {
        members: new Map([[NODE, { admittedBy: { token: "move" } }]]),
        joinTokens: new Map([["move", { label: moveTokenLabel(movedAs), ticket: {} }]]),
      },
    },
    successors: {
      all: () => choices,
      find: (name: string) => choices.find((each) => each.name === name),
      prepare: async (choice: unknown) => choice,
      log: { publish: changes.publish },
    },
  } as unknown as BackupProceduresComponents;
  const call = { requester: { refusal: () => undefined } } as unknown as CallContext;
  const replace = (lostNode: string) => replaceNode(components, { lostNode, node: NODE }, call);
  return { changes, replace };
}

it.each([
  ["was chosen for", { chosenFor: ["attic"] }],
  ["has moved to new keys as", { tookOver: [sampleNodeId(8)] }],
])("refuses a machine that %s another lost node, and changes nothing", async (_, earlier) => {
  const { changes, replace } = restoring(earlier);
  await expect(replace("shed")).rejects.toThrow("attic has already taken the place of another lost node");
  for (const change of Object.values(changes)) expect(change).not.toHaveBeenCalled();
});

it("lets a machine continue the takeover that it has begun", async () => {
  const { changes, replace } = restoring({ chosenFor: ["shed"], tookOver: [SHED.id] });
  await replace("shed");
  expect(changes.takeOver).toHaveBeenCalledOnce();
});

it("signs a lost node's labels only once its takeover is complete", async () => {
  const [waiting, complete] = [restoring({ problems: ["An emergency stop held it"] }), restoring({})];
  await Promise.all([waiting.replace("shed"), complete.replace("shed")]);
  expect(waiting.changes.signLabels).not.toHaveBeenCalled();
  expect(complete.changes.signLabels).toHaveBeenCalledWith(SHED, NODE, expect.anything());
});

it("signs the choice of a machine that took over before choices were signed", async () => {
  const { changes, replace } = restoring({});
  expect(await replace("attic")).toEqual({ reservations: 0, problems: [] });
  expect(changes.publish).toHaveBeenCalledWith({ name: "attic", node: NODE });
});

it("does not sign a choice for a name that no lost node had", async () => {
  await expect(restoring({}).replace("cellar")).rejects.toMatchObject({ code: "NOT_FOUND" });
});

it.each([
  ["was chosen for it", { chosenFor: ["cellar"] }],
  ["has moved to new keys as it", { movedAs: "cellar" }],
])(
  "answers a repeated replacement of a lost node with NOT_FOUND, and names the node that %s",
  async (_, earlier) => {
    await expect(restoring(earlier).replace("cellar")).rejects.toMatchObject({
      code: "NOT_FOUND",
      message: `Lost node cellar was replaced already, by attic (${NODE})`,
    });
  },
);
