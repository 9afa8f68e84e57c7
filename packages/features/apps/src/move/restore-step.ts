import type { StepContext } from "@pi-controller/operations";
import { MeshError } from "@pi-controller/schema";
import type { SavedRevision } from "../backup/app-backups.ts";
import { loanSchema } from "../backup/methods.ts";
import type { AppMount, NodePlan } from "../contract/index.ts";
import { isWithin } from "../files/paths.ts";
import type { NodeComponents } from "../node/components.ts";
import type { InstalledImage, LocalApp } from "../node/local-apps.ts";
import type { NodePlanner } from "../node/node-planner.ts";
import type { Preparation, Revision } from "../node/preparation.ts";
import { requireAccepted } from "../plan/requirements.ts";
import type { StepInput } from "../step-inputs.ts";

export interface RestoreComponents extends NodeComponents {
  readonly planner: NodePlanner;
  readonly preparation: Preparation;
}

type Input = StepInput<"apps.prepare-restore">;

/** Fetches a backup, and prepares the revision that is in it. Call it inside `LocalApps.exclusively`. */
export async function prepareRestore(
  components: RestoreComponents,
  input: Input,
  step: StepContext,
): Promise<void> {
  const { apps, backups, nodes, planner, preparation, tasks } = components;
  const { keeper, name, record, snapshot, withoutHostData } = input;
  // The same for each attempt, so that an interrupted one leaves nothing behind.
  const kept = step.operation;
  await tasks.cancelBackups(name);
  const loan = loanSchema.parse(await step.ask(keeper, "apps.loan", null));
  await tasks.run({ kind: "discard", app: name, kept }, { signal: step.signal });
  const saved = await backups.restore(
    { app: name, keeper, loan, snapshot: snapshot ?? undefined, kept, withoutHostData },
    step.signal,
  );
  try {
    const revision = preparation.withCurrentSettings(saved, record);
    await requireGenuine(components, revision, input);
    const { plan } = await planner.offer({
      ...revision.bundle,
      name,
      web: revision.record.revision.web,
      isDeployed: true,
    });
    requireAccepted([plan], (node) => nodes.nameOf(node));
    if (!withoutHostData && apps.get(name).current === undefined) requireAllData(plan, saved.parts);
    // Two instances must not share a repository.
    const repository = record.instances.length === 1 ? saved.repository : null;
    const intent = {
      kind: "restore",
      record,
      incoming: { id: kept, isDuplicate: true },
      repository,
    } as const;
    const known = imagesOf(saved, apps.get(name));
    const choice = { known, pins: saved.pins, takesNewest: false, replacesDeleted: true };
    await preparation.prepare(revision, choice, intent, step);
  } catch (error) {
    await tasks.run({ kind: "discard", app: name, kept }).catch(() => undefined);
    throw error;
  }
}

/** The backup's images that this node knows. One that was built here has no digest, and its tag may have moved on. */
function imagesOf({ pins, record }: SavedRevision, { current, previous }: LocalApp): InstalledImage[] {
  const closest = previous?.record.revision.number === record.revision.number ? previous : current;
  return Object.values(closest?.images ?? {}).filter(
    ({ pin, reference, upload }) => (pin ?? upload) === (pins[reference] ?? null),
  );
}

/** @throws MeshError FAILED_PRECONDITION if the app would start without a mount's data, which neither the backup nor this node has */
function requireAllData({ mounts = [] }: NodePlan, parts: readonly string[]): void {
  // The defaults for an absolute path depend on its size, so its uses here say nothing about the backup.
  const isRestored = ({ kind, source, uses }: AppMount): boolean =>
    kind === "host" || kind === "external"
      ? parts.some((part) => isWithin(`${kind}/${source.replace(/^\//, "")}`, part))
      : uses.includes("backup");
  const missing = mounts.filter((mount) => mount.isEmpty && !isRestored(mount)).map(({ source }) => source);
  if (missing.length === 0) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `The app also has data in ${missing.join(", ")}, which is not in the backup. Copy that yourself, or run pictl apps restore with --without-host-data`,
  );
}

/** A keeper could forge a backup, whose Compose file would then be root here. */
async function requireGenuine(
  { registry }: RestoreComponents,
  saved: Revision,
  { isTrusted, name, record }: Input,
): Promise<void> {
  const { digest } = saved.record.revision;
  if (isTrusted || digest === record.revision.digest) return;
  if (await registry.isSigned(saved.record)) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `The files in this backup of ${name} have no valid signature. If you trust it, restore it with the emergency kit's key`,
  );
}
