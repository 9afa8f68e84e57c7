// Lets a node trigger a schedule while its user is away, as a rule does. The user signs a grant for one schedule and one node,
// or a node template whose rule runs the schedule. The signature of each copy is that grant, followed by the node's own
// signature over the copy.
import { isDeepStrictEqual } from "node:util";
import type { SelfReportSigner } from "@pi-controller/mesh";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { JobStore } from "./history/job-store.ts";
import type { Members } from "./members.ts";
import {
  type AcceptedJob,
  grantDigestOf,
  type JobDefinition,
  runsAnywhere,
  type SignedJob,
} from "./model/definition.ts";
import type { SchedulerContext, TemplateGrants } from "./ports.ts";
import { demandTriggerable } from "./revocation.ts";

/** It cannot occur in a JWT. */
const SEPARATOR = "~";

export interface DelegationComponents
  extends Pick<SchedulerContext, "evidence" | "nodes" | "signer" | "trust"> {
  readonly members: Pick<Members, "targetsOf">;
  readonly store: JobStore;
  readonly templateGrants?: TemplateGrants | undefined;
}

/** @throws MeshError NOT_FOUND or FAILED_PRECONDITION unless `name` is a schedule that a node can trigger by itself */
export function delegableSchedule(components: DelegationComponents, name: string): AcceptedJob {
  const job = components.store.job(name);
  if (job?.spec.schedule === undefined || (job.state !== "active" && job.state !== "paused"))
    throw new MeshError("NOT_FOUND", `Scheduled job ${name} not found`);
  // The keepers of its secrets admit each copy only at a user's request.
  if (job.secrets !== undefined && runsAnywhere(job))
    throw new MeshError("FAILED_PRECONDITION", `${name} has secrets, so it must be placed on specific nodes`);
  demandTriggerable(components, job);
  return job;
}

/** The digest that a user must have signed before this node may trigger the schedule. @throws as `TemplateGrants` */
export function digestToGrant(
  { templateGrants }: DelegationComponents,
  claim: { readonly signature: string; readonly job: string; readonly node: NodeId },
): string {
  return templateGrants?.(claim) ?? grantDigestOf(claim.job, claim.node);
}

/** Signs a copy as this node, which is its first custodian. */
export function signDelegated(signer: SelfReportSigner, copy: JobDefinition, grant: string): SignedJob {
  const text = JSON.stringify(copy);
  const proof = Buffer.from(signer.sign(provenBytes(text))).toString("base64url");
  return { text, signature: `${grant}${SEPARATOR}${proof}` };
}

/**
 * Checks that a delegated copy comes from the node that it names, and runs exactly what a user has scheduled.
 *
 * @returns the grant, and the digest that it must cover; undefined for a job that a user has signed directly
 * @throws MeshError PERMISSION_DENIED; as `delegableSchedule` and `digestToGrant`
 */
export function checkDelegated(
  components: DelegationComponents,
  job: AcceptedJob,
): { readonly signature: string; readonly digest: string } | undefined {
  const { members, nodes, signer, trust } = components;
  const [signature = "", proof] = job.signed.signature.split(SEPARATOR);
  if (proof === undefined) return undefined;
  const [node = ""] = job.custodians;
  const isProven = signer.verify(node, provenBytes(job.signed.text), Buffer.from(proof, "base64url"));
  if (!isProven || !trust.view.members.has(node) || job.state !== "active")
    throw new MeshError(
      "PERMISSION_DENIED",
      "The job was not triggered by the node that it claims to come from",
    );
  const original = delegableSchedule(components, job.copyOf ?? "");
  const { schedule: _schedule, ...spec } = original.spec;
  const isMisplaced =
    job.targets.includes(nodes.self) && !members.targetsOf(spec.placement).includes(nodes.self);
  if (isMisplaced || !isDeepStrictEqual([job.spec, job.secrets], [spec, original.secrets]))
    throw new MeshError("PERMISSION_DENIED", `The job does not match the schedule ${original.id}`);
  return { signature, digest: digestToGrant(components, { signature, job: original.id, node }) };
}

function provenBytes(text: string): Uint8Array {
  return new TextEncoder().encode(`pi-controller/jobs/delegated-copy/1\n${text}`);
}
