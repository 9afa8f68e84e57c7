import type { EarlierMethod } from "@pi-controller/procedures";
import { listAuditRecords } from "../contract/index.ts";

/** The request method with which release 5d809ce reads another node's audit log. */
export const earlierAuditMethod: EarlierMethod = {
  name: "audit.query",
  standsFor: (procedure) => procedure === listAuditRecords.name,
  callOf: ({ jwt, query }, node) => ({
    procedure: listAuditRecords.name,
    input: { ...(query as object), node },
    evidence: jwt,
    correlationId: "",
    idempotencyKey: null,
  }),
  payloadOf({ input, evidence }) {
    const { node: _, ...query } = input as { readonly node: string };
    return { jwt: evidence, query };
  },
};
