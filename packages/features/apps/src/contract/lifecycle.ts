import { operationViewSchema } from "@pi-controller/operations/contract";
import { LARGE_BODY_BYTES, procedure } from "@pi-controller/procedures/contract";
import { resourceRevisionSchema } from "@pi-controller/procedures/resource";
import { HOUR_MS, passwordSchema } from "@pi-controller/schema";
import * as z from "zod";
import { appPath, namedSchema } from "./named.ts";
import { appFilesSchema, appPathSchema, appRequestSchema, projectSchema } from "./settings.ts";
import { appPlanSchema, appSummarySchema, appViewSchema } from "./views.ts";

const saveDataSchema = z
  .boolean()
  .default(true)
  .describe("Copy the data first. Without a copy, a rollback brings back only the files and images");

export const listApps = procedure({
  name: "apps.list",
  summary: "List the apps on nodes and in clusters",
  input: z.strictObject({}),
  output: z.object({ items: z.array(appSummarySchema) }),
  right: { verb: "list", resource: "apps" },
  http: { method: "GET", path: "/api/v2/apps" },
});

export const getApp = procedure({
  name: "apps.get",
  summary: "Show an app and the health of its services",
  input: namedSchema,
  output: appViewSchema,
  right: { verb: "get", resource: "apps", name: "name" },
  isRevised: true,
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: appPath },
});

export const getAppFiles = procedure({
  name: "apps.files",
  summary: "Show an app's files, except those with secrets",
  input: namedSchema,
  output: projectSchema.extend({
    files: appFilesSchema,
    secretFiles: z.array(appPathSchema).describe("The files that were left out, such as .env"),
  }),
  right: { verb: "get", resource: "app-contents", name: "name" },
  isSecret: true,
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "GET", path: `${appPath}/files` },
});

export const listAppVariables = procedure({
  name: "apps.variables",
  summary: "List the names of an app's variables",
  description: "Covers .env and the files of env_file. Values are never shown.",
  input: namedSchema,
  output: z.object({
    items: z.array(z.object({ name: z.string(), file: appPathSchema, isEmpty: z.boolean() })),
  }),
  right: { verb: "create", resource: "apps" },
  effect: "read",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "GET", path: `${appPath}/variables` },
});

export const planApp = procedure({
  name: "apps.plan",
  summary: "Show what deploying a Compose file would do",
  input: appRequestSchema.extend({
    saveData: saveDataSchema
      .unwrap()
      .optional()
      .describe("False plans a change that does not copy the data first"),
  }),
  output: appPlanSchema,
  right: { verb: "create", resource: "apps" },
  effect: "read",
  isUntimed: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${appPath}/plan`, maxBodyBytes: LARGE_BODY_BYTES },
});

export const deployApp = procedure({
  name: "apps.up",
  summary: "Deploy a Compose file, or change an app",
  description:
    "Nothing changes if the plan has a refusal. A change saves the data first, and is rolled back if the app does not become healthy.",
  input: appRequestSchema.extend({
    saveData: saveDataSchema,
    password: passwordSchema
      .optional()
      .describe("An admin's password, to get a certificate for a new app's name"),
  }),
  output: operationViewSchema,
  right: { verb: "create", resource: "apps" },
  changes: "configuration",
  idempotency: "none",
  isUntimed: true,
  isRevised: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "PUT", path: appPath, status: 202, maxBodyBytes: LARGE_BODY_BYTES },
});

export const updateApp = procedure({
  name: "apps.update",
  summary: "Update an app to the newest images of its tags",
  description: "Saves the data first, and rolls back if the app does not become healthy.",
  input: namedSchema.extend({ saveData: saveDataSchema }),
  output: operationViewSchema,
  right: { verb: "create", resource: "apps" },
  changes: "configuration",
  isUntimed: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path: `${appPath}/update`, status: 202 },
});

/** Whether an undo takes the data back without being told to. @param ageMs the time since that data was saved */
export function isUndoneWithData(ageMs: number): boolean {
  return ageMs <= HOUR_MS;
}

export const getAppHistory = procedure({
  name: "apps.history",
  summary: "List the latest changes of an app, newest first",
  description: "Starting, stopping and moving it are changes too. Its files are shown as their digest.",
  input: namedSchema,
  output: z.object({ items: z.array(resourceRevisionSchema) }),
  right: getApp.right,
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${appPath}/history` },
});

export const undoApp = procedure({
  name: "apps.undo",
  summary: "Return an app to its previous revision",
  description:
    "Within an hour of the change, the data goes back too. After that, the call is refused unless `keepData` is given.",
  input: namedSchema.extend({
    keepData: z
      .boolean()
      .optional()
      .describe("Whether to keep using the current data, or set it aside and return to the earlier data"),
  }),
  output: operationViewSchema,
  right: { verb: "create", resource: "apps" },
  changes: "configuration",
  effect: "destructive",
  isUntimed: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path: `${appPath}/undo`, status: 202 },
});

export const certifyApp = procedure({
  name: "apps.certify",
  summary: "Get a certificate for an app's name from the mesh's authority",
  input: namedSchema.extend({ password: passwordSchema }),
  output: operationViewSchema,
  right: { verb: "create", resource: "apps" },
  changes: "configuration",
  idempotency: "none",
  isUntimed: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path: `${appPath}/certify`, status: 202 },
});

export const startApp = procedure({
  name: "apps.start",
  summary: "Start a stopped app",
  input: namedSchema,
  output: appViewSchema,
  right: { verb: "update", resource: "apps", name: "name" },
  changes: "state",
  isUntimed: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path: `${appPath}/start` },
});

export const stopApp = procedure({
  name: "apps.stop",
  summary: "Stop an app until it is started again",
  input: namedSchema,
  output: appViewSchema.extend({
    remarks: z
      .array(z.string())
      .optional()
      .describe("The other apps and containers that can no longer reach it"),
  }),
  right: { verb: "update", resource: "apps", name: "name" },
  changes: "state",
  isUntimed: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path: `${appPath}/stop` },
});

export const deleteApp = procedure({
  name: "apps.delete",
  summary: "Delete an app, and keep its data",
  input: namedSchema.extend({
    deleteData: z.boolean().default(false).describe("Also delete its volumes and folders. Backups stay"),
  }),
  output: operationViewSchema,
  right: { verb: "delete", resource: "apps", name: "name" },
  changes: "configuration",
  effect: "destructive",
  isUntimed: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "DELETE", path: appPath, status: 202 },
});
