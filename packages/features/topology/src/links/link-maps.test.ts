import { encodeJson, neighbours } from "@pi-controller/mesh";
import { simulatedSigner } from "@pi-controller/mesh/simulated";
import { describe, expect, it, vi } from "vitest";
import { linksNote, listedLinks } from "../cli/links.ts";
import { getLinks, type LinkMap, probeLink } from "../contract/index.ts";
import { failuresOf } from "../contract/link-summary.ts";
import { id, type LinksMesh, startMesh } from "./mesh.fixture.ts";
import { REPORT_METHOD } from "./protocol.ts";
import { type Report, reportMethod, signReport } from "./report.ts";

const reportsOf = ({ nodes }: LinkMap) => nodes.map(({ report }) => report);
const notUp = ({ links }: LinkMap) =>
  links.filter(({ state }) => state !== "up").map(({ from, state, to }) => [from, to, state]);
const connectedTo = (peer: string): Report[number] => ({
  peer,
  state: "connected",
  roundTripMs: 1,
  reason: null,
});

/** Makes a peer without the feature send a test-defined answer to every request for a report, its own or another node's. */
function lie(mesh: LinksMesh, index: number, answer: (survey: string) => Uint8Array): void {
  mesh
    .peer(id(index))
    .network.handle(REPORT_METHOD, async ({ payload }) =>
      answer(reportMethod.input.parse(JSON.parse(Buffer.from(payload).toString())).survey),
    );
}

describe("the link map", () => {
  it("has both views of every link in a small mesh", async () => {
    const mesh = await startMesh(3);
    const map = await mesh.call(getLinks, {});
    expect(map).toMatchObject({ seenFrom: id(0), isSparse: false });
    expect(reportsOf(map)).toEqual(["answered", "answered", "answered"]);
    const up = { state: "up", forward: { state: "connected" }, backward: { state: "connected" } };
    expect(map.links).toMatchObject([up, up, up]);
    expect(await mesh.call(getLinks, { node: id(2) })).toMatchObject({
      nodes: [{ name: "pi-002" }],
      links: [{ to: id(2) }, { to: id(2) }],
    });
    await expect(mesh.call(getLinks, { node: id(9) })).rejects.toMatchObject({ code: "NOT_FOUND" });
  });

  it("is denied to a user who may not list nodes", async () => {
    const mesh = await startMesh(1);
    mesh.users.setRights("ada", ({ resource }) => resource !== "nodes");
    await expect(mesh.call(getLinks, {})).rejects.toThrow("Not allowed");
  });

  it("shows a cut link as broken until it heals, and reaches the far node through a relay", async () => {
    const mesh = await startMesh(3);
    const heal = mesh.network.cut(id(0), id(1));
    for (const reason of [/stopped responding/, /timed out/]) {
      const map = await mesh.call(getLinks, {});
      expect(reportsOf(map)).toEqual(["answered", "answered", "answered"]);
      expect(notUp(map)).toEqual([[id(0), id(1), "broken"]]);
      expect(map.links[0]?.backward?.reason).toMatch(reason);
      await mesh.clock.advance(40_000);
    }
    heal();
    await mesh.clock.advance(20_000);
    expect(notUp(await mesh.call(getLinks, {}))).toEqual([]);
  });

  it("tries another route if a link has failed unnoticed", async () => {
    const mesh = await startMesh(3);
    mesh.network.cut(id(0), id(1));
    vi.spyOn(mesh.peer(id(0)).network, "isSilent").mockReturnValue(false);
    expect(reportsOf(await mesh.call(getLinks, {}))).toEqual(["answered", "answered", "answered"]);
  });

  it("shows a link that only one end can open as one-way, starting at that end", async () => {
    const mesh = await startMesh(3, { blocked: [[1, 2]] });
    const map = await mesh.call(getLinks, {});
    expect(notUp(map)).toEqual([[id(2), id(1), "one-way"]]);
    expect(map.links.flatMap((link) => failuresOf(link, String))).toEqual([
      "node-0001 cannot dial node-0002: no route to the host",
    ]);
  });

  it("shows packet loss in one direction as broken, because TCP needs both", async () => {
    const mesh = await startMesh(3);
    mesh.network.cutOneWay(id(1), id(2));
    await mesh.clock.advance(40_000);
    expect(notUp(await mesh.call(getLinks, {}))).toEqual([[id(1), id(2), "broken"]]);
  });

  it("does not show the links of a node that is down as broken", async () => {
    const mesh = await startMesh(3);
    mesh.powerOff(id(2));
    const map = await mesh.call(getLinks, {});
    expect(reportsOf(map)).toEqual(["answered", "answered", "not-asked"]);
    expect(map.links.map(({ state }) => state)).toEqual(["up", "offline", "offline"]);
  });

  it("shows a refusing peer and a hanging one, with their links as the others see them", async () => {
    const mesh = await startMesh(4, { withoutFeature: [2, 3] });
    mesh.peer(id(3)).network.handle(REPORT_METHOD, () => new Promise(() => {}));
    const map = await mesh.call(getLinks, {});
    expect(reportsOf(map)).toEqual(["answered", "answered", "no-answer", "no-answer"]);
    expect(map.links).toHaveLength(5);
    expect(notUp(map)).toEqual([]);
  });

  it("covers 100 nodes over existing connections, once for all viewers, and then stays quiet", async () => {
    const mesh = await startMesh(100);
    // Connections to stand-ins are closed after a minute.
    await mesh.clock.advance(70_000);
    const traffic: string[] = [];
    mesh.network.observe((event) => void traffic.push(JSON.stringify(event)));
    const asked = vi.spyOn(mesh.peer(id(0)).network, "request");
    const viewers = Array.from({ length: 20 }, () => mesh.begin(getLinks, {}));
    await mesh.run(Promise.all(viewers));
    const map = await mesh.call(getLinks, {});
    expect(new Set(reportsOf(map))).toEqual(new Set(["answered"]));
    expect(map.isSparse).toBe(true);
    const ids = Array.from({ length: 100 }, (_, index) => id(index));
    expect(map.links).toHaveLength(ids.flatMap((each) => [...neighbours(each, ids)]).length / 2);
    expect(notUp(map)).toEqual([]);
    expect(asked).toHaveBeenCalledTimes(99);
    expect(traffic.filter((event) => event.includes("dial"))).toEqual([]);
    expect(listedLinks(map)).toEqual([]);
    expect(linksNote(map)).toMatch(/^\d{3} other links .* does not connect every pair/);

    traffic.length = 0;
    await mesh.clock.advance(10_000);
    expect(traffic).toEqual([]);
    expect((await mesh.call(getLinks, {})).measuredAt).not.toBe(map.measuredAt);
  });
});

