// A template's signature lets its `jobNodes` trigger the schedules that its rules run. The nodes of those jobs check that here.
import type { ResourceStore } from "@pi-controller/feature/resources";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { isDeniedJobs, jobsOf, type TemplateSpec } from "./contract/index.ts";
import type { TemplatesComponents } from "./ports.ts";

type Components = Pick<TemplatesComponents, "nodes">;
type Store = Pick<ResourceStore<TemplateSpec, unknown>, "all" | "latestOf">;

/** A node's claim that a signature lets it trigger a job. */
export interface JobClaim {
  readonly signature: string;
  readonly job: string;
  readonly node: NodeId;
}

/**
 * Only a template's latest version counts, so removing the rule or the node ends the grant. Labels do not count, because
 * members and users without a right to jobs can influence them. So a refusal rests only on what was signed, and can be final.
 *
 * @returns the digest that the signature must cover; undefined if it is not that of a template
 * @throws MeshError PERMISSION_DENIED if the template does not let the node run the job
 */
export function grantedDigest(
  { nodes }: Components,
  store: Store,
  { job, node, signature }: JobClaim,
): string | undefined {
  const template = store.all().find(({ id }) => store.latestOf(id)?.signature === signature);
  if (template === undefined) return undefined;
  const { id, name, spec } = template;
  if (!jobsOf(spec).includes(job))
    throw new MeshError("PERMISSION_DENIED", `No rule of the template ${name} runs the job ${job}`);
  if (isDeniedJobs(spec, node))
    throw new MeshError(
      "PERMISSION_DENIED",
      `${nodes.nameOf(node)} is not among the jobNodes of the template ${name}`,
    );
  return store.latestOf(id)?.digest;
}
