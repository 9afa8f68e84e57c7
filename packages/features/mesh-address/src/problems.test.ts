import { nodeProblemKey } from "@pi-controller/feature/problems";
import { expect, it } from "vitest";
import type { MeshAddress } from "./contract/index.ts";
import { keepalivedFindings, VacancyWatch } from "./problems.ts";

type State = MeshAddress["nodes"][number]["state"];

const key = "virtual address";

function view(states: State[], { address = "192.0.2.9", simulated = false } = {}): MeshAddress {
  const nodes = states.map((state, index) => ({
    id: `n${index}`,
    name: "pi",
    simulated,
    state,
    problem: null,
  }));
  return { address, nodes };
}

/** The findings after these views, each of which has lasted 20 s. */
function findingsAfter(...views: MeshAddress[]) {
  let nowMs = 0;
  const watch = new VacancyWatch({ monotonic: () => nowMs });
  for (const each of views) {
    watch.record(each);
    nowMs += 20_000;
  }
  return watch.findings();
}

const vacant = view(["unknown", "ready"]);
const held = view(["unknown", "has-it"]);

it("reports an address that nobody takes over, until a node holds it", () => {
  expect(findingsAfter(vacant, vacant)).toMatchObject([{ key, severity: "warning", causes: [] }]);
  expect(findingsAfter(vacant, vacant, held)).toEqual([{ key, recovery: expect.any(String) }]);
});

it("gives each takeover and each new address its own time", () => {
  expect(findingsAfter(vacant, held, vacant)).toEqual([{ undecided: key }]);
  expect(findingsAfter(vacant, view(["ready"], { address: "192.0.2.10" }))).toEqual([{ undecided: key }]);
});

it("blames the node that is down if no other could hold the address", () => {
  const stranded = view(["unknown", "off"]);
  expect(findingsAfter(stranded, stranded)).toMatchObject([{ causes: [nodeProblemKey("n0")] }]);
});

it("does not expect simulated machines to hold the address", () => {
  const simulated = view(["ready"], { simulated: true });
  expect(findingsAfter(simulated, simulated)).toEqual([{ key, recovery: expect.any(String) }]);
});

it("reports nothing once the address is removed", () => {
  expect(findingsAfter(vacant, vacant, { address: null, nodes: [] })).toEqual([]);
});

it("says why a node cannot run keepalived", () => {
  expect(keepalivedFindings("shed", "keepalived is missing")).toMatchObject([
    { text: "keepalived is missing." },
  ]);
});
