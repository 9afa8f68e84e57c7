import {
  type Batch,
  type CallContext,
  type ProcedureDefinition,
  type Procedures,
  type StreamReader,
  subjectOf,
} from "@pi-controller/procedures";
import { MeshError, parseInput } from "@pi-controller/schema";
import type * as z from "zod";
import type { AskedRequest } from "../access/call-context.ts";
import type { Stream, StreamLine } from "./stream-line.ts";
import type { StreamSource } from "./stream-sockets.ts";

/**
 * What may wait in memory for one client before it counts as slow: some 400 changes at pins. From then on the feed of the
 * node that is followed keeps what comes, and what is overwritten there before it was read is counted.
 */
const MAX_UNSENT_BYTES = 128 * 1024;

interface Components {
  readonly procedures: Pick<Procedures, "definitions" | "follow">;
  readonly asking: (request: AskedRequest) => CallContext;
}

/** The WebSockets of all procedures that yield: each is at its path. */
export function procedureStreams({ procedures, asking }: Components): readonly StreamSource[] {
  return procedures.definitions.flatMap((definition) => {
    const { http, right, yields } = definition;
    if (yields !== true || http === undefined || right === "authenticated") return [];
    const yielding = definition as ProcedureDefinition<z.ZodObject, z.ZodType<Batch<unknown>>>;
    const source: StreamSource = {
      path: http.path,
      access: right,
      open(line, { query, caller }) {
        const { principal, origin } = caller;
        if (principal === undefined) throw new MeshError("UNAUTHENTICATED", "Log in or send an API token");
        parseInput(subjectOf(definition), query, "query");
        const acting = { ...origin, principal };
        // The time is that of each poll, however long the stream goes on.
        const context = asking({ acting, caller, idempotencyKey: undefined, elapsedMs: () => 0 });
        const given = query as Readonly<Record<string, unknown>>;
        return new ProcedureStream(line, (reader) => procedures.follow(yielding, given, context, reader));
      },
    };
    return [source];
  });
}

/** Sends one client what a procedure yields, at the client's own pace. */
class ProcedureStream implements Stream {
  readonly #line: StreamLine;
  readonly #follow: (reader: StreamReader<unknown>) => { close(): void };
  readonly #waiting = new Set<() => void>();
  #following: { close(): void } | undefined;

  constructor(line: StreamLine, follow: (reader: StreamReader<unknown>) => { close(): void }) {
    this.#line = line;
    this.#follow = follow;
  }

  start(): void {
    this.#following = this.#follow({
      tell: (message) => this.#tell(message),
      ready: (again) => {
        this.#waiting.add(again);
        return () => void this.#waiting.delete(again);
      },
    });
  }

  drained(): void {
    if (!this.#hasRoom()) return;
    for (const again of [...this.#waiting]) again();
  }

  heartbeat(): object {
    return { kind: "heartbeat" };
  }

  closed(): void {
    this.#following?.close();
    this.#following = undefined;
    this.#waiting.clear();
  }

  /** Takes the message in any case. @returns false when the next one shall wait until there is room */
  #tell(message: object): boolean {
    if (!this.#line.isOpen) return false;
    this.#line.send(message);
    return this.#hasRoom();
  }

  #hasRoom(): boolean {
    return this.#line.unsentBytes < MAX_UNSENT_BYTES;
  }
}
