import { type AppView, getApp, listApps } from "@pi-controller/apps/contract";
import { expect, it } from "vitest";
import { outputText } from "./show.ts";

const NODE = `12D3KooW${"a".repeat(44)}`;
const options = {
  format: undefined,
  columns: undefined,
  names: { labels: async () => new Map([[NODE, "kitchen"]]) },
};
const summary = { state: "running", problem: null, hasNewerImage: false, backedUpAt: null } as const;
const wiki: AppView = {
  ...{ ...summary, name: "wiki", kind: "compose", nodes: [NODE], clusters: [], urls: ["https://wiki.local"] },
  ...{ revision: 2, labels: null, web: null, isCertified: true, backup: null, operation: null },
  instances: [
    {
      ...{ node: NODE, state: "running", problem: null },
      services: [
        {
          ...{ name: "web", image: "nginx", state: "exited", health: "none", exitCode: 1, ports: [] },
          ...{ hasNewerImage: true, restarts: 3, cpuPercent: 0, memoryBytes: null },
        },
      ],
    },
  ],
};

it("lists both kinds of apps, with the names of their nodes or clusters", async () => {
  const shop = { ...summary, name: "shop", kind: "cluster", nodes: [], clusters: ["home"], urls: [] };
  expect(await outputText(listApps, { items: [wiki, shop] }, options)).toMatch(
    /\nwiki +compose +running +kitchen +https:\/\/wiki.local +never\nshop +cluster +running +home /,
  );
});

it("shows a row for each of an app's services", async () => {
  expect(await outputText(getApp, wiki, options)).toMatch(
    /\nkitchen +web +exited \(1\) +- +3 +0 % +- +- +nginx \(outdated\)\n/,
  );
});
