// A terminal on a node. Both directions are byte streams with offsets, so any request can be repeated safely.
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, passwordSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";

/** Small enough for the runner to accept all of it or none. */
export const MAX_TERMINAL_INPUT_BYTES = 1_536;
/** The capacity of a pipe on Linux. */
export const MAX_PIPED_INPUT_BYTES = 64 * 1024;
const MAX_TERMINAL_OUTPUT_BYTES = 256 * 1024;
export const MAX_TERMINAL_CELLS = 1_000;

const base64Schema = (maxBytes: number) => z.base64().max(Math.ceil(maxBytes / 3) * 4);
const cellsSchema = z.int().min(1).max(MAX_TERMINAL_CELLS);
const offsetSchema = z.int().min(0);

export const terminalSizeSchema = z.strictObject({
  columns: cellsSchema.describe("Width in characters"),
  rows: cellsSchema.describe("Height in lines"),
});
export type TerminalSize = z.infer<typeof terminalSizeSchema>;

export const terminalSessionSchema = z.strictObject({
  node: nodeIdSchema.describe("The node that runs the shell"),
  id: ulidSchema.describe("The id of the terminal"),
  key: z
    .string()
    .regex(/^[\w-]{43}$/, "must be the key that was returned when the terminal was opened")
    .describe("The secret that was returned when the terminal was opened"),
});
export type TerminalSession = z.infer<typeof terminalSessionSchema>;

export const terminalEndSchema = z.object({
  reason: z.enum(["exited", "closed", "idle", "disconnected", "time-limit", "out-of-memory", "lost"]),
  /** Null unless the shell exited by itself. */
  exitCode: z.int().nullable(),
});
export type TerminalEnd = z.infer<typeof terminalEndSchema>;

/** Completes the sentence "The terminal ended because ...". */
export const terminalEndReasons: Readonly<Record<TerminalEnd["reason"], string>> = {
  exited: "the shell exited",
  closed: "it was closed",
  idle: "it was idle for too long",
  disconnected: "its client was disconnected",
  "time-limit": "it reached its time limit",
  "out-of-memory": "it ran out of memory",
  lost: "the node stopped it",
};

/** Every request needs it, so a user who loses the right loses their open terminals too. */
export const terminalRight = { verb: "create", resource: "terminals", name: "node" } as const;
const terminals = "/api/v2/nodes/{node}/terminals";

export const openTerminal = procedure({
  name: "terminals.open",
  summary: "Open a terminal on a node",
  description: "For programs. People use `pictl shell`, or the node's page.",
  input: z.strictObject({
    node: terminalSessionSchema.shape.node,
    ...terminalSizeSchema.shape,
    asRoot: z.boolean().default(false).describe("Run the shell as root, if the node allows that"),
    password: passwordSchema,
  }),
  output: terminalSessionSchema,
  right: terminalRight,
  changes: "configuration",
  idempotency: "none",
  isUntimed: true,
  errors: ["NOT_FOUND", "UNAVAILABLE", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  http: { method: "POST", path: terminals, status: 201 },
});

export const readTerminal = procedure({
  name: "terminals.read",
  summary: "Wait for a terminal's output",
  description:
    "A POST, which keeps the key out of the URL. A terminal that nobody reads for a minute is closed.",
  input: terminalSessionSchema.extend({
    offset: offsetSchema.describe("0 at first, then the offset in the previous response"),
    waitMs: z.int().min(0).max(5_000).default(5_000).describe("How long to wait for output"),
  }),
  output: z.object({
    data: base64Schema(MAX_TERMINAL_OUTPUT_BYTES),
    offset: offsetSchema.describe("The offset for the next request"),
    skippedBytes: offsetSchema.describe(
      "Output before `data` that was discarded, because it was read too slowly",
    ),
    /** Null until the terminal has ended and all of its output has been received. */
    end: terminalEndSchema.nullable(),
    stderr: base64Schema(MAX_TERMINAL_OUTPUT_BYTES)
      .optional()
      .describe("The standard error of a piped command"),
  }),
  right: terminalRight,
  effect: "read",
  at: ({ node }) => node,
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "POST", path: `${terminals}/{id}/read` },
});

export type TerminalOutput = z.infer<typeof readTerminal.output>;

export const sendToTerminal = procedure({
  name: "terminals.send",
  summary: "Type into a terminal, or resize it",
  description: "A terminal may accept only part of the input. Send the rest again, from the returned offset.",
  input: terminalSessionSchema.extend({
    offset: offsetSchema.describe("Bytes of input before this one"),
    data: base64Schema(MAX_PIPED_INPUT_BYTES).describe("The input, in base64"),
    size: terminalSizeSchema.optional().describe("The new size of the window"),
    isLast: z
      .boolean()
      .optional()
      .describe("Ends the input of a piped command, once all of `data` is accepted"),
  }),
  output: z.object({ offset: offsetSchema.describe("Bytes of input accepted so far") }),
  right: terminalRight,
  changes: "state",
  idempotency: "none",
  isFrequent: true,
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "POST", path: `${terminals}/{id}/send`, maxBodyBytes: 2 * MAX_PIPED_INPUT_BYTES },
});

export const closeTerminal = procedure({
  name: "terminals.close",
  summary: "Close a terminal and end its programs",
  input: terminalSessionSchema,
  output: z.null(),
  right: terminalRight,
  changes: "state",
  idempotency: "none",
  at: ({ node }) => node,
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "POST", path: `${terminals}/{id}/close` },
});
