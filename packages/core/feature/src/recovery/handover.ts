import type { CallContext, Procedures } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { Task, TaskSource } from "./steps.ts";

/**
 * Something that passes from an old node to its replacement, and that no backup part can move, such as its role in a cluster.
 * If a part has `compare`, give it an `ofNode` instead.
 */
export interface Handover<Saved = unknown> extends Omit<TaskSource, "tasks"> {
  /** Validates the result of `save`. It has to accept whatever a stored record may hold. */
  readonly schema?: z.ZodType<Saved>;
  /** Reads the JSON data that a revocation would delete. It must not wait for another node, which would delay the revocation. */
  save?(node: NodeId): Saved | undefined | Promise<Saved | undefined>;
  /** Lists what is still to do, and changes nothing. It is called for the plan, and before each attempt. */
  tasks(request: HandoverRequest, saved: Saved | undefined): readonly Task[] | Promise<readonly Task[]>;
  /** Says what cannot be brought back, and what people have to do. */
  remarks?(
    request: HandoverRequest,
    saved: Saved | undefined,
  ): readonly string[] | Promise<readonly string[]>;
}

export interface HandoverRequest {
  readonly oldNode: NodeId;
  readonly oldName: string;
  readonly newNode: NodeId;
  /** Whether somebody else may have the old card. */
  readonly stolen: boolean;
  readonly keepName: boolean;
  /** Calls through the gateway, so that each change is authorized and audited. */
  readonly calls: Pick<Procedures, "call">;
  /** The user's call, with which all changes are made. */
  readonly call: CallContext;
  /** Undefined for the plan. See `requirePassword`. */
  readonly password?: string | undefined;
}
