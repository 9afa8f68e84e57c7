// Deployments as resources.
import { MAIN, type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import { defineResource } from "@pi-controller/procedures/resource";
import { deleteDeployment } from "../contract/deployments.ts";
import { formerDeployments } from "../migrations/deployments.ts";
import { type DeploymentSpec, deploymentSpecSchema } from "./deployment-spec.ts";
import { EarlierEdits } from "./earlier-edits.ts";

const mayCreate = { verb: "create", resource: "deployments" } as const;
const mayDelete = { verb: "delete", resource: "deployments" } as const;

/** It is in no contract, because a revision has to be planned, which the standard procedures cannot do. */
export const deploymentRecords = defineResource({
  kind: "deployments",
  noun: "app",
  limit: 10_000,
  page: "apps",
  spec: deploymentSpecSchema,
  verbs: [],
  rights: { get: { verb: "get", resource: "deployments" }, save: mayCreate, delete: mayDelete },
});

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
    saveAgain: async (name, spec, call) =>
      spec === undefined
        ? context.calls.call(deleteDeployment, { id: name, deleteObjects: false }, call)
        : records.save({ ...spec, earlier: await earlierRevisionsOf(spec) }, call),
    signedRecords: (standard) => ({
      list: async () => [...(await standard.list()), ...(await earlier.signedRecords(describe))],
    }),
    recordKind: "deployment",
    // They are saved as requests, in `backup-part.ts`.
    backup: false,
    formerly: formerDeployments,
  });
  const earlier = new EarlierEdits(records);
  /** A review shows only the latest entry, so it must not sign that a deletion of data, such as an overruled one, came before. */
  async function earlierRevisionsOf(spec: DeploymentSpec): Promise<string[]> {
    const edits = (await earlier.of(spec)).map(({ edit }) => edit);
    return edits
      .filter((edit) => records.specWith(edit)?.entry.kind === "revision")
      .map(({ digest }) => digest);
  }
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

function describe({ entry, name }: DeploymentSpec): string {
  if (entry.kind === "revision") return `App ${name} (revision ${entry.number})`;
  const objects = entry["deletesObjects"] === true ? " and its stored objects" : "";
  const volumes = entry["deletesVolumes"] === true ? " and its volumes" : "";
  return `Deletion of the app ${name}${objects}${volumes}`;
}
