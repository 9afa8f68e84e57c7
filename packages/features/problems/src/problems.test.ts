import {
  type Finding,
  isUndecided,
  nodeProblemKey,
  type Problem,
  type ProblemSource,
} from "@pi-controller/feature/problems";
import { TestMesh, testScrape } from "@pi-controller/feature/testing";
import { announcementsCollection } from "@pi-controller/roster";
import { Emitter } from "@pi-controller/runtime";
import { MeshError, type MeshEvent, MINUTE_MS, PROTOCOL } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { visibleTo } from "./audience.ts";
import { dismissProblem, listProblems, restoreProblem } from "./contract/index.ts";
import { problemsFeature } from "./feature.ts";
import { groupByCause, mergeReports } from "./grouping.ts";
import { manifest } from "./manifest.ts";
// The virtual clock does not wait for `import()`.
import "./problem-list.ts";

function problem(key: string, fields: Partial<Problem> = {}): Problem {
  const right = { verb: "list", resource: "nodes" } as const;
  return { key, title: key, severity: "warning", remedy: "Fix it.", page: "nodes", right, ...fields };
}

async function threeNodes(extra: ProblemSource = {}) {
  const found: Record<string, Finding[]> = {};
  const downtime = new Map<string, "restart" | "shutdown">();
  const events = new Emitter<MeshEvent>((error) => expect.fail(String(error)));
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context, { node }) {
      const sources: ProblemSource[] = [
        { current: () => found[node.name] ?? [], incidentOf: ({ type }) => problem(type) },
        node.name === "b" ? extra : {},
      ];
      const problems = problemsFeature(context, {
        sources: () => sources,
        conflictSources: () => [],
        deletions: async () => [],
        confirm: context.confirm,
        observeEvents: (listener) => events.on(listener),
        downtimeOf: (id) => downtime.get(context.nodes.nameOf(id)),
      });
      sources.push(problems.problems ?? {});
      return { problems };
    },
  });
  await mesh.add("a", "b", "c");
  const list = async (at = "a", all = false) => (await mesh.call(listProblems, { all }, { at })).items;
  const titles = async (at = "a") => (await list(at)).map(({ title }) => title);
  async function happenOnB(type: string) {
    const timestamp = new Date(mesh.clock.now()).toISOString();
    events.emit({ id: timestamp, type, timestamp, source: mesh.node("b").id } as MeshEvent);
    await mesh.clock.advance(1_000);
  }
  return { downtime, found, happenOnB, list, mesh, titles };
}

