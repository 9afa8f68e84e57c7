import type { ServerResponse } from "node:http";
import type { JsonObject, KubeObject } from "./object.ts";
import { apiVersionOf, type ResourceType } from "./resource-type.ts";
import type { Selector } from "./selectors.ts";
import { expired, StatusError } from "./status.ts";
import type { ObjectChange, WatchCache } from "./watch-cache.ts";

/** Clients are never cut off later than that; they choose a time when they care. */
const MAX_WATCH_SECONDS = 1800;
/** A client that reads nothing for so long that this much waits for it is cut off, and lists again. */
const MAX_WAITING_BYTES = 16 * 1024 * 1024;

export interface WatchRequest {
  readonly type: ResourceType;
  readonly prefix: string;
  readonly select: Selector;
  /** Changes after this revision are told. */
  readonly since: number;
  /** Told first, as added. */
  readonly initial: readonly KubeObject[];
  /** Says when the initial objects have all been told. */
  readonly marksInitialEnd: boolean;
  readonly bookmarkEveryMs: number | undefined;
  readonly timeoutSeconds: number | undefined;
  /** How an object is sent: as it is, or as a row of a table. */
  readonly present: (object: KubeObject, isFirst: boolean) => JsonObject;
}

/** Answers a watch: one JSON event a line, until the client goes, its time is over, or the server lost its place. */
export function answerWatch(response: ServerResponse, cache: WatchCache, watch: WatchRequest): void {
  const { type, since, select, present } = watch;
  const typed = { apiVersion: apiVersionOf(type), kind: type.kind };
  let isFirst = true;
  const send = (event: string, object: JsonObject): void => {
    response.write(`${JSON.stringify({ type: event, object })}\n`);
    if (response.writableLength > MAX_WAITING_BYTES) response.destroy();
  };
  const tell = (event: string, object: KubeObject): void => {
    send(event, present({ ...object, ...typed }, isFirst));
    isFirst = false;
  };
  let told = since;
  const onChange = (change: ObjectChange): void => {
    const event = eventOf(change, select);
    if (event !== undefined) tell(event.type, event.object);
    told = change.revision;
  };
  const bookmark = (annotations?: Record<string, string>): void => {
    const revision = Math.max(told, cache.revision);
    const metadata = {
      resourceVersion: String(revision),
      creationTimestamp: null,
      ...(annotations && { annotations }),
    };
    send("BOOKMARK", { ...typed, metadata });
  };
  const lost = (): void => {
    send("ERROR", expired("The resourceVersion for the provided watch is too old.").toJson());
    response.end();
  };

  response.writeHead(200, { "content-type": "application/json", "cache-control": "no-cache, private" });
  response.flushHeaders();
  for (const object of watch.initial) tell("ADDED", object);
  if (watch.marksInitialEnd) bookmark({ "k8s.io/initial-events-end": "true" });
  let stop: () => void;
  try {
    stop = cache.listen(watch.prefix, since, onChange, lost);
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    // As the API server does once it has said 200: the error is an event.
    send("ERROR", error.toJson());
    response.end();
    return;
  }
  const timers = [
    setTimeout(
      () => response.end(),
      1000 * Math.min(watch.timeoutSeconds ?? MAX_WATCH_SECONDS, MAX_WATCH_SECONDS),
    ),
    ...(watch.bookmarkEveryMs === undefined ? [] : [setInterval(bookmark, watch.bookmarkEveryMs)]),
  ];
  response.on("close", () => {
    stop();
    for (const timer of timers) clearTimeout(timer);
  });
}

/** An object that no longer matches is deleted for a watch with a selector; one that matches from now on is added. */
function eventOf(
  { object, previous, revision }: ObjectChange,
  select: Selector,
): { readonly type: string; readonly object: KubeObject } | undefined {
  const isIn = object !== undefined && select(object);
  const wasIn = previous !== undefined && select(previous);
  if (isIn) return { type: wasIn ? "MODIFIED" : "ADDED", object };
  if (!wasIn) return undefined;
  const metadata = { ...previous.metadata, resourceVersion: String(revision) };
  return { type: "DELETED", object: { ...previous, metadata } };
}
