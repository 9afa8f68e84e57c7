// Converts between a schedule or service in the resource store, and the form in which all jobs are run. Pure.
import { type AnyStore, type Edit, editDigestOf } from "@pi-controller/feature/resources";
import type { StandingJob } from "../contract/resource.ts";
import { jobSpecSchema } from "../contract/spec.ts";
import { type AcceptedJob, digestOf, isStanding, type JobDefinition } from "../model/definition.ts";

/** With the winner first. */
export function headsOf({ log }: Pick<AnyStore, "log">, id: string): Edit[] {
  return [...log.partsOf(id).values()].flat();
}

export function standingJobOf(job: JobDefinition): StandingJob {
  const { correlationId, id, secrets, spec, state, untrustedAuthor } = job;
  return { name: id, spec, paused: state === "paused", secrets, untrustedAuthor, correlationId };
}

/** @param content that of the edit; undefined for a deletion */
export function jobOf(edit: Edit, content: StandingJob | undefined): AcceptedJob {
  const { changedAt, changedBy, digest, name, record, signature, version } = edit;
  const definition: JobDefinition = {
    id: name,
    revision: version,
    state: content === undefined ? "deleted" : content.paused ? "paused" : "active",
    spec: { ...(content?.spec ?? jobSpecSchema.parse({ service: true })), name },
    targets: [],
    custodians: [],
    submittedBy: changedBy,
    submittedAtMs: Date.parse(changedAt),
    expiresAtMs: null,
    correlationId: content?.correlationId ?? digest,
    ...(content?.secrets && { secrets: content.secrets }),
    ...(content?.untrustedAuthor !== undefined && { untrustedAuthor: content.untrustedAuthor }),
  };
  const signed =
    "text" in record
      ? { text: JSON.stringify(definition), signature, edit: record.text }
      : { text: String(record.former["text"]), signature };
  return { ...definition, signed };
}

/** What a job's signature covers. A one-off job cannot borrow the signature of an edit. */
export function signedDigestOf(job: AcceptedJob): string {
  const { edit, text } = job.signed;
  return isStanding(job) && edit !== undefined ? editDigestOf(edit) : digestOf(text);
}
