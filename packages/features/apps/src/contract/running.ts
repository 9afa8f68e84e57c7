import { operationViewSchema } from "@pi-controller/operations/contract";
import { LARGE_BODY_BYTES, procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, passwordSchema, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { appPath, instanceSchema } from "./named.ts";
import { serviceNameSchema } from "./settings.ts";
import { appLogLineSchema, appNodeSchema } from "./views.ts";

const nodePath = "/api/v2/nodes/{node}/apps";
const onNodeSchema = z.strictObject({ node: nodeIdSchema.describe("The node") });
const serviceSchema = instanceSchema.extend({
  service: serviceNameSchema.optional().describe("Which service"),
});
const cellsSchema = z.int().min(1).max(1_000);

export const restartApp = procedure({
  name: "apps.restart",
  summary: "Restart an app, or one of its services",
  input: serviceSchema,
  output: z.null(),
  right: { verb: "update", resource: "apps", name: "name" },
  changes: "state",
  isUntimed: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path: `${appPath}/restart` },
});

export const readAppLogs = procedure({
  name: "apps.logs",
  summary: "Show the merged logs of an app's services",
  input: serviceSchema.extend({
    since: timestampSchema.optional().describe("Only lines from this time on"),
    cursor: z.string().max(2_048).optional().describe("Continue after the response that had this cursor"),
    limit: z.int().min(1).max(1_000).default(200).describe("The most lines to return"),
  }),
  output: z.object({
    items: z.array(appLogLineSchema),
    cursor: z.string(),
    unreachable: z.array(nodeIdSchema),
  }),
  right: { verb: "get", resource: "app-contents", name: "name" },
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "GET", path: `${appPath}/logs` },
});

export const openAppShell = procedure({
  name: "apps.shell",
  summary: "Open a shell in one of an app's containers",
  description: "Returns a terminal, so it also needs the right to open terminals on the node.",
  input: serviceSchema.extend({
    columns: cellsSchema.describe("The width of the window"),
    rows: cellsSchema.describe("The height of the window"),
    password: passwordSchema,
  }),
  output: z.object({ node: nodeIdSchema, id: ulidSchema, key: z.string() }),
  right: { verb: "create", resource: "app-contents", name: "name" },
  changes: "configuration",
  idempotency: "none",
  isUntimed: true,
  errors: ["NOT_FOUND", "UNAVAILABLE", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  http: { method: "POST", path: `${appPath}/shell` },
});

const wordSchema = z
  .string()
  .max(32_768)
  .refine((word) => !word.includes("\0"), "must not contain a NUL character");
const argvSchema = z.array(wordSchema).max(256);
const commandSchema = serviceSchema.extend({
  user: wordSchema.optional().describe("Run as this user of the container"),
  workdir: wordSchema.optional().describe("Run in this folder of the container"),
  size: z
    .strictObject({ columns: openAppShell.input.shape.columns, rows: openAppShell.input.shape.rows })
    .optional()
    .describe("The size of a pseudo-terminal. Without one, input and output are piped"),
  password: passwordSchema,
});
const RETURNS_TERMINAL =
  "Returns a terminal, which carries the input, output and exit code. So it also needs the right to open terminals on the node.";

export const execInApp = procedure({
  name: "apps.exec",
  summary: "Run a command in one of an app's running containers",
  description: RETURNS_TERMINAL,
  input: commandSchema.extend({ command: argvSchema.min(1).describe("The program and its arguments") }),
  output: openAppShell.output,
  right: { verb: "create", resource: "app-contents", name: "name" },
  changes: "configuration",
  idempotency: "none",
  isUntimed: true,
  errors: ["NOT_FOUND", "UNAVAILABLE", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  http: { method: "POST", path: `${appPath}/exec`, maxBodyBytes: LARGE_BODY_BYTES },
});

export const runInApp = procedure({
  name: "apps.run",
  summary: "Run a command in a new, temporary container of an app",
  description: RETURNS_TERMINAL,
  input: commandSchema.extend({
    command: argvSchema.describe("Replaces the service's command, unless it is empty"),
  }),
  output: openAppShell.output,
  right: { verb: "create", resource: "app-contents", name: "name" },
  changes: "configuration",
  idempotency: "none",
  isUntimed: true,
  errors: ["NOT_FOUND", "UNAVAILABLE", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  http: { method: "POST", path: `${appPath}/run`, maxBodyBytes: LARGE_BODY_BYTES },
});

export const inspectAppNode = procedure({
  name: "apps.node",
  summary: "Show whether a node can run apps, its other containers and its kept data",
  input: onNodeSchema,
  output: appNodeSchema,
  right: { verb: "list", resource: "apps" },
  at: ({ node }) => node,
  isUntimed: true,
  isSlow: true,
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "GET", path: nodePath },
});

export const setUpAppNode = procedure({
  name: "apps.setup",
  summary: "Install Docker, Compose, Caddy and restic on a node",
  description: "Uses the programs that are already there. The node's owner must have allowed apps.",
  input: onNodeSchema,
  output: operationViewSchema,
  right: { verb: "create", resource: "apps" },
  changes: "configuration",
  isUntimed: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path: `${nodePath}/setup`, status: 202 },
});

export const discardAppData = procedure({
  name: "apps.discard",
  summary: "Delete data that a node has set aside",
  input: onNodeSchema.extend({ id: ulidSchema.describe("The id of the kept data") }),
  output: z.null(),
  right: { verb: "delete", resource: "apps" },
  changes: "configuration",
  effect: "destructive",
  at: ({ node }) => node,
  isUntimed: true,
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "DELETE", path: `${nodePath}/kept-data/{id}` },
});
