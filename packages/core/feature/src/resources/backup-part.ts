import { isDeepStrictEqual } from "node:util";
import { type Implementation, implement, procedure, withDryRun } from "@pi-controller/procedures";
import { type NodeId, passwordSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { BackupPart, Difference, PartRestoreRequest } from "../backup.ts";
import { capitalized } from "../sentence.ts";
import type { BackupOptions, RestorePlan, Saved } from "./behaviour.ts";
import { confirmed, passwordFrom } from "./password.ts";
import { type ResourceStore } from "./store.ts";

type Store<Spec extends object> = ResourceStore<Spec, unknown>;

/** A restore goes through a procedure, so that the gateway checks and audits each change. It has no route. */
function restoreRequest<Spec extends object>({ kind }: Store<Spec>, shape: z.ZodRawShape) {
  return procedure({
    name: `${kind.kind}.restore-saved`,
    summary: `Restore a ${kind.noun} from a backup`,
    input: z.object({
      // The audit log names the object by this field, which not every spec has.
      name: z.string().optional(),
      ...shape,
      ...(kind.needsPassword && { password: passwordSchema }),
    }),
    changes: "configuration",
    // A spec may hold secrets, and take long to check.
    idempotency: "none",
    isUntimed: true,
    output: z.null(),
    right: kind.rights.save,
  });
}

/** Saves the specs without their history, and restores each as an edit of the user. */
export function backupOf<Spec extends object>(
  store: Store<Spec>,
  options: BackupOptions<Spec>,
): { readonly part: BackupPart<Saved<Spec>>; readonly procedure: Implementation } {
  const { afterRestore, contents, describeChange, isSaved, isSkipped, labelOf, list, planFor, ...changes } =
    options;
  const { key, kind, mapNodes, nameOf, needsPassword, noun } = store.kind;
  const shape = contents?.shape ?? savedShapeOf(store.kind);
  const restoreSaved = restoreRequest(store, shape);

  function labelIn({ nodeNames }: Saved<Spec>, saved: Spec): string {
    const label = labelOf?.(saved, nodeNames) ?? nameOf(saved);
    return Object.hasOwn(nodeNames, label) ? (nodeNames[label] as string) : label;
  }

  async function differenceOf(
    saved: Spec,
    backup: Saved<Spec>,
    request: PartRestoreRequest,
  ): Promise<Difference[]> {
    const name = labelIn(backup, saved);
    const moved =
      mapNodes?.(saved, (node) => request.successorOf(node, backup.nodeNames[node]) ?? node) ?? saved;
    const standard = (spec: Spec) => standardPlan(store, spec, { request, describeChange });
    const plan = planFor ? await planFor(moved, { backup, request, standard }) : standard(moved);
    if (plan === undefined) return [];
    if ("problem" in plan) return [{ name, ...plan }];
    const { spec, ...about } = plan;
    async function apply(): Promise<void> {
      const input = { ...(!("name" in shape) && { name }), ...spec, ...passwordFrom(store, request) };
      await request.calls.call(restoreSaved, input, request.context);
      await afterRestore?.(saved, request);
    }
    return [{ name, ...about, validate: () => void passwordFrom(store, request), apply }];
  }

  const part: BackupPart<Saved<Spec>> = {
    name: kind,
    description: key.length === 0 ? `The ${noun}` : `${capitalized(noun)}s`,
    ...(needsPassword && { needsPassword }),
    ...(store.secret && { secrets: store.secret.inBackups() }),
    schema: z.lazy(() => savedSchema(store, shape)),
    summarize(backup, name) {
      const spec = backup.resources.find((each) => labelIn(backup, each) === name);
      return spec && store.behaviour.describe?.(spec);
    },
    async save() {
      const resources = (await list?.()) ?? storedSpecs(store, isSaved);
      return resources.length === 0 ? undefined : withNodeNames(store, resources);
    },
    async compare(backup, request) {
      const wanted = backup.resources.filter((saved) => isSkipped?.(request, saved) !== true);
      const differences: Difference[] = [];
      for (const saved of wanted) differences.push(...(await differenceOf(saved, backup, request)));
      return { names: wanted.map((saved) => labelIn(backup, saved)), differences };
    },
    ...changes,
  };

  const save = implement(restoreSaved, async (input, call) => {
    const fields = Object.entries(await confirmed(store, input, call));
    const spec = Object.fromEntries(fields.filter(([field]) => field in shape)) as Spec;
    await (contents ? contents.put(spec, call) : store.save(spec, { ...call, isCarriedOver: true }));
  });
  return { part, procedure: contents ? save : withDryRun(save) };
}

function withNodeNames<Spec extends object>(
  { context, kind }: Store<Spec>,
  resources: readonly Spec[],
): Saved<Spec> {
  const nodeNames = new Map<NodeId, string>();
  const note = (node: NodeId): NodeId => {
    nodeNames.set(node, context.nodes.nameOf(node));
    return node;
  };
  for (const spec of resources) kind.mapNodes?.(spec, note);
  return { resources, nodeNames: Object.fromEntries(nodeNames) };
}

function storedSpecs<Spec extends object>(
  store: Store<Spec>,
  isSaved: BackupOptions<Spec>["isSaved"] = () => true,
): Spec[] {
  const specs = store
    .all()
    .filter(isSaved)
    .map(({ spec }) => spec);
  const fallback = specs.length === 0 ? store.behaviour.fallback?.() : undefined;
  return fallback === undefined ? specs : [fallback];
}

function standardPlan<Spec extends object>(
  store: Store<Spec>,
  saved: Spec,
  {
    describeChange,
    request,
  }: { readonly request: PartRestoreRequest; readonly describeChange: BackupOptions<Spec>["describeChange"] },
): RestorePlan<Spec> {
  const { behaviour, kind, secret } = store;
  const adapted = behaviour.restorable?.(saved, request) ?? saved;
  const current =
    store.find(kind.nameOf(typeof adapted === "string" ? saved : adapted))?.spec ?? behaviour.fallback?.();
  const change =
    (current && describeChange?.(current, saved)) ??
    behaviour.describe?.(saved) ??
    (current === undefined ? "Add it again" : "Undo its changes");
  if (typeof adapted === "string")
    return isDeepStrictEqual(saved, current) ? undefined : { change, problem: adapted };
  const filled = secret ? secret.fromBackup(adapted, current, request.secrets) : { spec: adapted };
  if (filled === undefined)
    return { change, problem: `The backup does not contain its secret. Add the ${kind.noun} again` };
  if ([secret ? undefined : saved, filled.spec].some((each) => each && isDeepStrictEqual(each, current)))
    return undefined;
  if (secret && "isMissing" in filled && filled.isMissing) {
    const caveat = ", without its secret, which this backup does not contain. Enter it again";
    return { change, caveat, spec: secret.conceal(filled.spec) };
  }
  const caveat = isDeepStrictEqual(saved, adapted) ? undefined : ", without what no longer exists";
  return { change, caveat, spec: filled.spec };
}

/** With the secret field, which a restore passes on, and which backups of earlier releases may have. */
function savedShapeOf({ secret, spec, stored = spec }: Store<object>["kind"]): z.ZodRawShape {
  return secret === undefined ? stored.shape : { ...stored.shape, [secret]: spec.shape[secret] };
}

function savedSchema<Spec extends object>(
  { behaviour }: Store<Spec>,
  shape: z.ZodRawShape,
): z.ZodType<Saved<Spec>> {
  const current = z.object({
    resources: z.array(z.object(shape)),
    nodeNames: z.record(z.string(), z.string()).default({}),
  });
  const translated = (saved: unknown): unknown =>
    Object.hasOwn(Object(saved) as object, "resources") ? saved : behaviour.formerly?.backup?.(saved);
  return z.preprocess(translated, current) as z.ZodType<Saved<Spec>>;
}
