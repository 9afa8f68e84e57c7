import type { NodeId } from "@pi-controller/schema";
import type { CallMessage } from "../mesh/call-message.ts";

type Fields = Readonly<Record<string, unknown>>;

/** Translates between a procedure and the request method that release 5d809ce uses for it. */
export interface EarlierMethod {
  /** The request method, such as `audit.query`. */
  readonly name: string;
  /** Whether this method replaces the procedure for that release. */
  standsFor(procedure: string): boolean;
  /** Converts that release's request. The result is validated like any other call. */
  callOf(payload: Fields, self: NodeId): Fields;
  /** Converts a call into the payload for that release. */
  payloadOf(call: CallMessage): Fields;
  /** Converts that release's response, if the format differs. */
  outputOf?(answer: unknown, node: NodeId): unknown;
}
