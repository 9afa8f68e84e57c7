import type { Feature, FeatureContext, SignedRecord, SignedRecordSource } from "@pi-controller/feature";
import type { OpenedSecret } from "@pi-controller/feature/secrets";
import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { FormerNodes } from "./records.ts";

/** A node's sealed copy of a secret. A replacement only passes its other fields on. */
export type SealedCopy = Pick<OpenedSecret, "digest" | "piece">;

export interface SealedCopiesPort {
  copiesAt(node: NodeId): readonly SealedCopy[];
  /** Skips the copies that do not open. @throws MeshError PERMISSION_DENIED unless the caller is an admin */
  open(copies: readonly SealedCopy[], password: string, call: CallContext): Promise<readonly OpenedSecret[]>;
}

/** The mesh's list of signed records, as `pictl security signatures` shows it. */
export interface SignatureListPort {
  idOf(source: SignedRecordSource, record: SignedRecord): Promise<string>;
  /** The records that the caller may sign. */
  list(call: CallContext): Promise<readonly ListedSignature[]>;
  /** @returns why the record was not renewed; undefined after a success */
  renew(id: string, call: CallContext): Promise<string | undefined>;
  /** The node and the credential with which a signature was made; undefined if it is malformed. */
  originOf(signature: string): { readonly node: NodeId; readonly cred: string } | undefined;
}

export interface ListedSignature {
  readonly id: string;
  readonly description: string;
  /** Whether this node has ever found it validly signed. */
  readonly verified: boolean;
}

export interface ReplacementPorts {
  /** For their handovers, backup parts and signed records. Called only after the member is assembled. */
  readonly features: () => readonly Pick<Feature, "backupParts" | "handovers" | "signedRecords">[];
  /** Calls through the gateway, so that each change is authorized and audited. */
  readonly auditedCalls: FeatureContext["calls"];
  readonly sealedCopies: SealedCopiesPort;
  readonly signatureList: SignatureListPort;
  readonly revoke: (
    request: { id: NodeId; reason: string; retired: boolean; password: string },
    call: CallContext,
  ) => Promise<unknown>;
  /** Certifies the nodes that are waiting for it. @throws MeshError PERMISSION_DENIED unless the caller is an admin */
  readonly certify: (password: string, call: CallContext) => Promise<void>;
}

export type ReplacementContext = Pick<
  FeatureContext,
  | "calls"
  | "clock"
  | "confirm"
  | "documents"
  | "logger"
  | "membership"
  | "nodes"
  | "now"
  | "operations"
  | "random"
  | "roster"
  | "signatures"
  | "trust"
>;

export interface ReplacementComponents extends ReplacementContext, ReplacementPorts {
  readonly records: FormerNodes;
}
