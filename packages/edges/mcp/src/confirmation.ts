import { createHash } from "node:crypto";
import {
  type CallToolRequest,
  type InputRequiredResult,
  inputRequired,
  type RequestId,
} from "@modelcontextprotocol/server";
import * as z from "zod";
import { visible } from "./answer.ts";
import type { Mesh } from "./mesh.ts";
import type { OwnPlans, Plan } from "./plans.ts";

type Question = ReturnType<typeof questionOf>;
type ToolCall = CallToolRequest["params"];

/**
 * How to ask the user. Since 2026-07-28, a call ends with the question, and the client repeats it with the reply. Before, the
 * call sends the question and waits.
 */
export type AskUser = "input-required" | ((question: Question, call: RequestId) => Promise<unknown>);

const agreementSchema = z.object({
  action: z.literal("accept"),
  content: z.object({ confirm: z.literal(true) }),
});

export function questionOf({ details, title }: Plan) {
  return {
    method: "elicitation/create" as const,
    params: {
      mode: "form" as const,
      message: visible([title, ...details].join("\n")),
      requestedSchema: {
        type: "object" as const,
        properties: { confirm: { type: "boolean" as const, title: "Apply this change" } },
        required: ["confirm"],
      },
    },
  };
}

/** Applies a plan if the user's reply is a clear yes. */
export async function applyIfAgreed(plan: Plan, reply: unknown, mesh: Mesh): Promise<object> {
  if (agreementSchema.safeParse(reply).success) return apply(plan, mesh);
  return { changed: false, reason: "The user did not confirm. Do not try again unless they ask." };
}

export async function apply(plan: Plan, mesh: Mesh): Promise<object> {
  return { changed: true, applied: plan.title, ...(await plan.apply(mesh)) };
}

/** Ends a call with the question. Only a repetition of exactly that call can take the plan. */
export function requireInput(plan: Plan, call: ToolCall, plans: OwnPlans): InputRequiredResult {
  const requestState = plans.add(plan, bindingOf(call));
  return inputRequired({ inputRequests: { confirmation: questionOf(plan) }, requestState });
}

export function bindingOf(call: ToolCall): string {
  return createHash("sha256")
    .update(JSON.stringify([call.name, call.arguments]))
    .digest("base64");
}
