import {
  piLoginSchema,
  restoreRequestSchema,
  revealedCodeSchema,
  sessionStatusSchema,
  setupRequestSchema,
  setupResultSchema,
} from "@pi-controller/schema";
import type { SetupUseCases } from "@pi-controller/trust";
import { type Route, route } from "./route.ts";
import { percentDecoded } from "./router.ts";
import { SESSION_PATH } from "./session-routes.ts";

/** Strangers may send this much, sixteen at a time, and it must fit in the memory of a Pi Zero 2 W. */
const MAX_RESTORE_BYTES = 2.2 * 1024 ** 2;
/** The largest backup, as JSON. Only for a caller who sends the set-up code in a header. */
const MAX_LARGE_RESTORE_BYTES = 25 * 1024 ** 2;

/** The routes of an unclaimed node. */
export function setupRoutes({ setup }: { readonly setup: SetupUseCases }): readonly Route[] {
  return [
    route({
      method: "GET",
      path: SESSION_PATH,
      operationId: "getSession",
      tag: "session",
      summary: "Show this node",
      access: "public",
      answers: { 200: { description: "The node, which is not set up yet", body: sessionStatusSchema } },
      handle: ({ caller }) => ({ status: 200, body: setup.status(caller.origin) }),
    }),
    route({
      method: "POST",
      path: "/api/v1/setup/code",
      operationId: "revealSetupCode",
      tag: "enrolment",
      summary: "Get the set-up code for the user and password that you gave Raspberry Pi Imager",
      access: "public",
      action: "get set-up code",
      body: piLoginSchema,
      answers: { 200: { description: "This node's set-up code", body: revealedCodeSchema } },
      errors: ["FAILED_PRECONDITION"],
      handle: async ({ body, caller }) => ({
        status: 200,
        body: await setup.revealCode(body, caller.origin),
      }),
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
      answers: { 201: { description: "The mesh was created", body: setupResultSchema } },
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
        "For a backup of more than 2 MB, also send the set-up code as `Authorization: Bearer CODE`.",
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
      answers: { 201: { description: "The mesh was created", body: setupResultSchema } },
      errors: ["FAILED_PRECONDITION"],
      handle: async ({ body, caller }) => ({ status: 201, body: await setup.restore(body, caller.origin) }),
    }),
  ];
}

function setupCodeIn(authorization = ""): string | undefined {
  const [, code] = /^Bearer +([\w.~%-]+)$/i.exec(authorization) ?? [];
  return code && percentDecoded(code);
}
