// Connects a service's handlers, which are plain functions and generators, to the callbacks and streams of grpc-js.
import { create, type DescMethod, fromBinary, toBinary } from "@bufbuild/protobuf";
import type {
  Metadata,
  Server,
  ServerDuplexStream,
  ServerUnaryCall,
  ServerWritableStream,
  sendUnaryData,
} from "@grpc/grpc-js";
import { abortable } from "@pi-controller/runtime";
import type { Call } from "./call.ts";
import type { Service, Streaming, Unary } from "./service.ts";
import { trailersOf } from "./status.ts";

type Fields = Record<string, unknown>;
type ResponseStream = ServerWritableStream<unknown, Fields> | ServerDuplexStream<unknown, Fields>;
type CallOf = (metadata: Metadata) => Call;

/** @param callOf finds the admitted call that the metadata belongs to */
export function registerService(server: Server, { descriptor, handlers }: Service, callOf: CallOf): void {
  for (const method of descriptor.methods) {
    const { input, localName, name, output } = method;
    const definition = {
      path: `/${descriptor.typeName}/${name}`,
      requestStream: method.methodKind === "bidi_streaming",
      responseStream: method.methodKind !== "unary",
      requestDeserialize: (bytes: Buffer) => fromBinary(input, bytes),
      responseSerialize: (fields: Fields) => Buffer.from(toBinary(output, create(output, fields))),
      requestSerialize: forClientsOnly,
      responseDeserialize: forClientsOnly,
    };
    server.addService({ [name]: definition }, { [name]: adapt(method, handlers[localName], callOf) });
  }
}

function forClientsOnly(): never {
  throw new Error("A gRPC server cannot send requests or receive responses");
}

function adapt({ methodKind }: DescMethod, handler: unknown, callOf: CallOf) {
  if (methodKind === "unary") {
    return ({ metadata, request }: ServerUnaryCall<unknown, Fields>, respond: sendUnaryData<Fields>) =>
      void answer(callOf(metadata), (call) => (handler as Unary<unknown, Fields>)(request, call), respond);
  }
  return (stream: ResponseStream) => {
    // By default, the end of the requests would destroy the stream before its status is sent.
    const request = "request" in stream ? stream.request : stream.iterator({ destroyOnReturn: false });
    void pump(
      callOf(stream.metadata),
      (call) => (handler as Streaming<unknown, Fields>)(request, call),
      stream,
    );
  };
}

/** Never rejects. */
async function answer(
  call: Call,
  handle: (call: Call) => Fields | Promise<Fields>,
  respond: sendUnaryData<Fields>,
): Promise<void> {
  try {
    call.onStarted();
    respond(null, await handle(call), trailersOf(call.correlationId));
  } catch (error) {
    respond(call.statusOf(error));
  } finally {
    call.onHandled();
  }
}

/** Sends one response at a time, so that HTTP/2's flow control holds the handler back for a slow reader. Never rejects. */
async function pump(
  call: Call,
  handle: (call: Call) => AsyncIterable<Fields>,
  stream: ResponseStream,
): Promise<void> {
  const sendAll = async () => {
    for await (const response of handle(call)) {
      call.signal.throwIfAborted();
      await abortable(new Promise((resolve) => stream.write(response, resolve)), call.signal);
    }
  };
  try {
    call.onStarted();
    call.keepOpen();
    // The status need not wait for a handler that is in a long poll.
    await abortable(sendAll(), call.signal);
    stream.end(trailersOf(call.correlationId));
  } catch (error) {
    if (!stream.cancelled) stream.emit("error", call.statusOf(error));
  } finally {
    call.onHandled();
  }
}
