// The messages of `oprc.OprcFunction`, as in oprc-invoke.proto of the original system.
import { create, toBinary } from "@bufbuild/protobuf";
import { FUNCTION_STATUS_HEADER, type RelayResponse } from "@pi-controller/procedures/relay";
import { InvocationRequestSchema, InvocationResponseSchema } from "../../generated/oprc_pb.ts";
import { decodeMessage } from "./decode-message.ts";
import { type Invocation, invalidAnswer } from "./function-client.ts";

export interface InvocationResponse {
  readonly payload: Uint8Array;
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
}

const SYSTEM_ERROR = { name: "SYSTEM_ERROR", http: 502 };
/** Indexed by `ResponseStatus`. */
const STATUSES = [
  { name: "OKAY", http: 200 },
  { name: "INVALID_REQUEST", http: 400 },
  { name: "APP_ERROR", http: 500 },
  SYSTEM_ERROR,
] as const;

/** As much as Node accepts from a web function. */
const MAX_HEADER_CHARACTERS = 16 * 1024;

/** Encodes an `InvocationRequest`, or with an object id an `ObjectInvocationRequest`. Headers become options. */
export function encodeInvocation({ binding, classId, objectId, partition, request }: Invocation): Uint8Array {
  const message = create(InvocationRequestSchema, {
    partitionId: partition,
    clsId: classId,
    fnId: binding,
    options: request.headers,
    payload: request.body,
    objectId,
  });
  return toBinary(InvocationRequestSchema, message);
}

/** @throws MeshError UNAVAILABLE if the message is invalid */
export function decodeInvocationResponse(message: Uint8Array): InvocationResponse {
  let response: InvocationResponse;
  try {
    const { headers, payload, status } = decodeMessage(InvocationResponseSchema, message);
    const lowerCase = Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value] as const);
    response = { payload, status, headers: Object.fromEntries(lowerCase) };
  } catch {
    throw invalidAnswer("is not a valid InvocationResponse");
  }
  if (JSON.stringify(response.headers).length > MAX_HEADER_CHARACTERS)
    throw invalidAnswer("has too many headers");
  return response;
}

/** @param accept the request's header. As in the original, it decides the type of a response that names none */
export function httpResponseOf({ headers, payload, status }: InvocationResponse, accept = ""): RelayResponse {
  const { http, name } = STATUSES[status] ?? SYSTEM_ERROR;
  const type = accept.includes("application/json") ? "application/json" : "application/octet-stream";
  return {
    status: http,
    headers: { "content-type": type, ...headers, [FUNCTION_STATUS_HEADER]: name },
    body: payload,
  };
}
