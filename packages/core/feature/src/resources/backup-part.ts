import { isDeepStrictEqual } from "node:util";
import { type Implementation, implement, procedure, withDryRun } from "@pi-controller/procedures";
import { type NodeId, passwordSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { BackupPart, Difference, PartRestoreRequest } from "../backup.ts";
import { capitalized } from "../sentence.ts";
import type { BackupOptions, Saved } from "./behaviour.ts";
import { confirmed, passwordFrom } from "./password.ts";
import { type ResourceStore } from "./store.ts";

type Store<Spec extends object> = ResourceStore<Spec, unknown>;

/** A restore goes through a procedure, so that the gateway checks and audits each change. It has no route. */
function restoreRequest<Spec extends object>({ kind }: Store<Spec>) {
  return procedure({
    name: `${kind.kind}.restore-saved`,
    summary: `Restore a ${kind.noun} from a backup`,
    input: z.object({
      ...savedShapeOf(kind),
      ...(kind.needsPassword && { password: passwordSchema }),
    }),
    ...(kind.secret !== undefined && { idempotency: "none" as const }),
    output: z.null(),
    right: kind.rights.save,
  });
}

/** Saves the specs without their history, and restores each as an edit of the user. */
export function backupOf<Spec extends object>(
  store: Store<Spec>,
  {
    afterRestore,
    isSaved = () => true,
    isSkipped,
    labelOf = store.kind.nameOf,
    ...changes
  }: BackupOptions<Spec>,
): { readonly part: BackupPart<Saved<Spec>>; readonly procedure: Implementation } {
  const { key, kind, mapNodes, nameOf, needsPassword, noun } = store.kind;
  const { describe } = store.behaviour;
  const request = restoreRequest(store);
  const part: BackupPart<Saved<Spec>> = {
    name: kind,
    description: key.length === 0 ? `The ${noun}` : `${capitalized(noun)}s`,
    ...(needsPassword && { needsPassword }),
    ...(store.secret && { secrets: store.secret.inBackups() }),
    schema: z.lazy(() => savedSchema(store)),
    summarize({ resources }, name) {
      const spec = resources.find((each) => labelOf(each) === name);
      return spec && describe?.(spec);
    },
    save() {
      const resources = store
        .all()
        .filter(isSaved)
        .map(({ spec }) => spec);
      const fallback = resources.length === 0 ? store.behaviour.fallback?.() : undefined;
      if (fallback !== undefined) resources.push(fallback);
      const nodeNames = new Map<NodeId, string>();
      const note = (node: NodeId): NodeId => {
        nodeNames.set(node, store.context.nodes.nameOf(node));
        return node;
      };
      for (const spec of resources) mapNodes?.(spec, note);
      return resources.length === 0 ? undefined : { resources, nodeNames: Object.fromEntries(nodeNames) };
    },
    compare({ nodeNames, resources }, restore) {
      if (isSkipped?.(restore) === true) return { names: [], differences: [] };
      const compared = resources.map((saved) => {
        const name = labelOf(saved);
        const spec = mapNodes?.(saved, (node) => restore.successorOf(node, nodeNames[node]) ?? node) ?? saved;
        return { name: Object.hasOwn(nodeNames, name) ? (nodeNames[name] as string) : name, saved, spec };
      });
      const differences = compared.flatMap(({ name, saved, spec }): Difference | [] => {
        const difference = differenceOf(name, spec, restore);
        if (difference === undefined || "problem" in difference) return difference ?? [];
        return { ...difference, apply: () => difference.apply().then(() => afterRestore?.(saved, restore)) };
      });
      return { names: compared.map(({ name }) => name), differences };
    },
    ...changes,
  };

  function differenceOf(name: string, saved: Spec, restore: PartRestoreRequest): Difference | undefined {
    const adapted = store.behaviour.restorable?.(saved, restore) ?? saved;
    const current =
      store.find(nameOf(typeof adapted === "string" ? saved : adapted))?.spec ?? store.behaviour.fallback?.();
    const change = describe?.(saved) ?? (current === undefined ? "Add it again" : "Undo its changes");
    if (typeof adapted === "string")
      return isDeepStrictEqual(saved, current) ? undefined : { name, change, problem: adapted };
    const { secret } = store;
    const filled = secret ? secret.fromBackup(adapted, current, restore.secrets) : { spec: adapted };
    if (filled === undefined)
      return { name, change, problem: `The backup does not contain its secret. Add the ${noun} again` };
    if ([secret ? undefined : saved, filled.spec].some((each) => each && isDeepStrictEqual(each, current)))
      return undefined;
    const lacksSecret = "isMissing" in filled && filled.isMissing;
    const spec = lacksSecret ? secret?.conceal(filled.spec) : filled.spec;
    const lost = isDeepStrictEqual(saved, adapted) ? undefined : ", without what no longer exists";
    return {
      name,
      change,
      caveat: lacksSecret ? ", without its secret, which this backup does not contain. Enter it again" : lost,
      validate: () => void passwordFrom(store, restore),
      apply: async () =>
        restore.calls.call(
          request,
          { ...(spec as object), ...passwordFrom(store, restore) },
          restore.context,
        ),
    };
  }

  const save = implement(request, async (input, call) =>
    store.save((await confirmed(store, input, call)) as Spec, { ...call, isCarriedOver: true }),
  );
  return { part, procedure: withDryRun(save) };
}

/** With the secret field, which a restore passes on, and which backups of earlier releases may have. */
function savedShapeOf({ secret, spec, stored = spec }: Store<object>["kind"]): z.ZodRawShape {
  return secret === undefined ? stored.shape : { ...stored.shape, [secret]: spec.shape[secret] };
}

function savedSchema<Spec extends object>({ behaviour, kind }: Store<Spec>): z.ZodType<Saved<Spec>> {
  const current = z.object({
    resources: z.array(z.object(savedShapeOf(kind))),
    nodeNames: z.record(z.string(), z.string()).default({}),
  });
  const translated = (saved: unknown): unknown =>
    Object.hasOwn(Object(saved) as object, "resources") ? saved : behaviour.formerly?.backup?.(saved);
  return z.preprocess(translated, current) as z.ZodType<Saved<Spec>>;
}
