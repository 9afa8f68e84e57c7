// Only the node that a user has called can sign, and only a target's node can test it. So each change has a part on both.
import type { FeatureContext } from "@pi-controller/feature";
import { historyOf } from "@pi-controller/feature/resources";
import { requireSigner } from "@pi-controller/feature/signing";
import { type Implementation, implement, isAway, procedure } from "@pi-controller/procedures";
import { errorCode, SerialQueue } from "@pi-controller/runtime";
import { MeshError, nodeIdSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  addBackupTarget,
  keepBackupTarget,
  removeBackupTarget,
  targetAdditionSchema,
  targetSettingsSchema,
  targetViewSchema,
} from "../contract/index.ts";
import { type TargetRecord, targetsCollection } from "../records.ts";
import type { Approvals } from "./approvals.ts";
import { kitRequired } from "./copy-target.ts";
import type { TargetStore } from "./target-store.ts";
import type { Targets } from "./targets.ts";

const addressShape = { node: nodeIdSchema, id: ulidSchema };
const atNode = {
  at: ({ node }: { readonly node: string }) => node,
  effect: "write",
  isPart: true,
  isUntimed: true,
} as const;

const testTarget = procedure({
  ...atNode,
  name: "backup-targets.test",
  summary: "Test a backup target from this node",
  input: targetAdditionSchema.extend({
    /** The targets that may be added again unchanged. */
    unapproved: z.array(ulidSchema),
  }),
  output: z.union([
    z.object({ hostKey: z.string() }),
    z.object({
      id: ulidSchema,
      settings: targetSettingsSchema,
      mountPoint: z.string().max(4_096).optional(),
    }),
  ]),
  right: addBackupTarget.right,
  idempotency: "none",
});

export const adoptTarget = procedure({
  ...atNode,
  name: "backup-targets.adopt",
  summary: "Start copying to a backup target that has just been signed",
  input: z.strictObject({ ...addressShape, isRestored: z.boolean(), version: z.int() }),
  output: targetViewSchema.nullable(),
  right: addBackupTarget.right,
});

const dropTarget = procedure({
  ...atNode,
  name: "backup-targets.drop",
  summary: "Check that this node has a backup target, or forget it after its removal",
  input: z.strictObject({ ...addressShape, isRemoved: z.boolean() }),
  output: z.null(),
  right: removeBackupTarget.right,
});

interface Components extends Pick<FeatureContext, "calls" | "documents" | "membership" | "nodes"> {
  readonly approvals: Approvals;
  readonly kit: { recipients(): readonly string[] };
  readonly maintenance: { checkSoon(): void };
  readonly targetStore: TargetStore;
  readonly targets: Targets;
}

export function targetProcedures(components: Components): readonly Implementation[] {
  return [...additionProcedures(components), ...removalProcedures(components)];
}

function additionProcedures(components: Components): readonly Implementation[] {
  const { approvals, calls, kit, maintenance, targets, targetStore } = components;
  /** Keeps simultaneous requests from adding one target twice. */
  const additions = new Map<string, SerialQueue>();
  return [
    implement(addBackupTarget, async (addition, call) => {
      const { kind, node, place } = addition;
      const isNewServer = kind !== "folder" && targets.all().every((each) => each.place !== place);
      if (isNewServer && kit.recipients().length === 0) throw kitRequired();
      await requireSigner(call);
      const queue = additions.get(node) ?? new SerialQueue();
      if (components.nodes.all().includes(node)) additions.set(node, queue);
      return queue.run(async () => {
        const tested = await calls.call(
          testTarget,
          { ...addition, unapproved: approvals.unsignedOn(node) },
          call,
        );
        if ("hostKey" in tested) return { hostKey: tested.hostKey, target: null };
        await targetStore.save({ ...tested, node, isApproved: true }, call);
        const { id, version } = targetStore.resources.require(tested.id);
        return {
          hostKey: null,
          target: await calls.call(adoptTarget, { node, id, isRestored: false, version }, call),
        };
      });
    }),
    implement(testTarget, ({ node: _node, unapproved, ...settings }) =>
      targets.test(settings, { lacksKit: kit.recipients().length === 0, unapproved }),
    ),
    implement(adoptTarget, async ({ id, ...edit }) => {
      await targets.adopt(id, edit);
      maintenance.checkSoon();
      return targets.all().find((target) => target.id === id) ?? null;
    }),
  ];
}

function removalProcedures(components: Components): readonly Implementation[] {
  const { calls, documents, membership, nodes, targets, targetStore } = components;
  function requireListed({ id, node }: z.output<typeof keepBackupTarget.input>): TargetRecord {
    const record = nodes.all().includes(node)
      ? documents.node(node).collection(targetsCollection).get(id)
      : undefined;
    if (record !== undefined && targets.all().some((target) => target.id === id)) return record;
    throw new MeshError("NOT_FOUND", `Backup target ${id} not found on ${nodes.nameOf(node)}`);
  }
  return [
    implement(removeBackupTarget, async ({ allowPending, ...target }, call) => {
      const isPending = await calls.call(dropTarget, { ...target, isRemoved: false }, call).then(
        () => false,
        (error: unknown) => {
          if (allowPending !== true || !isAway(error, membership.stateOf(target.node))) throw error;
          requireListed(target);
          return true;
        },
      );
      await targetStore.remove(target.id, call);
      if (isPending) call.tell?.({ isPending });
      else await calls.call(dropTarget, { ...target, isRemoved: true }, call);
    }),
    implement(dropTarget, ({ id, isRemoved }) => (isRemoved ? targets.drop(id) : targets.requireOwn(id))),
    implement(keepBackupTarget, async (target, call) => {
      const { resources } = targetStore;
      await resources.log.adopt();
      const { place } = requireListed(target);
      if (targetStore.removedAt(target.id) === undefined)
        throw new MeshError("FAILED_PRECONDITION", "This backup target has no pending removal");
      const history = await historyOf(resources, target.id, call).catch((error: unknown) => {
        if (errorCode(error) !== "NOT_FOUND") throw error;
        return [];
      });
      const unsigned = { ...target, place, standbys: [], isApproved: false };
      const { isRemoved: _, ...spec } = {
        isRemoved: true,
        ...(history.find((each) => each.spec)?.spec ?? unsigned),
      };
      await resources.save(spec, call);
    }),
  ];
}
