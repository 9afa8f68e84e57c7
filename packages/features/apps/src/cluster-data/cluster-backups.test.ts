import { sampleNodeId, VirtualClock } from "@pi-controller/runtime/testing";
import { DAY_MS, HOUR_MS, MeshError, MINUTE_MS, type NodeId } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished } from "vitest";
import { ClusterBackups, type ClusterBackupsComponents } from "./cluster-backups.ts";
import type { DataSet, StoredBackup } from "./port.ts";

const SELF = sampleNodeId(1);
const [FIRST, SECOND, NEWEST] = [sampleNodeId(4), sampleNodeId(2), sampleNodeId(3)];
const dataSet = {
  name: "kuma",
  revision: 1,
  policy: { keeper: null, target: null, everyHours: 24, keep: 14 },
};
const NOON_MS = Date.parse("2021-06-01T12:00Z");

/** A node with one data set, whose peer starts at noon. */
function startNode(policy: DataSet["policy"] = dataSet.policy) {
  const clock = new VirtualClock();
  const startMs = clock.monotonic();
  const now = () => NOON_MS + clock.monotonic() - startMs;
  const [down, full] = [new Set<NodeId>(), new Set<NodeId>()];
  const listed: StoredBackup[] = [];
  /** Day and time, and the keeper. */
  const made: [string, NodeId][] = [];
  const list = (keeper: NodeId, atMs: number) => {
    const at = new Date(atMs).toISOString();
    listed.push({
      id: at,
      at,
      bytes: 1,
      revision: 1,
      testedAt: null,
      repository: "r",
      keeper,
      target: policy.target,
      writer: SELF,
    });
    listed.sort((one, other) => other.at.localeCompare(one.at));
  };
  const components = {
    ...{ clock, now, timeZone: () => "UTC", backupsOf: () => listed },
    nodes: {
      self: SELF,
      all: () => [SELF, SECOND, NEWEST, FIRST],
      nameOf: String,
      isAlive: (node: NodeId) => !down.has(node),
    },
    substitutes: () => [FIRST, SELF, SECOND, NEWEST],
    standbyFor: (_: string, keeper: NodeId) => (down.has(keeper) ? SECOND : undefined),
    trust: { clock: { isKnown: () => true } },
    transfers: { reach: async () => ({}) },
    runTask: async () => ({ backups: [], problem: null }),
    keepers: {
      async openShared(keeper: NodeId) {
        if (full.has(keeper)) throw new MeshError("RESOURCE_EXHAUSTED", "The disk is full");
        return { id: "r", offer: {} };
      },
      async close(keeper: NodeId) {
        list(keeper, now());
        made.push([new Date(now()).toISOString().slice(8, 16), keeper]);
      },
    },
  } as unknown as ClusterBackupsComponents;
  const failures: unknown[] = [];
  const start = () => {
    const backups = new ClusterBackups(components);
    return backups.schedule(
      () => [{ ...dataSet, policy }],
      (each, signal) =>
        backups.backUp(each, { pod: "pod", volumes: [] }, { signal }).catch((error: unknown) => {
          failures.push(error);
          throw error;
        }),
    );
  };
  let schedule = start();
  onTestFinished(() => schedule.stop());
  const restart = async () => {
    await schedule.stop();
    schedule = start();
  };
  return { clock, down, failures, list, made, full, restart };
}

describe("scheduled backups of data in a cluster", () => {
  it("go to a target's standby only while its keeper is down", async () => {
    const { clock, down, made, restart } = startNode({ ...dataSet.policy, keeper: FIRST, target: "nas" });
    down.add(FIRST);
    await clock.advance(HOUR_MS);
    await restart();
    await clock.advance(HOUR_MS);
    expect(made.map(([, keeper]) => keeper)).toEqual([SECOND]);
    down.clear();
    await clock.advance(DAY_MS);
    expect(made.at(-1)?.[1]).toBe(FIRST);
  });

  it("have no standby if they are on the keeper's own disk", async () => {
    const { clock, down, made } = startNode({ ...dataSet.policy, keeper: FIRST });
    down.add(FIRST);
    await clock.advance(HOUR_MS);
    expect(made.map(([, keeper]) => keeper)).not.toContain(SECOND);
  });

  it("run soon after the start and then each night, and a restart adds none", async () => {
    const { clock, made, restart } = startNode();
    await clock.advance(HOUR_MS);
    await restart();
    await clock.advance(2 * DAY_MS);
    expect(made).toEqual([
      ["01T12:11", FIRST],
      ["02T03:00", FIRST],
      ["03T03:00", FIRST],
    ]);
  });

  it("go to another keeper only while the usual one is down", async () => {
    const { clock, down, made } = startNode();
    await clock.advance(HOUR_MS);
    down.add(FIRST);
    await clock.advance(DAY_MS);
    down.clear();
    await clock.advance(DAY_MS);
    expect(made).toEqual([
      ["01T12:11", FIRST],
      ["02T03:00", SECOND],
      ["03T03:00", FIRST],
    ]);
  });

  it("go to no third node while the first two seem to be down", async () => {
    const { clock, down, failures, made } = startNode();
    down.add(FIRST).add(SECOND);
    await clock.advance(HOUR_MS);
    expect(made).toEqual([]);
    expect(String(failures[0])).toContain(`Backups go to ${FIRST} or ${SECOND}`);
  });

  it("are retried less and less often until another node can store them", async () => {
    const { clock, failures, made, full } = startNode();
    full.add(FIRST).add(SECOND);
    await clock.advance(DAY_MS);
    expect(failures).toHaveLength(8);
    expect(String(failures[0])).toContain("The disk is full");
    full.delete(SECOND);
    await clock.advance(6 * HOUR_MS);
    expect(made).toEqual([[expect.any(String), SECOND]]);
  });

  it("are not repeated because of a backup from a clock that was ahead", async () => {
    const { clock, list, made, restart } = startNode();
    list(FIRST, NOON_MS + 30 * DAY_MS);
    await clock.advance(HOUR_MS);
    await restart();
    await clock.advance(HOUR_MS);
    expect(made).toHaveLength(1);
  });

  it("ignore a node that falsely reports that it keeps them", async () => {
    const { clock, list, made } = startNode();
    list(SECOND, NOON_MS);
    await clock.advance(15 * MINUTE_MS);
    expect(made).toEqual([["01T12:11", FIRST]]);
  });
});
