import { existsSync } from "node:fs";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { DAY_MS } from "../bucket.ts";
import { seedHours } from "../testing/seed.ts";
import { COUNT, START_MS, TestNode } from "../testing/test-node.ts";
import { saveDays } from "./days.ts";
import {
  answerLostDays,
  holdDays,
  type LostDaysComponents,
  removeUnneeded,
  takeOverDays,
} from "./lost-days.ts";

it("restores a lost node's history to its replacement once the node that stores it responds", async () => {
  const [lost, founder, replacement] = [
    new TestNode(),
    await new TestNode().start(),
    await new TestNode().start(),
  ];
  const columns = [{ ...COUNT, series: "meter" }];
  const valueAt = () => ({ min: 0, value: 1, max: 1 });
  await seedHours(lost.path, { columns, fromMs: START_MS - 2 * DAY_MS, toMs: START_MS, valueAt });
  const saved = await saveDays((await lost.start()).history, START_MS);

  const records = new Map<string, unknown>();
  const collection = {
    get: (key: string) => records.get(key),
    all: () => [...records.values()],
    delete: async (key: string) => records.delete(key),
  };
  const transaction = { put: (_: unknown, key: string, value: unknown) => records.set(key, value) };
  const mesh = {
    collection: () => collection,
    transact: async (change: (given: object) => void) => change(transaction),
  };
  let isReachable = false;
  const request = async (_node: string, _method: string, payload: Uint8Array) => {
    if (!isReachable) throw new MeshError("UNAVAILABLE", "no connection");
    return answerLostDays(holder, payload);
  };
  const componentsOf = (self: string, { history, path }: TestNode) =>
    ({
      documents: { mesh },
      network: { self, request },
      nodes: { self, all: () => ["founder", "replacement"], nameOf: (id: string) => id },
      history,
      lostPath: `${path}.json`,
    }) as unknown as LostDaysComponents;
  const holder = componentsOf("founder", founder);
  const taker = componentsOf("replacement", replacement);

  await holdDays(
    holder,
    saved.map((series) => ({ ...series, node: "lost-node", nodeName: "shed" })),
  );
  expect(await takeOverDays(taker, "lost-node")).toEqual(["History stored on founder: no connection"]);
  await removeUnneeded(holder);
  isReachable = true;
  expect(await takeOverDays(taker, "lost-node")).toEqual([]);
  const since = new Date(START_MS - 2 * DAY_MS).toISOString();
  expect(await replacement.values("meter", { since, step: "1d" })).toEqual([24, 24]);
  await removeUnneeded(holder);
  expect(existsSync(holder.lostPath)).toBe(false);
});
