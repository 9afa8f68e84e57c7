import {
  restoreRequestSchema,
  sessionStatusSchema,
  setupRequestSchema,
  setupResultSchema,
} from "@pi-controller/schema";
import type { SetupUseCases } from "@pi-controller/trust";
import { type Route, route } from "./route.ts";
import { percentDecoded } from "./router.ts";
import { SESSION_PATH } from "./session-routes.ts";

/** Anybody may send so much, sixteen at a time: it has to fit into the memory of a Pi Zero 2 W. */
const MAX_RESTORE_BYTES = 2.2 * 1024 ** 2;
/** Those who know the set-up code, and say so before they send it: the largest backup, as JSON. */
const MAX_LARGE_RESTORE_BYTES = 25 * 1024 ** 2;

/** What a node that belongs to no mesh answers, and nothing else. */
export function setupRoutes({ setup }: { readonly setup: SetupUseCases }): readonly Route[] {
  return [
    route({
      method: "GET",
      path: SESSION_PATH,
      operationId: "getSession",
      tag: "session",
      summary: "Show this node",
      access: "public",
      answers: { 200: { description: "The node, unclaimed", body: sessionStatusSchema } },
      handle: ({ caller }) => ({ status: 200, body: setup.status(caller.origin) }),
    }),
    route({
      method: "POST",
      path: "/api/v1/setup",
      operationId: "setUp",
      tag: "enrolment",
      summary: "Create a mesh with this node and its first admin",
      access: "public",
      action: "create mesh",
      body: setupRequestSchema,
      answers: { 201: { description: "The mesh is created", body: setupResultSchema } },
      errors: ["FAILED_PRECONDITION"],
      handle: async ({ body, caller }) => ({ status: 201, body: await setup.setUp(body, caller.origin) }),
    }),
    route({
      method: "POST",
      path: "/api/v1/setup/restore",
      operationId: "restoreMesh",
      tag: "enrolment",
      summary: "Create a mesh from a backup, with this node as its first",
      description:
        "A backup of more than 2 MB is taken from those who also send the set-up code as `Authorization: Bearer CODE`.",
      access: "public",
      action: "restore mesh",
      body: restoreRequestSchema,
      maxBodyBytes: MAX_RESTORE_BYTES,
      maxLargeBodyBytes({ origin }, authorization) {
        const code = setupCodeIn(authorization);
        if (code === undefined) return MAX_RESTORE_BYTES;
        setup.checkCode(code, origin);
        return MAX_LARGE_RESTORE_BYTES;
      },
      answers: { 201: { description: "The mesh is created", body: setupResultSchema } },
      errors: ["FAILED_PRECONDITION"],
      handle: async ({ body, caller }) => ({ status: 201, body: await setup.restore(body, caller.origin) }),
    }),
  ];
}

function setupCodeIn(authorization = ""): string | undefined {
  const [, code] = /^Bearer +([\w.~%-]+)$/i.exec(authorization) ?? [];
  return code && percentDecoded(code);
}
