// The edits of rules in the mesh's list of signed records.
import type { SignedRecord } from "@pi-controller/feature";
import type { OnNodes, Wanted } from "@pi-controller/feature/resources";
import type { RuleEdit } from "./contract/index.ts";
import { formerTextParts } from "./migrations/text-signatures.ts";
import type { RuleSignaturesContext, RulesPorts } from "./ports.ts";

type Components = Pick<RuleSignaturesContext, "signatures"> & Pick<RulesPorts, "jobs">;

/**
 * An edit that all its nodes have applied is history: from then on, it is listed with the rule that they publish.
 *
 * @param listed as the store lists them
 */
export async function signedChanges(
  components: Components,
  onNodes: OnNodes<RuleEdit>,
  listed: readonly SignedRecord[],
): Promise<SignedRecord[]> {
  const unverified = onNodes.store.log.unverified().map((edit) => onNodes.wantedWith(edit));
  const pending = [...onNodes.all(), ...unverified].filter((wanted) => onNodes.waitingFor(wanted).length > 0);
  const records: SignedRecord[] = [];
  for (const record of listed) {
    const change = pending.find(({ edit }) => edit.digest === record.digest);
    const isInEffect = record.isInEffect && record.problem === undefined;
    if (change === undefined) {
      records.push({ ...record, isInEffect, isObsolete: true, remove: undefined });
      continue;
    }
    const description = `${record.description}, pending until its nodes have applied it`;
    // Removing an accepted change would delete the whole rule. It can be cancelled instead.
    const remove = record.isInEffect ? undefined : record.remove;
    const outer = { ...record, description, isInEffect, isObsolete: false, remove };
    records.push(outer, ...(await innerRecords(components, change, outer)));
  }
  return records;
}

/** No node publishes the signatures inside a pending change yet, and a withdrawal of access has to keep them. */
async function innerRecords(
  { jobs, signatures }: Components,
  { edit, spec }: Wanted<RuleEdit>,
  outer: SignedRecord,
): Promise<SignedRecord[]> {
  const rule = spec?.rule;
  const lead = rule?.nodes[0];
  if (rule === undefined || lead === undefined) return [];
  const parts = [
    ...formerTextParts(edit, lead).map((part) => ({ ...part, key: `${outer.key} (text)` })),
    ...Object.entries(rule.jobGrants).map(([job, signature]) => ({
      key: `${outer.key} (job ${job})`,
      signature,
      digest: jobs.grantDigestOf?.(job, lead) ?? "",
    })),
  ];
  return Promise.all(
    parts.map(async (part) => {
      const problem = await signatures.problemOf({ ...outer, ...part });
      return {
        ...outer,
        ...part,
        problem,
        isInEffect: problem === undefined,
        isObsolete: true,
        remove: undefined,
      };
    }),
  );
}
