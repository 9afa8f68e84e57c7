import type { Tool as ToolDefinition } from "@modelcontextprotocol/server";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import * as z from "zod";
import type { Mesh } from "./mesh.ts";
import type { OwnPlans, Plan } from "./plans.ts";

interface ToolBase<Input extends z.ZodObject> {
  readonly name: string;
  /** The model reads it in every conversation, so keep it short. */
  readonly description: string;
  readonly input: Input;
  /** The tool is offered to callers who may use at least one of these. */
  readonly needs: readonly ProcedureDefinition[];
  /** The input to advertise, if some choices depend on the caller's rights. */
  inputFor?(mesh: Mesh): z.ZodObject;
}

/** A tool that changes nothing. */
export interface ReadTool<Input extends z.ZodObject = z.ZodObject> extends ToolBase<Input> {
  read(input: z.output<Input>, mesh: Mesh, plans: OwnPlans): Promise<object>;
}

/** A tool that changes something. It only makes the plan; the server applies that once it is confirmed. */
export interface ChangeTool<Input extends z.ZodObject = z.ZodObject> extends ToolBase<Input> {
  plan(input: z.output<Input>, mesh: Mesh, plans: OwnPlans): Promise<Plan>;
  /** Calling it is the confirmation, if the client cannot ask its user. */
  readonly confirms?: true;
  /** Whether the call switches an output off, so that no limit may refuse it. */
  turnsOff?(input: z.output<Input>, plans: OwnPlans): boolean;
}

export type Tool = ReadTool | ChangeTool;

/** Defines a tool, inferring the type of its input. */
export function tool<Input extends z.ZodObject>(definition: ReadTool<Input> | ChangeTool<Input>): Tool {
  return definition;
}

export function isOffered({ needs }: Pick<Tool, "needs">, mesh: Mesh): boolean {
  return needs.some((procedure) => mesh.allows(procedure));
}

/** Some clients send `null` for each argument that the model left out. No tool gives `null` a meaning. */
export function givenArguments(sent: Readonly<Record<string, unknown>> = {}): Record<string, unknown> {
  return Object.fromEntries(Object.entries(sent).filter(([, value]) => value !== null));
}

/** Describes a tool for `tools/list`. */
export function definitionOf(described: Tool, mesh: Mesh): ToolDefinition {
  const { $schema: _dialect, ...schema } = z.toJSONSchema(described.inputFor?.(mesh) ?? described.input, {
    io: "input",
  });
  return {
    name: described.name,
    description: described.description,
    inputSchema: schema as ToolDefinition["inputSchema"],
    annotations: "read" in described ? { readOnlyHint: true } : { destructiveHint: true },
  };
}
