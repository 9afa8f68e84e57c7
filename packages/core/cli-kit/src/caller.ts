import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type * as z from "zod";

export interface Caller {
  /** Calls a procedure as the logged-in user. @throws MeshError */
  call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
  ): Promise<z.output<Output>>;
}