describe("the list of problems", () => {
  it("is the same on every node, with the most urgent first", async () => {
    const { found, list, titles } = await threeNodes();
    found["a"] = [problem("advice", { severity: "info" }), { key: "disk", recovery: "Fine" }];
    found["b"] = [problem("trip", { severity: "critical", sinceMs: 1_000 }), problem("sensor")];
    expect(await titles()).toEqual(["trip", "sensor", "advice"]);
    for (const at of "bc") expect(await list(at)).toEqual(await list("a"));
  });

  it("has one entry for a problem that several nodes report", async () => {
    const { found, list } = await threeNodes();
    for (const name of "abc") found[name] = [problem("mqtt")];
    expect((await list()).map(({ nodes }) => nodes.toSorted())).toEqual([["a", "b", "c"]]);
  });

  it("has one entry for a dead node and all that follows from it", async () => {
    const { found, list, mesh } = await threeNodes();
    found["a"] = [problem("device air", { causes: [nodeProblemKey(mesh.node("c").id)] })];
    found["b"] = [problem("rule frost", { causes: ["device soil", "device air"] })];
    mesh.crash("c");
    expect(await list()).toMatchObject([
      { title: "c is down", severity: "critical", effects: [{ key: "device air" }, { key: "rule frost" }] },
    ]);
  });

  it("does not call a node down that only runs another protocol", async () => {
    const { mesh, titles } = await threeNodes();
    const { id } = mesh.node("c");
    mesh.crash("c");
    const announcement = { id, addresses: [], apiUrls: [], version: "1.0.0", protocol: PROTOCOL - 1 };
    await mesh.node("a").documents.mesh.collection(announcementsCollection).put(id, announcement);
    expect(await titles()).toEqual(["c is out of reach until it is upgraded"]);
  });

  it("does not blame one node's disk for another node's problem", async () => {
    const { found, titles } = await threeNodes();
    found["a"] = [problem("disk"), problem("job a", { causes: ["disk"] })];
    found["b"] = [problem("job b", { causes: ["disk"] })];
    expect(await titles()).toEqual(["disk", "job b"]);
  });

  it("keeps problems that name each other as their cause", () => {
    const entries = mergeReports([problem("x", { causes: ["y"] }), problem("y", { causes: ["x"] })]);
    expect(groupByCause(entries)).toHaveLength(2);
  });

  it("keeps a problem until its feature can judge it again", async () => {
    const { found, titles } = await threeNodes();
    const seen = [];
    for (const findings of [[problem("app x")], [{ undecided: "app *" }], []]) {
      found["b"] = findings;
      seen.push(await titles());
    }
    expect(seen).toEqual([["app x"], ["app x"], []]);
  });

  it.each<[string, ProblemSource]>([
    ["hangs", { onRequest: () => new Promise(() => {}) }],
    ["rejects", { onRequest: () => Promise.reject(new Error("EIO")) }],
    ["throws", { current: () => JSON.parse("") }],
  ])("says that it is incomplete if a check %s", async (_, source) => {
    const { found, titles } = await threeNodes(source);
    found["b"] = [problem("sensor")];
    expect(await titles()).toEqual(["b could not check everything", "sensor"]);
  });

  it("ends no alert while a check has never succeeded", async () => {
    const { mesh } = await threeNodes({ current: () => JSON.parse("") });
    const staysOpen = (node: string) =>
      isUndecided("sensor", mesh.peer(node).features.problems.findings.current());
    expect([staysOpen("a"), staysOpen("b")]).toEqual([false, true]);
  });

  it("names a node that seems alive but does not answer", async () => {
    const { mesh, titles } = await threeNodes();
    mesh.crash("b");
    mesh.setSeenAs("b", "alive");
    expect(await titles()).toEqual(["b is not answering a"]);
  });

  it.each(["//evil.example", "javascript:alert(1)"])("drops another node's link to %s", async (page) => {
    const { found, list } = await threeNodes();
    found["b"] = [problem("x", { page })];
    expect(await list()).toMatchObject([{ page: "" }]);
  });

  it.each([
    [undefined, "warning", "critical"],
    ["restart", "info", "critical"],
    ["shutdown", "info", "info"],
  ] as const)("rates a stopped node whose plan was %s as %s, and later as %s", async (plan, first, later) => {
    const { downtime, list, mesh } = await threeNodes();
    if (plan !== undefined) downtime.set("c", plan);
    await mesh.stop("c");
    expect(await list()).toMatchObject([{ severity: first }]);
    await mesh.clock.advance(11 * MINUTE_MS);
    expect(await list()).toMatchObject([{ severity: later }]);
  });

  it("gives a family member one entry for the devices of a dead node", () => {
    const effects = ["fan", "pump"].map((name) =>
      problem(name, { causes: ["node x"], family: { devices: [name], title: `The ${name} is off` } }),
    );
    const groups = groupByCause(mergeReports([problem("node x"), ...effects]));
    expect(
      visibleTo({ refusal: ({ resource }) => (resource === "devices" ? undefined : "No") }, groups),
    ).toMatchObject([{ title: "The fan is off, and 1 more", effects: [{ title: "The pump is off" }] }]);
  });

  it("leads a family member's entry with the device, not with the rule that has lost it", () => {
    const effect = (key: string, cause: string) =>
      problem(key, { causes: [cause], family: { devices: ["bell"], title: key } });
    const reports = [problem("node x"), effect("a rule", "the bell"), effect("the bell", "node x")];
    expect(
      visibleTo(
        { refusal: ({ resource }) => (resource === "devices" ? undefined : "No") },
        groupByCause(mergeReports(reports)),
      ),
    ).toMatchObject([{ title: "the bell, and 1 more" }]);
  });

  it("tells a family member only about their own devices, in plain words", () => {
    const about = (name: string) =>
      problem(`device ${name}`, { text: "GPIO17", family: { devices: [name], title: `${name} is broken` } });
    const entries = groupByCause(mergeReports([problem("disk"), about("heater"), about("safe")]));
    expect(
      visibleTo(
        { refusal: ({ name, verb }) => (name === "heater" && verb === "get" ? undefined : "No") },
        entries,
      ),
    ).toMatchObject([{ title: "heater is broken", text: undefined, remedy: "", page: "devices/heater" }]);
  });
});

