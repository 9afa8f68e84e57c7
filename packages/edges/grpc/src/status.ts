import { create, toBinary } from "@bufbuild/protobuf";
import { type Any, anyPack, durationFromMs } from "@bufbuild/protobuf/wkt";
import { Metadata, type StatusObject, status } from "@grpc/grpc-js";
import type { MeshError } from "@pi-controller/schema";
import {
  BadRequestSchema,
  RequestInfoSchema,
  RetryInfoSchema,
  StatusSchema,
} from "./generated/google/rpc/status_pb.ts";

/** A status travels in HTTP/2 trailers, of which clients accept only 8 kB. */
const MAX_MESSAGE_LENGTH = 400;
const MAX_FIELDS = 8;
const MAX_FIELD_LENGTH = 120;

/** The trailers of every call. */
export function trailersOf(correlationId: string): Metadata {
  const trailers = new Metadata();
  trailers.set("x-correlation-id", correlationId);
  return trailers;
}

/** Translates an error, with its details in gRPC's richer error model. Our error codes are gRPC's. */
export function statusOf(error: MeshError, correlationId: string): StatusObject {
  const code = status[error.code];
  const message = shortened(error.message, MAX_MESSAGE_LENGTH);
  const rich = create(StatusSchema, { code, message, details: detailsOf(error, correlationId) });
  const metadata = trailersOf(correlationId);
  metadata.set("x-error-reason", reasonOf(error));
  metadata.set("grpc-status-details-bin", Buffer.from(toBinary(StatusSchema, rich)));
  return { code, details: message, metadata };
}

/** A reason may come from another node, and grpc-js throws on characters that a header cannot have. */
function reasonOf({ code, details: { reason = code } }: MeshError): string {
  return /^[A-Z0-9_]{1,64}$/.test(reason) ? reason : code;
}

function detailsOf({ details: { fields, retryAfterMs } }: MeshError, requestId: string): Any[] {
  const details = [anyPack(RequestInfoSchema, create(RequestInfoSchema, { requestId }))];
  if (fields !== undefined) {
    const fieldViolations = fields.slice(0, MAX_FIELDS).map(({ field, message }) => ({
      field: shortened(field, MAX_FIELD_LENGTH),
      description: shortened(message, MAX_FIELD_LENGTH),
    }));
    details.push(anyPack(BadRequestSchema, create(BadRequestSchema, { fieldViolations })));
  }
  if (retryAfterMs !== undefined) {
    const retryDelay = durationFromMs(retryAfterMs);
    details.push(anyPack(RetryInfoSchema, create(RetryInfoSchema, { retryDelay })));
  }
  return details;
}

/** The result is well-formed Unicode: grpc-js throws, outside any handler, on half a surrogate pair. */
function shortened(text: string, maxLength: number): string {
  return (text.length > maxLength ? `${text.slice(0, maxLength)}...` : text).toWellFormed();
}
