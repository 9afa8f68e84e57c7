import type { OperationView } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError, type NodeView } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import type { NodeSelection } from "./contract/index.ts";
import { type SurveyComponents, surveyNodes } from "./survey.ts";

/** Each node is named after its condition. */
const names = ["fine", "protected", "no-peer", "offline", "busy", "silent", "rootless", "installing"];
const upgrade = {
  title: "Upgrade",
  subject: { type: "mesh", id: "upgrades" },
  steps: [{ node: "busy" }],
} as OperationView;

const components: SurveyComponents = {
  roster: {
    list({ label }) {
      const matching = names.filter((name) => label === undefined || label === `is=${name}`);
      return {
        items: matching.map((name) => ({ id: name, name }) as NodeView),
        total: matching.length,
        nextCursor: null,
      };
    },
  },
  nodes: { all: () => names.filter((name) => name !== "no-peer"), isAlive: (node) => node !== "offline" },
  operations: { list: () => ({ items: [upgrade], total: 1, nextCursor: null }) },
  reasons: new Map([["protected", "runs the heating"]]),
  calls: {
    call: vi.fn().mockImplementation(async (_procedure, { node }: { node: string }) => {
      if (node === "silent") throw new MeshError("DEADLINE_EXCEEDED", "Timed out");
      if (node === "installing") return { bootId: "boot", blocker: "APT (Installing)", pins: 1, pods: 2 };
      return { bootId: node === "rootless" ? null : "boot", pins: 1, pods: 2 };
    }),
  },
};

const survey = (selection: NodeSelection) => surveyNodes(components, selection, {} as CallContext);

describe("a survey", () => {
  it("gives the reason for each node that is skipped", async () => {
    const { ready, skipped } = await survey({ all: true });
    expect(ready).toEqual([{ id: "fine", name: "fine", bootId: "boot", pins: 1, pods: 2 }]);
    expect(skipped.map(({ name, reason }) => `${name}: ${reason}`)).toEqual([
      "protected: protected (runs the heating)",
      "no-peer: does not run Pi-Controller",
      "offline: down",
      "busy: busy with “Upgrade”",
      "silent: did not respond (Timed out)",
      "rootless: has no root helper",
      "installing: blocked by APT (Installing)",
    ]);
  });

  it.each([{ nodes: ["fine", "fine"] }, { labels: "is=fine" }])("selects by %j", async (selection) => {
    expect(await survey(selection)).toMatchObject({ ready: [{ id: "fine" }], skipped: [] });
  });

  it.each([
    [{}, "INVALID_ARGUMENT"],
    [{ nodes: [], all: false }, "INVALID_ARGUMENT"],
    [{ nodes: ["fine"], all: true }, "INVALID_ARGUMENT"],
    [{ labels: "is=nothing" }, "NOT_FOUND"],
    [{ nodes: ["fine", "unknown"] }, "NOT_FOUND"],
  ])("refuses %j", async (selection: NodeSelection, code) => {
    await expect(survey(selection)).rejects.toMatchObject({ code });
  });
});
