import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { FormerFile, ImportContext } from "@pi-controller/feature/migration";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource, importOwnCopy, withLostEdits } from "@pi-controller/feature/resources/migrations";
import { stateMap } from "@pi-controller/feature/state";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

function offerSchema() {
  const side = z.object({
    cluster: z.object({ id: z.string(), uid: z.string() }),
    reportKey: z.string(),
    namespace: z.string(),
    name: z.string(),
  });
  return z.object({
    source: side,
    target: side,
    network: z.string().nullable(),
    isWithdrawn: z.boolean(),
    updatedAt: timestampSchema,
    updatedBy: z.string(),
    version: z.int(),
    signature: z.string(),
    lineage: z.unknown().optional(),
  });
}

const offers = formerSource("service-offers", offerSchema, ({ lineage, signature, ...offer }) => {
  const { network, source, target } = offer;
  const identity = {
    cluster: source.cluster.id,
    namespace: source.namespace,
    service: source.name,
    to: target.cluster.id,
  };
  const sideOf = ({ cluster, reportKey }: typeof source) => ({ uid: cluster.uid, reportKey });
  const content = {
    ...identity,
    toNamespace: target.namespace,
    toName: target.name,
    ...(network !== null && { network }),
    sides: { source: sideOf(source), target: sideOf(target) },
  };
  return {
    name: Object.values(identity).join("/"),
    version: offer.version,
    changedAt: offer.updatedAt,
    changedBy: offer.updatedBy,
    lineage,
    signature,
    digest: hash("sha256", canonicalJson({ ...offer, kind: "service offer", signature: null })),
    content: offer.isWithdrawn ? null : content,
  };
});

export const formerOffers: Formerly = {
  sources: withLostEdits(offers),
  backup: (resources) => ({ resources }),
};

const ownCopy: FormerFile = { name: "service-offers", sealedWith: "service offers" };
export const formerFiles = [ownCopy];

export async function migrate({ openFormer, ownEdits }: ImportContext): Promise<void> {
  const copy = openFormer(ownCopy, stateMap(z.unknown()));
  await copy.load();
  await importOwnCopy(ownEdits, "service-offers", formerOffers, copy.values());
}
