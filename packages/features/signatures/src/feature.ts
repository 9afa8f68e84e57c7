import type { Feature, FeatureContext, OwnedObject, SignedRecordSource } from "@pi-controller/feature";
import type { ProblemSource } from "@pi-controller/feature/problems";
import { type CallContext, implement } from "@pi-controller/procedures";
import { listSignatures, planRemoval, removeSignedRecord, renewSignatures } from "./contract/index.ts";
import type { Removals } from "./removals.ts";

export interface SignaturesPorts {
  /** The signed records of all features. Called only after the member is assembled. */
  readonly sources: () => readonly SignedRecordSource[];
  /** `Feature.ownedBy` of all features. */
  readonly ownedBy: (userId: string, call: CallContext) => Promise<readonly OwnedObject[]>;
}

export type SignaturesFeature = Feature & Pick<Removals, "takeOver">;

/** Lists, renews and removes the records that users have signed, whichever feature they belong to. */
export function signaturesFeature(
  context: Pick<FeatureContext, "clock" | "logger" | "nodes" | "now" | "signatures" | "trust">,
  { ownedBy, sources }: SignaturesPorts,
): SignaturesFeature {
  let loaded: Removals | undefined;
  async function removals(): Promise<Removals> {
    const module = await import("./removals.ts");
    loaded ??= new module.Removals({ ...context, ownedBy, sources });
    return loaded;
  }
  const list = async () => new (await import("./signature-list.ts")).SignatureList({ ...context, sources });
  let checkLapses: ProblemSource["onRequest"];
  return {
    takeOver: async (...request) => (await removals()).takeOver(...request),
    procedures: [
      implement(listSignatures, async (filter, call) => ({
        items: await (await list()).views(filter, call),
        kinds: sources().map(({ kind }) => kind),
      })),
      implement(planRemoval, async (removal, call) => (await removals()).plan(removal, call)),
      implement(renewSignatures, async ({ ids }, call) => (await list()).renew(ids, call)),
      implement(removeSignedRecord, async ({ id }, call) => {
        await (await list()).remove(id, call);
        return null;
      }),
    ],
    problems: {
      async onRequest() {
        checkLapses ??= (await import("./lapse-check.ts")).lapseCheck({ ...context, sources });
        return checkLapses();
      },
    },
  };
}
