import {
  type RecoveryRequest,
  type RecoveryResult,
  recoveryRequestSchema,
  recoveryResultSchema,
} from "@pi-controller/schema";
import type { RequestOrigin } from "@pi-controller/trust";
import { type Route, route } from "./route.ts";

export interface RecoveryPort {
  recover(request: RecoveryRequest, origin: RequestOrigin): Promise<RecoveryResult>;
}

export function recoveryRoute(recovery: RecoveryPort): Route {
  return route({
    method: "POST",
    path: "/api/v2/recovery",
    operationId: "recoverAdmin",
    tag: "session",
    summary: "Reset an admin's password and second factor, with the emergency kit and this node's reset code",
    description:
      "The admin's sessions, API tokens and client certificates end. The jobs, rules and settings that they signed keep working.",
    access: "public",
    action: "recover admin",
    body: recoveryRequestSchema,
    answers: { 200: { description: "The admin who was reset", body: recoveryResultSchema } },
    errors: ["FAILED_PRECONDITION"],
    async handle({ body, caller, nameTarget }) {
      const result = await recovery.recover(body, caller.origin);
      nameTarget(result.userName);
      return { status: 200, body: result };
    },
  });
}
