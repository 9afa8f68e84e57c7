import { expect, it, vi } from "vitest";
import type { KubeNodeRecord } from "../records.ts";
import { clusterRecord } from "../testing/members.fixture.ts";
import type { UpkeepComponents } from "./components.ts";
import { followMembers, followRotation } from "./follow-mesh.ts";

const cluster = clusterRecord({});
const record = { cluster, node: "a", role: "agent", isRotatingTokens: true } as unknown as KubeNodeRecord;
const { signal } = new AbortController();

it.each<[string, (components: UpkeepComponents, isChanging: boolean) => Promise<void>]>([
  ["a lost server", (components, isChanging) => followMembers(components, cluster, { isChanging, signal })],
  ["an unfinished rotation", (components, isChanging) => followRotation(components, record, isChanging)],
])("neither begins nor ends the report of %s during an operation", async (_, follow) => {
  const reportDrift = vi.fn<UpkeepComponents["reportDrift"]>();
  const components = {
    reportDrift,
    directory: { serversOf: () => [], nodesOf: () => [{ isAlive: true, record }] },
    host: { k3s: async () => ({ state: "running" }) },
    nodes: { self: "a" },
    own: { get: () => record },
  } as unknown as UpkeepComponents;
  for (const isChanging of [true, false, true]) await follow(components, isChanging);
  expect(reportDrift.mock.calls.map(([, problems]) => problems.length)).toEqual([1]);
});

it("tries no other token on a server that a recovery has stopped", async () => {
  const restartK3sWithToken = vi.fn<() => void>();
  const k3s = async () => ({ state: "failed", reason: "level=fatal encrypted with different token" });
  const components = { host: { k3s, restartK3sWithToken } } as unknown as UpkeepComponents;
  await followRotation(components, { ...record, recovery: "held" }, true);
  expect(restartK3sWithToken).not.toHaveBeenCalled();
});
