// Deployments as resources. Every peer loads this file, so it parses only the fields that identify an entry.
import { MAIN, type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import { defineResource } from "@pi-controller/procedures/resource";
import * as z from "zod";
import { deleteDeployment } from "../contract/deployments.ts";
import { formerDeployments } from "../migrations/deployments.ts";

const mayCreate = { verb: "create", resource: "deployments" } as const;
const mayDelete = { verb: "delete", resource: "deployments" } as const;

const entryHeaderSchema = z.looseObject({
  kind: z.enum(["revision", "deletion"]),
  number: z.int().min(1),
  id: z.string(),
});

/** It is in no contract, because a revision has to be planned, which the standard procedures cannot do. */
const deploymentRecords = defineResource({
  kind: "deployments",
  noun: "app",
  limit: 10_000,
  page: "apps",
  spec: z.strictObject({
    name: z.string().max(256),
    /** The latest revision or deletion. */
    entry: entryHeaderSchema,
    /** The entries that clusters may still need, oldest first. One that does not fit has only its header. A migrated record has no list. */
    earlier: z.array(entryHeaderSchema).optional(),
    /** Every cluster that the deployment has used. */
    clusters: z.array(z.string()),
  }),
  verbs: [],
  rights: { get: { verb: "get", resource: "deployments" }, save: mayCreate, delete: mayDelete },
});

export type DeploymentSpec = z.output<typeof deploymentRecords.spec>;
export type DeploymentRecords = ResourceStore<DeploymentSpec>;

export function createDeploymentRecords(context: ResourceContext): DeploymentRecords {
  const records: DeploymentRecords = new ResourceStore(context, deploymentRecords, {
    isDeletion,
    rightsOf: (_name, spec) => [spec === undefined || isDeletion(spec) ? mayDelete : mayCreate],
    describe,
    present: ({ entry }) => Object(entry["request"]) as object,
    // The plan of a lost revision may no longer say where the objects are.
    restorable: (spec) =>
      isDeletion(spec)
        ? `If you still want that, run: pictl apps delete ${spec.name}`
        : `If you still want it, run: pictl apps undo ${spec.name} --overruled-id ${spec.entry.id}`,
    saveAgain: (name, spec, call) =>
      spec === undefined
        ? context.calls.call(deleteDeployment, { id: name, deleteObjects: false }, call)
        : records.save(withoutEarlierDeletion(spec), call),
    recordKind: "deployment",
    // They are saved as requests, in `backup-part.ts`.
    backup: false,
    formerly: formerDeployments,
  });
  return records;
}

export function isDeletion({ entry }: DeploymentSpec): boolean {
  return entry.kind === "deletion";
}

/** The clusters that may have something of a deployment, also because of a change that has lost a conflict. */
export function clustersUsedBy(records: DeploymentRecords, name: string): string[] {
  const heads = records.log.headsOf({ id: name, part: MAIN });
  return [...new Set(heads.flatMap((edit) => records.specWith(edit)?.clusters ?? []))];
}

/** A review shows only the latest entry, so it must not sign a deletion of data. Nodes that have accepted that one look it up. */
function withoutEarlierDeletion({ earlier, ...spec }: DeploymentSpec): DeploymentSpec {
  const kept = earlier?.map((copy) =>
    copy.kind === "deletion" ? { id: copy.id, kind: copy.kind, number: copy.number } : copy,
  );
  return { ...spec, ...(kept && { earlier: kept }) };
}

function describe({ entry, name }: DeploymentSpec): string {
  if (entry.kind === "revision") return `App ${name} (revision ${entry.number})`;
  const objects = entry["deletesObjects"] === true ? " and its stored objects" : "";
  const volumes = entry["deletesVolumes"] === true ? " and its volumes" : "";
  return `Deletion of the app ${name}${objects}${volumes}`;
}
