// Objects as the original system's gateway writes them: `ObjData` of oprc-data.proto, as JSON or protobuf.
import { create, toBinary } from "@bufbuild/protobuf";
import type { RelayRequest, RelayResponse } from "@pi-controller/procedures/relay";
import { fieldError, MeshError, parseInput, parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { ObjDataSchema } from "../../generated/oprc_pb.ts";
import {
  type ListQuery,
  listedPrefix,
  type ObjectAddress,
  type ObjectEntries,
  type ObjectPage,
} from "../../store/object-store.ts";
import { decodeMessage } from "./decode-message.ts";

const BYTES_TYPE = 0;
const NO_TRIGGERS = "must be empty: triggers are not supported";
const ONLY_BYTES = "must be 0, for bytes: CRDT maps are not supported";

const DEFAULT_PAGE_SIZE = 100;

const noTriggers = z
  .record(z.string(), z.unknown())
  .refine((triggers) => Object.keys(triggers).length === 0, NO_TRIGGERS)
  .optional();
const valueSchema = z.strictObject({
  data: z.base64("must be base64"),
  type: z.literal(BYTES_TYPE, ONLY_BYTES).optional(),
});
const objectSchema = z.strictObject({
  /** Ignored in favour of the URL, so that an object that was read can be written elsewhere. */
  metadata: z.unknown().optional(),
  event: z.strictObject({ func_trigger: noTriggers, data_trigger: noTriggers }).nullish(),
  entries: z.record(z.string(), valueSchema),
});

/** @throws MeshError INVALID_ARGUMENT */
export function entriesOf({ body, headers }: Pick<RelayRequest, "body" | "headers">): ObjectEntries {
  const type = (headers["content-type"] ?? "application/x-protobuf").split(";")[0]?.trim().toLowerCase();
  if (type === "application/json") return entriesOfJson(body);
  if (type === "application/x-protobuf" || type === "application/octet-stream")
    return entriesOfProtobuf(body);
  const expected = "application/json or application/x-protobuf";
  throw new MeshError(
    "INVALID_ARGUMENT",
    `An object must have the content type ${expected}, not ${type?.slice(0, 100)}`,
  );
}

function entriesOfJson(body: Uint8Array): ObjectEntries {
  const json = parseJson(new TextDecoder().decode(body));
  if (json === undefined) throw new MeshError("INVALID_ARGUMENT", "The object is not valid JSON");
  const { entries } = parseInput(objectSchema, json, "object");
  // zod drops this key without an error.
  if (Object.hasOwn((json as { readonly entries: object }).entries, "__proto__")) {
    throw fieldError("Invalid object", "entries", "must not have the key __proto__");
  }
  return new Map(Object.entries(entries).map(([key, { data }]) => [key, Buffer.from(data, "base64")]));
}

function entriesOfProtobuf(body: Uint8Array): ObjectEntries {
  try {
    const { entries, event } = decodeMessage(ObjDataSchema, body);
    if (event.byteLength > 0) throw fieldError("Invalid object", "event", NO_TRIGGERS);
    if (Object.values(entries).some(({ type }) => type !== BYTES_TYPE))
      throw fieldError("Invalid object", "type", ONLY_BYTES);
    return new Map(Object.entries(entries).map(([key, { data }]) => [key, data]));
  } catch (error) {
    if (error instanceof MeshError) throw error;
    const message = "The object is not valid protobuf. For JSON, send Content-Type: application/json";
    throw new MeshError("INVALID_ARGUMENT", message, { cause: error });
  }
}

export interface FoundObject extends ObjectAddress {
  readonly classId: string;
  readonly entries: ObjectEntries;
}

/** @param accept the request's header. As in the original, the default is protobuf */
export function objectResponse({ classId, entries, id, partition }: FoundObject, accept = ""): RelayResponse {
  if (accept.includes("application/json")) {
    const values = Array.from(
      entries,
      ([key, data]) => [key, { data: Buffer.from(data).toString("base64"), type: BYTES_TYPE }] as const,
    );
    const metadata = { cls_id: classId, partition_id: partition, object_id: id };
    return respond(
      "application/json",
      Buffer.from(JSON.stringify({ metadata, event: null, entries: Object.fromEntries(values) })),
    );
  }
  const message = create(ObjDataSchema, {
    metadata: { clsId: classId, partitionId: partition, objectId: id },
    entries: Object.fromEntries(Array.from(entries, ([key, data]) => [key, { data }])),
  });
  return respond("application/x-protobuf", toBinary(ObjDataSchema, message));
}

/** @param query of the URL @throws MeshError INVALID_ARGUMENT */
export function listQueryOf(partition: number, query: string): ListQuery {
  const fields = new URLSearchParams(query);
  const listQuery = {
    partition,
    prefix: fields.get("prefix")?.toLowerCase() ?? "",
    limit: Number(fields.get("limit") ?? DEFAULT_PAGE_SIZE),
    cursor: fields.get("cursor") || undefined,
  };
  listedPrefix(listQuery);
  return listQuery;
}

export function pageResponse({ ids, nextCursor }: ObjectPage): RelayResponse {
  const page = { objects: ids.map((id) => ({ object_id: id })), next_cursor: nextCursor };
  return respond("application/json", Buffer.from(JSON.stringify(page)));
}

function respond(type: string, body: Uint8Array): RelayResponse {
  return { status: 200, headers: { "content-type": type }, body };
}
