import type { Feature, FeatureContext, SignedRecordSource } from "@pi-controller/feature";
import { implement } from "@pi-controller/procedures";
import { listSignatures, planRemoval, removeSignedRecord, renewSignatures } from "./contract/index.ts";

export interface SignaturesPorts {
  /** The signed records of all features. Called only after the member is assembled. */
  readonly sources: () => readonly SignedRecordSource[];
}

export interface SignaturesFeature extends Feature {
  /** Says which kinds had records that were up for review under this trust view. Until that changes, only they are asked for problems. */
  noteExamined(this: void, view: object, kinds: readonly string[]): void;
}

/** Lists the records that users have signed, whichever feature they belong to, and keeps or deletes those that are up for review. */
export function signaturesFeature(
  context: Pick<FeatureContext, "nodes" | "signatures" | "trust">,
  { sources }: SignaturesPorts,
): SignaturesFeature {
  const list = async () => new (await import("./signature-list.ts")).SignatureList({ ...context, sources });
  let examined: { readonly view: object; readonly kinds: readonly string[] } | undefined;
  return {
    noteExamined(view, kinds) {
      examined = { view, kinds };
    },
    procedures: [
      implement(listSignatures, async (filter, call) => ({
        items: await (await list()).views(filter, call),
        kinds: sources().map(({ kind }) => kind),
      })),
      implement(planRemoval, async (removal, call) => (await list()).plan(removal, call)),
      implement(renewSignatures, async ({ ids }, call) => (await list()).renew(ids, call)),
      implement(removeSignedRecord, async ({ id }, call) => {
        await (await list()).remove(id, call);
        return null;
      }),
    ],
    problems: {
      async onRequest() {
        const { view } = context.trust;
        const suspects = sources().filter(
          (source) =>
            examined?.view !== view ||
            examined.kinds.includes(source.kind) ||
            source.hasUnverified?.() === true,
        );
        if (suspects.length === 0) return [];
        const { kinds, problems } = await (await import("./review-problems.ts")).reviewProblems(suspects);
        examined = { view, kinds };
        return problems;
      },
    },
  };
}
