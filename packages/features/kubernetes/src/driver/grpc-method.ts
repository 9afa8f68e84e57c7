import type { MethodDefinition } from "@grpc/grpc-js";
import { DecodedFields, encodeFields, type Field } from "@pi-controller/runtime/protobuf";

interface ServedMethod<Request, Response> {
  readonly path: string;
  readonly decode: (request: DecodedFields) => Request;
  readonly encode: (response: Response) => readonly Field[];
  readonly responseStream?: boolean;
}

/** Defines a method for a grpc-js server. A request that `decode` rejects fails with INTERNAL. */
export function servedMethod<Request, Response>({
  path,
  decode,
  encode,
  responseStream = false,
}: ServedMethod<Request, Response>): MethodDefinition<Request, Response> {
  return {
    path,
    requestStream: false,
    responseStream,
    requestDeserialize: (bytes) => decode(new DecodedFields(bytes)),
    responseSerialize: (response) => Buffer.from(encodeFields(encode(response))),
    requestSerialize: forClientsOnly,
    responseDeserialize: forClientsOnly,
  };
}

function forClientsOnly(): never {
  throw new Error("A gRPC server cannot send requests or receive responses");
}
