// The wire format of a node's report on its links. It is signed, because other nodes relay it.
import {
  encodeJson,
  type PeerInput,
  peerMethod,
  RAW_BYTES,
  readPayload,
  type SelfReportSigner,
  SIGNATURE_BYTES,
} from "@pi-controller/mesh";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { linkViewSchema } from "../contract/index.ts";
import { REPORT_METHOD } from "./protocol.ts";

/** Twice the number of connections that a peer keeps. */
export const MAX_LINKS = 128;
/** The shortest routes in a mesh of 1,000 have at most 5 hops. */
export const MAX_HOPS = 10;
/** Time allowed for one report, over all hops. */
export const REPORT_TIMEOUT_MS = 2_000;

/** The response is a signed report, which relays pass on unchanged. */
export const reportMethod = peerMethod({
  name: REPORT_METHOD,
  input: z.object({
    /** The id of the survey. The signature covers it, so a relay cannot replay an old report. */
    survey: z.string().regex(/^\w{1,64}$/),
    /** The remaining hops. The last one reports; if there is none, the receiver does. */
    route: z.array(nodeIdSchema).max(MAX_HOPS - 1),
  }),
  output: RAW_BYTES,
  maxRequestBytes: 2_048,
  maxResponseBytes: 64 * 1024,
});
export type ReportRequest = PeerInput<typeof reportMethod>;

const reportSchema = z.array(linkViewSchema.extend({ peer: nodeIdSchema })).max(MAX_LINKS);
export type Report = z.infer<typeof reportSchema>;

export function signReport(signer: SelfReportSigner, survey: string, report: Report): Uint8Array {
  const body = encodeJson(report);
  return Buffer.concat([signer.sign(signedBytes(survey, body)), body]);
}

/** @returns undefined unless the payload is a valid report that `author` signed for this survey */
export function verifyReport(
  signer: SelfReportSigner,
  { author, survey }: { readonly author: NodeId; readonly survey: string },
  payload: Uint8Array,
): Report | undefined {
  const body = payload.subarray(SIGNATURE_BYTES);
  const isSigned = signer.verify(author, signedBytes(survey, body), payload.subarray(0, SIGNATURE_BYTES));
  return isSigned ? readPayload(reportSchema, body) : undefined;
}

function signedBytes(survey: string, body: Uint8Array): Uint8Array {
  return Buffer.concat([Buffer.from(`pi-controller/topology/report/1\n${survey}\n`), body]);
}
