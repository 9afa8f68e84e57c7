// Declares each stream as a plain GET that answers with server-sent events. `stream/server-sent-events.ts` serves them.
import { type Batch, type ProcedureDefinition, type Right, subjectOf } from "@pi-controller/procedures";
import { EVENT_STREAM } from "@pi-controller/procedures/route";
import {
  errorCodeSchema,
  eventStreamQuerySchema,
  nodeIdSchema,
  pinEventStreamMessageSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { EVENTS_PATH } from "../stream/event-streams.ts";
import type { RawRequest, Route, RouteAnswer, RouteSpec } from "./route.ts";
import { routeNames } from "./route-names.ts";

/** @param path that of the stream's WebSocket */
export type ServeStream = (path: string, request: RawRequest) => Promise<RouteAnswer>;

type MessageSchema = z.ZodObject<{ kind: z.ZodLiteral<string> }>;

interface StreamSpec extends Pick<RouteSpec, "description" | "path" | "summary"> {
  readonly name: string;
  readonly right: Right;
  /** If it is not `path`. */
  readonly socketPath?: string;
  readonly filter: () => z.ZodObject;
  readonly messages: () => readonly MessageSchema[];
}

/** The first message of a stream. */
const streamHelloSchema = z.object({ kind: z.literal("hello"), node: nodeIdSchema });
/** Sent every 15 seconds. */
const streamHeartbeatSchema = z.object({ kind: z.literal("heartbeat") });
/** Something may have been missed. The stream goes on. */
const streamGapSchema = z.object({ kind: z.literal("gap") });
/** The node that the changes come from has stopped answering, or answers again. */
const streamInterruptionSchema = z.object({
  kind: z.literal("interrupted"),
  interrupted: z.boolean(),
  reason: z.string(),
});
/** Why a stream ends, such as a revoked token. */
const streamErrorSchema = z.object({
  kind: z.literal("error"),
  code: errorCodeSchema,
  reason: z.string(),
  detail: z.string(),
});

/** A GET of the WebSocket's own path lists events. */
const events: StreamSpec = {
  name: "events.watch",
  path: "/api/v2/events/stream",
  socketPath: EVENTS_PATH,
  summary: "Watch events",
  description:
    "If `type` names `gpio.state.changed`, it also sends the changes of pins, which are not in the log.",
  right: { verb: "watch", resource: "events" },
  filter: () => eventStreamQuerySchema.omit({ after: true, log: true }),
  messages: () => pinEventStreamMessageSchema.options,
};

export function streamRoutes(
  definitions: readonly ProcedureDefinition[],
  serve: ServeStream,
): readonly Route[] {
  return [events, ...definitions.flatMap(specsOf)].map((spec) => routeOf(spec, serve));
}

function specsOf(definition: ProcedureDefinition): readonly StreamSpec[] {
  const { description, http, name, output, right, summary, yields } = definition;
  if (yields !== true || http === undefined || right === "authenticated") return [];
  const filter = () => subjectOf(definition);
  const messages = () => batchMessages(output as z.ZodObject<Record<keyof Batch<unknown>, z.ZodType>>);
  return [{ name, path: http.path, summary, description, right, filter, messages }];
}

function routeOf(spec: StreamSpec, serve: ServeStream): Route {
  const { description, path, right, socketPath = path, summary } = spec;
  const { operationId, tag } = routeNames(spec.name);
  // Built on first use, to keep the peer's start short.
  let query: z.ZodObject | undefined;
  return {
    method: "GET",
    path,
    operationId,
    tag,
    summary,
    description,
    access: right,
    errors: ["NOT_FOUND"],
    get query() {
      const lastEventId = z
        .string()
        .optional()
        .describe("Resume after the message with this `id`. The header `Last-Event-ID` takes precedence");
      return (query ??= spec.filter().extend({ lastEventId }));
    },
    get answers() {
      const answer = {
        description: "Server-sent events without an end. The `data` of each is a JSON object with a `kind`",
        body: EVENT_STREAM,
        messages: () =>
          z.discriminatedUnion("kind", [streamGapSchema, streamErrorSchema, ...spec.messages()]),
      };
      return { 200: answer };
    },
    answer: (request) => serve(socketPath, request),
  };
}

function batchMessages({ shape }: z.ZodObject<Record<keyof Batch<unknown>, z.ZodType>>): MessageSchema[] {
  const changes = z.object({
    kind: z.literal("changes"),
    /** Oldest first. */
    changes: shape.changes,
    /** How many earlier changes were lost. */
    coalesced: shape.coalesced,
  });
  return [changes, streamHelloSchema, streamInterruptionSchema, streamHeartbeatSchema];
}
