// A template's signature lets its nodes trigger the schedules that its rules run. The nodes of those jobs check that here.
import type { ResourceStore } from "@pi-controller/feature/resources";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { inLabelSyntax, type TemplateSpec } from "./contract/index.ts";
import type { TemplatesComponents } from "./ports.ts";
import { isVouchedFor } from "./targets.ts";

type Components = Pick<TemplatesComponents, "labels" | "nodes">;
type Store = Pick<ResourceStore<TemplateSpec, unknown>, "all" | "latestOf">;

/** A node's claim that a signature lets it trigger a job. */
export interface JobClaim {
  readonly signature: string;
  readonly job: string;
  readonly node: NodeId;
}

const enabledRuleSchema = z.object({
  enabled: z.literal(true).optional(),
  actions: z.array(z.object({ type: z.string(), job: z.string().optional() })),
});

/**
 * Only a template's latest version counts, so removing the rule or the label also ends the grant.
 *
 * @returns the digest that the signature must cover; undefined if it is not that of a template
 * @throws MeshError PERMISSION_DENIED if the template does not let the node run the job
 */
export function grantedDigest(
  { labels, nodes }: Components,
  store: Store,
  { job, node, signature }: JobClaim,
): string | undefined {
  const template = store.all().find(({ id }) => store.latestOf(id)?.signature === signature);
  if (template === undefined) return undefined;
  const { id, name, spec } = template;
  if (!runsJob(spec, job))
    throw new MeshError("PERMISSION_DENIED", `No rule of the template ${name} runs the job ${job}`);
  // The labels on a node's card do not count, because other nodes cannot check them.
  if (!isVouchedFor(inLabelSyntax(spec.labels), labels.labelsOf(node)))
    throw new MeshError(
      "PERMISSION_DENIED",
      `No user has confirmed that ${nodes.nameOf(node)} has the labels of the template ${name}. Save the template again`,
    );
  return store.latestOf(id)?.digest;
}

function runsJob({ rules }: TemplateSpec, job: string): boolean {
  return rules
    .flatMap((rule) => enabledRuleSchema.safeParse(rule).data?.actions ?? [])
    .some((action) => action.type === "job" && action.job === job);
}
