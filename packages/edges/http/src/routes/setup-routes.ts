import {
  type BackupPreview,
  type BackupPreviewRequest,
  backupPreviewRequestSchema,
  backupPreviewSchema,
  piLoginSchema,
  restoreRequestSchema,
  revealedCodeSchema,
  sessionStatusSchema,
  setupRequestSchema,
  setupResultSchema,
} from "@pi-controller/schema";
import type { SetupUseCases } from "@pi-controller/trust";
import type { Caller } from "../access/caller.ts";
import { type Route, route } from "./route.ts";
import { percentDecoded } from "./router.ts";
import { SESSION_PATH } from "./session-routes.ts";

/** Strangers may send this much, sixteen at a time, and it must fit in the memory of a Pi Zero 2 W. */
const MAX_RESTORE_BYTES = 2.2 * 1024 ** 2;
/** The largest backup, as JSON. Only for a caller who sends the set-up code in a header. */
const MAX_LARGE_RESTORE_BYTES = 25 * 1024 ** 2;

export interface UnclaimedUseCases extends SetupUseCases {
  /** Decrypts a backup, and changes nothing. @throws MeshError INVALID_ARGUMENT naming `backup` or `key` */
  previewBackup(request: Omit<BackupPreviewRequest, "code">): Promise<BackupPreview>;
}

/** The routes of an unclaimed node. */
export function setupRoutes({ setup }: { readonly setup: UnclaimedUseCases }): readonly Route[] {
  return [
    route({
      method: "GET",
      path: SESSION_PATH,
      operationId: "sessionGet",
      tag: "session",
      summary: "Show this node",
      access: "public",
      answers: { 200: { description: "The node, which is not set up yet", body: sessionStatusSchema } },
      handle: ({ caller }) => ({ status: 200, body: setup.status(caller.origin) }),
    }),
    route({
      method: "POST",
      path: "/api/v2/setup/code",
      isInternal: true,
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
      path: "/api/v2/setup",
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
    ...restoreRoutes(setup),
  ];
}

function restoreRoutes(setup: UnclaimedUseCases): readonly Route[] {
  const withBackup = {
    method: "POST",
    tag: "enrolment",
    description: "For a backup of more than 2 MB, also send the set-up code as `Authorization: Bearer CODE`.",
    access: "public",
    maxBodyBytes: MAX_RESTORE_BYTES,
    maxLargeBodyBytes({ origin }: Caller, authorization: string | undefined) {
      const code = setupCodeIn(authorization);
      if (code === undefined) return MAX_RESTORE_BYTES;
      setup.checkCode(code, origin);
      return MAX_LARGE_RESTORE_BYTES;
    },
    errors: ["FAILED_PRECONDITION"],
  } as const;
  return [
    route({
      ...withBackup,
      path: "/api/v2/setup/preview-backup",
      isInternal: true,
      operationId: "previewBackup",
      summary: "Show which mesh and nodes a backup contains, before restoring it",
      action: "preview backup",
      body: backupPreviewRequestSchema,
      answers: { 200: { description: "The backup's mesh and nodes", body: backupPreviewSchema } },
      async handle({ body, caller }) {
        setup.checkCode(body.code, caller.origin);
        return { status: 200, body: await setup.previewBackup(body) };
      },
    }),
    route({
      ...withBackup,
      path: "/api/v2/setup/restore",
      operationId: "restoreMesh",
      summary: "Create a mesh from a backup, with this node as its first",
      action: "restore mesh",
      body: restoreRequestSchema,
      answers: { 201: { description: "The mesh was created", body: setupResultSchema } },
      handle: async ({ body, caller }) => ({ status: 201, body: await setup.restore(body, caller.origin) }),
    }),
  ];
}

function setupCodeIn(authorization = ""): string | undefined {
  const [, code] = /^Bearer +([\w.~%-]+)$/i.exec(authorization) ?? [];
  return code && percentDecoded(code);
}
