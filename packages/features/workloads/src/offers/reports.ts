import { defineCollection } from "@pi-controller/document";
import { isGone } from "@pi-controller/procedures";
import { Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import { fromBase64Url, inDomain, signWith, toBase64Url, verifyEncodedSignature } from "@pi-controller/trust";
import * as z from "zod";
import { MAX_OFFERED_PORTS, offerStateSchema } from "../contract/index.ts";
import type { OffersComponents } from "./components.ts";
import { type Offer, type OfferSide, OWN } from "./offer-store.ts";
import type { ReportKey } from "./report-key.ts";

const DOMAIN = "service offers report";
const PUBLIC_KEY_BYTES = 32;
export const MAX_REPORTED_NODES = 128;
export const MAX_NODE_ADDRESSES = 6;

const nodeSchema = z.object({
  /** Its name in Kubernetes. */
  name: z.string(),
  /** Null if no peer has annotated the Node. */
  id: nodeIdSchema.nullable(),
  /** The one that its cluster uses comes first. */
  addresses: z.array(z.ipv4()).max(MAX_NODE_ADDRESSES),
});
export type ReportedNode = z.infer<typeof nodeSchema>;

const portNumber = z.int().min(1).max(65_535);
const ofOffer = { offer: z.string(), version: z.int() };

const exportSchema = z.object({
  ...ofOffer,
  problem: z.string().nullable(),
  /** Empty while nothing is exposed. */
  ports: z
    .array(
      z.object({
        name: z.string().optional(),
        protocol: z.enum(["TCP", "UDP"]),
        appProtocol: z.string().optional(),
        port: portNumber,
        nodePort: portNumber,
      }),
    )
    .max(MAX_OFFERED_PORTS),
  sessionAffinity: z.string(),
  /** The names of the nodes that serve the ports. */
  nodes: z.array(z.string()),
  /** Set while a port leads nowhere yet: the names of some nodes that have still to filter it. */
  waitsFor: z.array(z.string()).optional(),
});
export type ExportReport = z.infer<typeof exportSchema>;

const importSchema = z.object({
  ...ofOffer,
  state: offerStateSchema,
  message: z.string().nullable(),
  addresses: z.array(z.ipv4()),
});
export type ImportReport = z.infer<typeof importSchema>;

const findingsSchema = z.object({
  clusterUid: z.string(),
  nodes: z.array(nodeSchema).max(MAX_REPORTED_NODES),
  exports: z.array(exportSchema),
  imports: z.array(importSchema),
});
type Findings = z.infer<typeof findingsSchema>;

const reportSchema = z.object({
  author: nodeIdSchema,
  publicKey: z.string(),
  /** Orders the reports of a cluster, also across leaders. */
  sequence: z.int(),
  findings: findingsSchema,
});
type SignedReport = z.infer<typeof reportSchema>;

/** What a cluster's leader has found. */
export interface Report extends Findings, Pick<SignedReport, "author" | "sequence"> {
  /** Whether its author still leads and is alive. */
  readonly isCurrent: boolean;
}

/** A leader's last report, under `OWN` in its own document. Only `text` is signed, so a term can end without the key. */
const recordSchema = z.object({ text: z.string(), signature: z.string().max(128), isLeading: z.boolean() });
type ReportRecord = z.infer<typeof recordSchema>;
export const reportsCollection = defineCollection({
  name: "service-offer-reports",
  backup: { omitted: "derived" },
  schema: recordSchema,
});

/** Finds the entry for exactly this version of an offer. */
export function entryFor<Entry extends ExportReport | ImportReport>(
  entries: readonly Entry[] | undefined,
  offer: Offer,
): Entry | undefined {
  return entries?.find((entry) => entry.offer === offer.key && entry.version === offer.version);
}

type ReportsComponents = Pick<OffersComponents, "documents" | "membership" | "nodes" | "now">;

/** Publishes this node's report, and reads those of others. A report counts by its signature, whatever its author claims to be. */
export class Reports {
  readonly #components: ReportsComponents;
  readonly #verified = new WeakMap<ReportRecord, SignedReport | undefined>();
  /** By public key. It outlives the record, so that hiding a report does not revive an older one. */
  readonly #newest = new Map<string, SignedReport>();

  constructor(components: ReportsComponents) {
    this.#components = components;
  }

  /** @returns the newest report that was signed with this key; undefined if there is none */
  of({ reportKey }: Pick<OfferSide, "reportKey">): Report | undefined {
    const published = this.#published().filter(({ report }) => report.publicKey === reportKey);
    for (const { report } of published) {
      if (report.sequence > (this.#newest.get(reportKey)?.sequence ?? -1))
        this.#newest.set(reportKey, report);
    }
    const newest = this.#newest.get(reportKey);
    if (newest === undefined) return undefined;
    const { author, findings, sequence } = newest;
    const isCurrent = published.some(
      (each) => each.isCurrent && each.report.author === author && each.report.sequence === sequence,
    );
    return { ...findings, author, sequence, isCurrent };
  }

  /** Whether a node claims to lead this cluster with another key. Anybody can, so it only serves to explain a silence. */
  hasOtherKey({ cluster, reportKey }: OfferSide): boolean {
    return this.#published().some(
      ({ isCurrent, report }) =>
        isCurrent && report.findings.clusterUid === cluster.uid && report.publicKey !== reportKey,
    );
  }

  /** Calls back when a report, or a node's liveness, has changed. */
  observe(listener: () => void): Unsubscribe {
    const { documents, membership } = this.#components;
    const subscriptions = new Subscriptions();
    const observed = new Set<NodeId>();
    const observeNewNodes = (): void => {
      for (const node of membership.all().filter((each) => !observed.has(each))) {
        observed.add(node);
        subscriptions.add(documents.node(node).collection(reportsCollection).observe(listener));
      }
    };
    observeNewNodes();
    subscriptions.add(membership.observe(observeNewNodes), membership.observe(listener));
    return () => subscriptions.end();
  }

  /** Writes a report, unless this node's current one says the same. @throws MeshError as `Collection.put` */
  async publish({ privateKey, publicKey }: ReportKey, findings: Findings): Promise<void> {
    const { nodes, now } = this.#components;
    const last = this.of({ reportKey: publicKey });
    const textOf = (sequence: number) =>
      JSON.stringify({ author: nodes.self, publicKey, sequence, findings });
    if (last?.isCurrent === true && this.#own.get(OWN)?.text === textOf(last.sequence)) return;
    // The time covers a predecessor whose last report has not arrived here.
    const text = textOf(Math.max(Math.floor(now()), (last?.sequence ?? 0) + 1));
    const signature = toBase64Url(signWith(privateKey, inDomain(DOMAIN, text)));
    await this.#own.put(OWN, { text, signature, isLeading: true });
  }

  /** The report stays, so that traffic and firewalls are not disturbed until the next leader has written one. */
  async endTerm(): Promise<void> {
    const record = this.#own.get(OWN);
    if (record?.isLeading === true) await this.#own.put(OWN, { ...record, isLeading: false });
  }

  withdraw(): Promise<void> {
    return this.#own.delete(OWN);
  }

  get #own() {
    return this.#components.documents.own.collection(reportsCollection);
  }

  #published(): { readonly report: SignedReport; readonly isCurrent: boolean }[] {
    const { documents, membership } = this.#components;
    return membership.all().flatMap((node) => {
      const record = documents.node(node).collection(reportsCollection).get(OWN);
      if (record === undefined) return [];
      if (!this.#verified.has(record)) this.#verified.set(record, verify(record));
      const report = this.#verified.get(record);
      return report?.author === node
        ? [{ report, isCurrent: record.isLeading && !isGone(membership, node) }]
        : [];
    });
  }
}

/** @returns undefined unless the report is well-formed, and signed with the key that it names */
function verify({ signature, text }: ReportRecord): SignedReport | undefined {
  let report: SignedReport;
  try {
    report = reportSchema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
  const publicKey = fromBase64Url(report.publicKey, PUBLIC_KEY_BYTES);
  return verifyEncodedSignature(publicKey, inDomain(DOMAIN, text), signature) ? report : undefined;
}
