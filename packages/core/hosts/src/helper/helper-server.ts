import type { Server, Socket } from "node:net";
import { SerialQueue } from "@pi-controller/runtime";
import { MeshError, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import type { OpenSource } from "../local/local-access.ts";
import type { RootAccess, SourceFile } from "../root-access.ts";
import { type RootActionSet, runAction } from "../root-action.ts";
import { type Answer, type Failure, MAX_LINE_BYTES, MAX_UPLOAD_BYTES, SocketReader } from "./protocol.ts";

type Action = Extract<RootActionSet["actions"][string], { readonly needsRoot: true }>;

export interface HelperServerComponents {
  /** The only actions that callers can run. */
  readonly allowList: readonly RootActionSet[];
  /** Creates the access to the machine for one request; `openSource` receives files from the caller. */
  readonly access: (openSource: OpenSource) => RootAccess;
  /** Writes one line about an action. */
  readonly journal: (line: string) => void;
  /** Called whenever the last connection has closed. */
  readonly onIdle: () => void;
}

export interface HelperServerOptions {
  /** How long a caller may take to send its request. */
  readonly requestWithinMs: number;
  /** How long a caller may take to send a file. */
  readonly uploadWithinMs: number;
  readonly maxConnections: number;
}

export const helperServerOptions: HelperServerOptions = {
  requestWithinMs: 5_000,
  uploadWithinMs: 600_000,
  maxConnections: 16,
};

const requestSchema = z.strictObject({ act: z.string(), arguments: z.array(z.unknown()).max(1) });
const uploadSchema = z.strictObject({ bytes: z.int().min(0).max(MAX_UPLOAD_BYTES) });

/** Runs the actions of an allow-list for every process that can connect. */
export class HelperServer {
  readonly #components: HelperServerComponents;
  readonly #options: HelperServerOptions;
  readonly #actions: ReadonlyMap<string, Action>;
  readonly #writes = new SerialQueue();
  /** Names of the actions that are in the journal already. */
  readonly #journalled = new Set<string>();
  #connections = 0;

  /** @throws Error if two actions have the same name */
  constructor(components: HelperServerComponents, options = helperServerOptions) {
    this.#components = components;
    this.#options = options;
    this.#actions = actionsByName(components.allowList);
  }

  get isIdle(): boolean {
    return this.#connections === 0;
  }

  serve(server: Server): void {
    server.on("connection", (socket) => {
      this.#connections++;
      void this.#answer(new Caller(socket, this.#options)).finally(() => {
        socket.destroy();
        this.#connections--;
        if (this.isIdle) this.#components.onIdle();
      });
    });
  }

  /** Never rejects. */
  async #answer(caller: Caller): Promise<void> {
    try {
      if (this.#connections > this.#options.maxConnections) {
        throw new MeshError("RESOURCE_EXHAUSTED", "Too many root actions are running on this machine", {
          retryAfterMs: 1_000,
        });
      }
      const request = await caller.readRequest();
      caller.send({ result: (await this.#run(request.act, request.arguments[0], caller)) ?? null });
    } catch (error) {
      caller.send({ error: failureOf(error) });
    }
    await caller.close();
  }

  async #run(name: string, argument: unknown, caller: Caller): Promise<unknown> {
    const action = this.#actions.get(name);
    if (action === undefined) {
      throw new MeshError("INVALID_ARGUMENT", "This node's root helper does not support this action", {
        fields: [{ field: "act", message: "must be an action on the helper's allow-list" }],
      });
    }
    const { journal } = this.#components;
    const access = this.#components.access((file) => caller.receive(file, Object.values(action.uploads)));
    try {
      const result = await runAction(action, argument, { access, writes: this.#writes });
      if (action.effect === "write" || !this.#journalled.has(name)) {
        journal(`${`${name} ${action.summarize(argument)}`.trimEnd()}: done`);
      }
      this.#journalled.add(name);
      return result;
    } catch (error) {
      // Quoted as JSON, because the message may contain the caller's input, line breaks included.
      journal(`${name}: refused or failed: ${JSON.stringify(String(error)).slice(0, 500)}`);
      throw error;
    }
  }
}

/** One connection to the helper. It is dropped whenever the caller keeps the helper waiting for too long. */
class Caller {
  readonly #socket: Socket;
  readonly #reader: SocketReader;
  readonly #options: HelperServerOptions;
  #deadline: NodeJS.Timeout | undefined;

  constructor(socket: Socket, options: HelperServerOptions) {
    // Errors surface where the socket is read.
    this.#socket = socket.on("error", () => undefined);
    this.#reader = new SocketReader(socket);
    this.#options = options;
  }

  async readRequest(): Promise<z.infer<typeof requestSchema>> {
    this.#dropAfter(this.#options.requestWithinMs);
    const request = parseInput(requestSchema, await this.#reader.json(MAX_LINE_BYTES), "request");
    clearTimeout(this.#deadline);
    return request;
  }

  /** Requests a file. Its `path` must be one of `names`: the helper never opens a path that a caller has chosen. */
  async *receive({ path }: SourceFile, names: readonly string[]): AsyncGenerator<Uint8Array> {
    const name = parseInput(z.enum(names), path, "file to send");
    this.#dropAfter(this.#options.uploadWithinMs);
    this.send({ send: name });
    const { bytes } = parseInput(uploadSchema, await this.#reader.json(MAX_LINE_BYTES), "file");
    yield* this.#reader.bytes(bytes);
    clearTimeout(this.#deadline);
  }

  send(answer: Answer): void {
    this.#socket.write(`${JSON.stringify(answer)}\n`);
  }

  /** Never rejects. */
  async close(): Promise<void> {
    this.#socket.end();
    this.#dropAfter(this.#options.requestWithinMs);
    await this.#reader.discard().catch(() => undefined);
    clearTimeout(this.#deadline);
  }

  #dropAfter(delayMs: number): void {
    clearTimeout(this.#deadline);
    this.#deadline = setTimeout(() => this.#socket.destroy(), delayMs);
  }
}

/** The actions that need root. */
function actionsByName(sets: readonly RootActionSet[]): ReadonlyMap<string, Action> {
  const byName = new Map<string, Action>();
  for (const [name, action] of sets.flatMap((set) => Object.entries(set.actions))) {
    if (!action.needsRoot) continue;
    if (byName.has(name)) throw new Error(`Duplicate root action: ${name}`);
    byName.set(name, action);
  }
  return byName;
}

function failureOf(error: unknown): Failure {
  if (!(error instanceof MeshError)) {
    return { code: "INTERNAL", message: "The helper failed; see its journal" };
  }
  const { code, message, details } = error;
  return { code, message, ...(details.fields === undefined ? {} : { fields: details.fields }) };
}
