import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { NodeView } from "@pi-controller/schema";
import type * as z from "zod";
import type { NameLookup } from "./name-catalog.ts";

export interface Caller {
  /** Calls a procedure as the logged-in user. @throws MeshError */
  call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
  ): Promise<z.output<Output>>;
}

/** Port: the mesh that the user is logged in to. All methods throw MeshError. */
export interface Mesh extends Caller {
  readonly names: NameLookup;
  nodes(): Promise<readonly NodeView[]>;
  /** @returns the ids of the nodes that have all these labels. @throws MeshError NOT_FOUND if there are none */
  selectNodes(selector: readonly string[]): Promise<readonly string[]>;
  userName(): Promise<string | undefined>;
}
