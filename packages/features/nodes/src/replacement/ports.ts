import type { FeatureContext } from "@pi-controller/feature";
import type { Vault } from "@pi-controller/feature/state";
import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type * as z from "zod";

/** One kind of thing that passes from an old node to a new one, such as its devices. */
export interface Handover<Saved = unknown> {
  /** Identifies its data and its steps in stored replacements, so it must never change. */
  readonly name: string;
  /** Validates the result of `save`. */
  readonly schema?: z.ZodType<Saved>;
  /** Whether each task needs those before it. */
  readonly isOrdered?: boolean;
  /** Reads the JSON data that a revocation would delete. It must not wait for another node, which would delay the revocation. */
  save?(node: NodeId): Saved | undefined | Promise<Saved | undefined>;
  /** Lists what is still to do, and changes nothing. It is called for the plan, and before each attempt. */
  tasks(request: HandoverRequest, saved: Saved | undefined): readonly Task[] | Promise<readonly Task[]>;
  /** Says what cannot be brought back. */
  remarks?(request: HandoverRequest, saved: Saved | undefined): readonly string[];
}

export interface HandoverRequest {
  readonly oldNode: NodeId;
  readonly oldName: string;
  readonly newNode: NodeId;
  readonly stolen: boolean;
  readonly keepName: boolean;
  /** The user's call, with which all changes are made. */
  readonly call: CallContext;
}

export interface Task {
  /** Unique within its handover. */
  readonly key: string;
  readonly title: string;
  /** Why it cannot be done now, and what to do about that. */
  readonly problem?: string | undefined;
  /** The subject of its operation. Any operation that is running on it has to end first. */
  readonly subject?: string;
  /**
   * @param password returns the user's password, which is forgotten once an operation has to be waited for
   * @returns the id of the operation that does the rest, if there is one
   */
  run(password: () => string): Promise<string | void>;
}

export interface ReplacementPorts {
  /** In the order in which they run, after the old node was revoked. */
  readonly handovers: () => Promise<readonly Handover[]>;
  readonly revoke: (
    request: { id: NodeId; reason: string; password: string },
    call: CallContext,
  ) => Promise<unknown>;
  /** Creates a short-lived API token of the caller, with which the new node can continue. */
  readonly createToken: (
    request: { name: string; password: string },
    call: CallContext,
  ) => Promise<{ readonly token: string }>;
  /** @throws MeshError UNAUTHENTICATED if the token has expired or was revoked */
  readonly callWith: (token: string, correlationId: string) => Promise<CallContext>;
  /** Whether revoking a node would end the login behind a signature. */
  readonly isSignedThrough: (signature: string, node: NodeId) => boolean;
}

export type ReplacementContext = Pick<
  FeatureContext,
  | "calls"
  | "clock"
  | "confirm"
  | "documents"
  | "logger"
  | "network"
  | "nodes"
  | "now"
  | "operations"
  | "random"
  | "roster"
  | "signatures"
  | "trust"
> & { readonly vault: Vault };
