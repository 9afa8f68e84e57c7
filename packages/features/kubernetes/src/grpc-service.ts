import {
  create,
  type DescMessage,
  type DescMethod,
  type DescService,
  fromBinary,
  toBinary,
} from "@bufbuild/protobuf";
import type { MethodDefinition, ServiceDefinition } from "@grpc/grpc-js";

/** Describes a generated service to grpc-js. Its handlers have the methods' names in camel case. */
export function serviceDefinition({ methods }: DescService): ServiceDefinition {
  return Object.fromEntries(methods.map((method) => [method.localName, methodDefinition(method)]));
}

export function methodDefinition({
  input,
  methodKind,
  name,
  output,
  parent,
}: DescMethod): MethodDefinition<object, object> {
  return {
    path: `/${parent.typeName}/${name}`,
    requestStream: false,
    responseStream: methodKind === "server_streaming",
    requestSerialize: (request) => encode(input, request),
    requestDeserialize: (bytes) => fromBinary(input, bytes),
    responseSerialize: (response) => encode(output, response),
    responseDeserialize: (bytes) => fromBinary(output, bytes),
  };
}

function encode(schema: DescMessage, fields: object): Buffer {
  return Buffer.from(toBinary(schema, create(schema, { ...fields })));
}