describe("a dismissed problem", () => {
  async function dismissed() {
    const nodes = await threeNodes();
    nodes.found["b"] = [problem("sensor")];
    await nodes.mesh.call(dismissProblem, { id: "Sensor" });
    return nodes;
  }

  it("is hidden on every node until it is restored", async () => {
    const { list, mesh, titles } = await dismissed();
    await mesh.clock.advance(60 * MINUTE_MS);
    expect(await titles("c")).toEqual([]);
    const [hidden] = await list("c", true);
    await mesh.call(restoreProblem, { id: hidden?.id ?? "" }, { at: "c" });
    expect(await titles()).toEqual(["sensor"]);
  });

  it("stays hidden across a restart, after which it takes a while to be found", async () => {
    const { found, mesh, titles } = await dismissed();
    mesh.crash("b");
    found["b"] = [];
    await mesh.start("b");
    await mesh.clock.advance(2 * MINUTE_MS);
    found["b"] = [problem("sensor")];
    expect(await titles()).toEqual([]);
  });

  it("is listed again if it ends and returns while nobody is looking", async () => {
    const { found, mesh, titles } = await dismissed();
    found["b"] = [];
    await mesh.clock.advance(2 * MINUTE_MS);
    found["b"] = [problem("sensor")];
    expect(await titles()).toEqual(["sensor"]);
  });

  it("does not hide a new problem that it causes", async () => {
    const { found, list } = await dismissed();
    found["b"] = [problem("sensor"), problem("rule frost", { causes: ["sensor"] })];
    expect(await list()).toMatchObject([{ key: "sensor", effects: [{ key: "rule frost" }] }]);
  });

  it("is not counted in the metrics", async () => {
    const { found, mesh } = await dismissed();
    found["b"]?.push(problem("trip", { severity: "critical" }));
    expect(await countsAt(mesh, "b")).toEqual(["node critical 1"]);
  });
});

async function countsAt(
  mesh: Awaited<ReturnType<typeof threeNodes>>["mesh"],
  name: string,
  isReporter = true,
): Promise<string[]> {
  const { metrics } = mesh.peer(name).features.problems;
  const [family] = await mesh.run(
    Promise.resolve(metrics?.(testScrape(mesh.node(name).id, { isReporter })) ?? []),
  );
  const counts = family?.samples.filter(({ value }) => value > 0) ?? [];
  return counts.map(({ labels, value }) => `${labels?.["scope"]} ${labels?.["severity"]} ${value}`);
}

it("counts a mesh-wide problem only at the reporter", async () => {
  const { found, mesh } = await threeNodes();
  for (const name of "ab") found[name] = [problem("backup", { severity: "warning", isMeshWide: true })];
  expect(await countsAt(mesh, "a")).toEqual(["mesh warning 1"]);
  expect(await countsAt(mesh, "b", false)).toEqual([]);
});

it("leaves the counting of a mesh-wide problem to the live node that also reports it", async () => {
  const { found, mesh } = await threeNodes();
  found["a"] = [problem("stop", { isMeshWide: true, alsoReportedBy: mesh.node("b").id })];
  expect(await countsAt(mesh, "a")).toEqual([]);
});

it("refuses to dismiss by a key that no problem has, or that several have", async () => {
  const { found, mesh } = await threeNodes();
  for (const name of "ab") found[name] = [problem("disk", { title: `${name} is full` })];
  await expect(mesh.call(dismissProblem, { id: "nonsense" })).rejects.toMatchObject({ code: "NOT_FOUND" });
  await expect(mesh.call(dismissProblem, { id: "disk" })).rejects.toThrow("several problems");
});

describe("an incident", () => {
  it("stays listed across restarts until it is dismissed", async () => {
    const { happenOnB, list, mesh, titles } = await threeNodes();
    for (const _ of [1, 2]) await happenOnB("tripped");
    await mesh.restart("b");
    expect(await titles()).toEqual(["tripped"]);
    await mesh.call(dismissProblem, { id: "tripped" });
    await mesh.restart("b");
    expect(await list("a", true)).toEqual([]);
  });

  it("stays listed while its node is off", async () => {
    const { happenOnB, mesh, titles } = await threeNodes();
    await happenOnB("tripped");
    mesh.crash("b");
    expect(await titles()).toEqual(["b is down", "tripped"]);
  });

  it("is listed again if it recurs just after its dismissal", async () => {
    const { happenOnB, mesh, titles } = await threeNodes();
    await happenOnB("tripped");
    await mesh.call(dismissProblem, { id: "tripped" });
    await happenOnB("tripped");
    expect(await titles()).toEqual(["tripped"]);
  });

  it("is listed although the card is full", async () => {
    const { happenOnB, mesh, titles } = await threeNodes();
    mesh.node("b").replica.writeError = new MeshError("RESOURCE_EXHAUSTED", "The disk is full");
    await happenOnB("tripped");
    expect(await titles()).toEqual(["tripped"]);
  });
});
