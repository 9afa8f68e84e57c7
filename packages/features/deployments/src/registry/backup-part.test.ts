import { withResources } from "@pi-controller/feature/resources";
import { restoreRequest, savedBy } from "@pi-controller/feature/testing";
import type { CallContext, Procedures } from "@pi-controller/procedures";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { expect, it, onTestFinished } from "vitest";
import { createPolicies } from "../backup/policies.ts";
import { DEFAULT_POLICY } from "../contract/backups.ts";
import { jointBackupPart, restoreDeployment } from "./backup-part.ts";
import { admin, app, startNode } from "./registry.fixture.ts";

const [LOST, SUCCESSOR] = [sampleNodeId(1), sampleNodeId(2)];
const POLICY = { ...DEFAULT_POLICY, keeper: LOST, keep: 90 };
const NAMES = ["hello@1", "base@latest", "hello", "hello/backups"];

/** A node of a mesh whose only member is called `pi-b`, and has the backup target `nas`. */
async function start(member = LOST) {
  const node = await startNode();
  const requests = async () => node.store.all().flatMap(({ revisions }) => revisions.at(-1)?.request ?? []);
  const isDeployed = (name: string) => node.records.revisionOf(name) !== "none";
  const { context } = node.records;
  const nodes = { ...context.nodes, all: () => [member], nameOf: () => "pi-b" };
  const policies = createPolicies(
    { ...context, nodes },
    {
      nodeOfTarget: (target) => (target === "nas" ? member : undefined),
      isDeployed,
      async checkWhole(policy) {
        if (!isDeployed(policy.id)) throw new MeshError("NOT_FOUND", "There is no such app");
        return policy;
      },
    },
  );
  await policies.log.start();
  onTestFinished(() => policies.log.stop());
  const { backupParts = [], procedures = [] } = withResources([node.versions, policies], {});
  const part = jointBackupPart(backupParts, requests);
  const call = (procedure: unknown, input: { definition: unknown }, caller: CallContext) =>
    procedure === restoreDeployment
      ? node.deployments.restore(input.definition, caller)
      : procedures.find(({ definition }) => definition === procedure)?.run(input, caller);
  const compare = async (saved: unknown, successors = { "pi-b": member } as Record<string, string>) => {
    const calls = { call } as unknown as Procedures;
    const request = restoreRequest({ calls, context: admin }, successors);
    return (await part.compare?.(part.schema.parse(saved), request)) ?? expect.unreachable();
  };
  async function restore(...args: Parameters<typeof compare>): Promise<void> {
    for (const difference of (await compare(...args)).differences)
      await ("apply" in difference ? difference.apply() : expect.unreachable(difference.problem));
  }
  return { ...node, compare, part, policies, requests, restore };
}

/** The package `base` sorts before the one that it depends on. */
async function startWithApp(policy: typeof DEFAULT_POLICY = POLICY) {
  const node = await start();
  await node.upload(app(1));
  await node.upload("name: base\nimage: base\ndependencies: [hello]");
  await node.apply(app(1, "clusters: home"));
  await node.policies.save({ ...policy, id: "hello" }, admin);
  return node;
}

async function contentOf({ policies, requests, versions }: Awaited<ReturnType<typeof start>>) {
  return {
    packages: versions.all().map(({ spec }) => spec),
    requests: await requests(),
    policy: policies.find("hello")?.spec,
  };
}

it("restores packages after their dependencies, then apps, then their backup policies", async () => {
  const [old, fresh] = [await startWithApp(), await start()];
  const saved = await savedBy(old.part);
  expect((await fresh.compare(saved)).names).toEqual(NAMES);
  await fresh.restore(saved);
  expect(await contentOf(fresh)).toEqual(await contentOf(old));
  expect((await fresh.compare(saved)).differences).toEqual([]);
});

it("restores the packages, apps and backup policies of a backup of 0.4.0 under the same names", async () => {
  const content = await contentOf(await startWithApp());
  const saved = {
    packages: content.packages
      .toReversed()
      .map(({ definition, id, version }) => ({ ...definition, name: id, version })),
    deployments: content.requests,
    backupPolicies: [{ name: "hello", policy: POLICY, keeperName: "pi-b" }],
  };
  const fresh = await start(SUCCESSOR);
  expect((await fresh.compare(saved)).names).toEqual(NAMES);
  await fresh.restore(saved);
  expect(await contentOf(fresh)).toEqual({ ...content, policy: { ...content.policy, keeper: SUCCESSOR } });
  expect((await fresh.compare(saved)).differences).toEqual([]);
});

it.each([
  ["with its keeper's successor", null, { "pi-b": SUCCESSOR }, SUCCESSOR],
  ["without a keeper that has no successor", null, {}, null],
  ["with the node that has its target now", "nas", {}, SUCCESSOR],
])("restores a backup policy %s", async (_, target, successors, keeper) => {
  const [old, fresh] = [await startWithApp({ ...POLICY, target }), await start(SUCCESSOR)];
  await fresh.restore(await savedBy(old.part), successors);
  expect(fresh.policies.find("hello")?.spec).toEqual({ ...POLICY, id: "hello", target, keeper });
});

it("does not restore a backup policy before its app", async () => {
  const { backupPolicies } = await savedBy((await startWithApp()).part);
  await expect((await start()).restore({ backupPolicies })).rejects.toThrow("no such app");
});

it("leaves the backup policy of a deleted app out of backups", async () => {
  const { deployments, part } = await startWithApp();
  await deployments.delete({ id: "hello", deleteObjects: false }, admin);
  expect(Object.keys(await savedBy(part))).toEqual(["packages"]);
});

it("adds no part to the backup of a mesh without packages and apps", async () => {
  expect(await (await start()).part.save()).toBeUndefined();
});
