import type { ServiceDefinition } from "@grpc/grpc-js";
import protobuf from "protobufjs";

type Method = ServiceDefinition[string];

/**
 * @param messages protobuf message definitions
 * @returns a function that defines a method from its path and its request and response messages
 */
export function methodsOf(
  messages: string,
): (path: string, request: string, response: string, options?: { readonly streams: boolean }) => Method {
  const { root } = protobuf.parse(messages, { keepCase: true });
  const serialize = (type: protobuf.Type) => (message: object) =>
    Buffer.from(type.encode(type.fromObject(message)).finish());
  const deserialize = (type: protobuf.Type) => (bytes: Buffer) =>
    type.toObject(type.decode(bytes), { defaults: true });
  return (path, request, response, { streams } = { streams: false }) => {
    const [asked, answered] = [root.lookupType(request), root.lookupType(response)];
    return {
      path,
      requestStream: false,
      responseStream: streams,
      requestSerialize: serialize(asked),
      requestDeserialize: deserialize(asked),
      responseSerialize: serialize(answered),
      responseDeserialize: deserialize(answered),
    };
  };
}
