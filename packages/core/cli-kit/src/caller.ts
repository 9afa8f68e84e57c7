import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type * as z from "zod";

export interface CallOptions {
  /** The call fails with DEADLINE_EXCEEDED after this time; 30 s by default. */
  readonly timeoutMs?: number;
  /** The call fails with CANCELLED when this aborts. */
  readonly signal?: AbortSignal;
}

export interface Caller {
  /** Calls a procedure as the logged-in user. @throws MeshError */
  call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    options?: CallOptions,
  ): Promise<z.output<Output>>;
}
