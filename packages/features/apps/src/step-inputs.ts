// The steps of operations on apps. Their inputs are in the mesh document, so they contain no secrets.
import type { AskingNode } from "@pi-controller/operations";
import { type Access, nodeIdSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { appNameSchema, backupPathSchema, projectNameSchema, snapshotIdSchema } from "./contract/index.ts";
import { appRecordSchema } from "./records.ts";

const named = z.object({ name: appNameSchema });
/** `record` is published when the change takes effect. */
const toRecord = named.extend({ record: appRecordSchema });

export const stepInputs = {
  "apps.setup": z.object({}),
  /** `from` has the bundle. `adopt` is a Compose project that the app replaces. */
  "apps.prepare": toRecord.extend({
    from: nodeIdSchema,
    takesNewest: z.boolean(),
    saveData: z.boolean(),
    adopt: projectNameSchema.optional(),
  }),
  "apps.prepare-undo": toRecord.extend({ keepData: z.boolean() }),
  "apps.prepare-kept": toRecord.extend({ kept: ulidSchema }),
  "apps.prepare-restore": toRecord.extend({
    keeper: nodeIdSchema,
    repository: ulidSchema,
    snapshot: snapshotIdSchema.nullable(),
    /** The admin has opened the backup with the emergency kit, so it needs no valid signature. */
    isTrusted: z.boolean(),
    withoutHostData: z.boolean(),
  }),
  /** `fallback` gives the app back to `from`. With `fullSourceVersion`, that node has no steps: see `move/full-source.ts`. */
  "apps.prepare-move": toRecord.extend({
    from: nodeIdSchema,
    fallback: appRecordSchema,
    fullSourceVersion: z.int().optional(),
  }),
  "apps.copy": named.extend({ from: nodeIdSchema }),
  "apps.hold": named.extend({ handOverVersion: z.int(), fallback: appRecordSchema }),
  "apps.receive": named.extend({ from: nodeIdSchema }),
  "apps.hand-over": toRecord,
  /** In a move, it first waits for the record with `handOverVersion`. */
  "apps.apply": named.extend({ handOverVersion: z.int().optional() }),
  /** The last step, so that a change that fails on one node spreads to no other. */
  "apps.invite": named.extend({ invitation: z.looseObject({}) }),
  "apps.remove": toRecord.extend({ deleteData: z.boolean() }),
  "apps.restore-file": named.extend({
    keeper: nodeIdSchema,
    repository: ulidSchema,
    snapshot: snapshotIdSchema,
    path: backupPathSchema,
  }),
  "apps.back-up": named.extend({ test: z.boolean(), releaseLastGood: z.boolean().optional() }),
};

export type StepName = keyof typeof stepInputs;
export type StepInput<Name extends StepName> = z.infer<(typeof stepInputs)[Name]>;

/** The right that the user who signs a step needs. */
export function rightToRun(action: StepName, input: object): Access {
  const name = "name" in input ? String(input.name) : "";
  if (action === "apps.remove") return { verb: "delete", resource: "apps", name };
  if (action === "apps.back-up") return { verb: "update", resource: "apps", name };
  return { verb: "create", resource: "apps" };
}

/** What steps ask other nodes for, because it is secret. */
export const QUESTIONS = ["apps.bundle", "apps.export", "apps.loan"] as const;
export type Question = (typeof QUESTIONS)[number];

/** The input of the asking node's step with this action, from the plan that the user signed; undefined if it has none. */
export function askingStep<Name extends StepName>(
  from: AskingNode,
  action: Name,
): StepInput<Name> | undefined {
  const step = from.isUndoing ? undefined : from.steps.find((each) => each.action === action);
  return stepInputs[action].safeParse(step?.input).data as StepInput<Name> | undefined;
}