describe("a lying peer", () => {
  it("cannot invent links or nodes", async () => {
    const mesh = await startMesh(3, { withoutFeature: [2] });
    mesh.network.cut(id(1), id(2));
    const claims = [id(0), id(1), id(1), id(2), "node-made-up"].map(connectedTo);
    lie(mesh, 2, (survey) => signReport(simulatedSigner(id(2)), survey, claims));
    const map = await mesh.call(getLinks, {});
    expect(map.nodes).toHaveLength(3);
    expect(map.links).toHaveLength(3);
    expect(map.links[2]).toMatchObject({ state: "one-way", backward: { state: "unreachable" } });
  });

  it("cannot forge a report that it relays, and is bypassed", async () => {
    const mesh = await startMesh(4, { withoutFeature: [1] });
    mesh.network.cut(id(0), id(3));
    // The honest relay is slower, so the route through the liar is tried first.
    mesh.network.links.except({ from: id(2), to: id(0) }, { latencyMs: 50 });
    lie(mesh, 1, (survey) => signReport(simulatedSigner(id(1)), survey, [0, 2, 3].map(id).map(connectedTo)));
    const map = await mesh.call(getLinks, {});
    expect(new Set(reportsOf(map))).toEqual(new Set(["answered"]));
    expect(notUp(map)).toEqual([[id(0), id(3), "broken"]]);
  });

  const signer = simulatedSigner(id(1));
  it.each<[string, (survey: string) => Uint8Array]>([
    ["garbage", () => encodeJson("garbage")],
    ["a report of an earlier survey", () => signReport(signer, "earlier", [])],
    ["too many links", (survey) => signReport(signer, survey, Array(129).fill(connectedTo(id(0))))],
    ["a negative time", (survey) => signReport(signer, survey, [{ ...connectedTo(id(0)), roundTripMs: -1 }])],
  ])("counts as not responding if it sends %s", async (_what, answer) => {
    const mesh = await startMesh(2, { withoutFeature: [1] });
    lie(mesh, 1, answer);
    expect(reportsOf(await mesh.call(getLinks, {}))).toEqual(["answered", "no-answer"]);
  });

  it.each([
    [{ survey: "a\nb", route: [] }, "INVALID_ARGUMENT"],
    [{ survey: "a", route: Array(10).fill(id(0)) }, "INVALID_ARGUMENT"],
    [{ survey: "a", route: [id(7)] }, "UNAVAILABLE"],
  ])("cannot have %j relayed", async (request, code) => {
    const mesh = await startMesh(2);
    const asked = mesh
      .peer(id(0))
      .network.request(id(1), REPORT_METHOD, encodeJson(request), { timeoutMs: 1_000 });
    await expect(mesh.run(asked)).rejects.toMatchObject({ code });
  });
});

describe("a probe", () => {
  it("measures a pair that a sparse mesh does not connect", async () => {
    const mesh = await startMesh(40, { link: { latencyMs: 3 } });
    await mesh.clock.advance(70_000);
    expect(
      mesh
        .peer(id(1))
        .network.status()
        .connections.map(({ peer }) => peer),
    ).not.toContain(id(4));
    expect(await mesh.call(probeLink, { from: id(1), to: id(4) })).toMatchObject({
      state: "connected",
      roundTrip: { minMs: 6, medianMs: 6, maxMs: 6 },
    });
  });

  it("distinguishes a one-way link from a cut link", async () => {
    const mesh = await startMesh(3, { blocked: [[1, 2]] });
    const stateOf = async (from: number, to: number) =>
      (await mesh.call(probeLink, { from: id(from), to: id(to) })).state;
    expect([await stateOf(1, 2), await stateOf(2, 1)]).toEqual(["inbound-only", "connected"]);
    mesh.network.cut(id(1), id(2));
    expect(await stateOf(2, 1)).toBe("unreachable");
  });

  it("rejects a node paired with itself or with an unknown node", async () => {
    const mesh = await startMesh(2);
    await expect(mesh.call(probeLink, { from: id(1), to: id(1) })).rejects.toThrow(
      "to: must be a different node",
    );
    await expect(mesh.call(probeLink, { from: id(1), to: id(5) })).rejects.toMatchObject({
      code: "NOT_FOUND",
    });
  });
});
