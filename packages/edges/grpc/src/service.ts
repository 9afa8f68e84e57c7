import type { DescMethod, DescService, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
import type { Call } from "./call.ts";

type Method = Pick<DescMethod, "input" | "output" | "methodKind">;
type Request<M extends Method> = MessageShape<M["input"]>;
type Response<M extends Method> = MessageInitShape<M["output"]>;

export type Unary<In, Out> = (request: In, call: Call) => Out | Promise<Out>;
/** The next response is taken when the previous one has been sent. */
export type Streaming<In, Out> = (request: In, call: Call) => AsyncIterable<Out>;

type Handler<M extends Method> = M["methodKind"] extends "unary"
  ? Unary<Request<M>, Response<M>>
  : M["methodKind"] extends "server_streaming"
    ? Streaming<Request<M>, Response<M>>
    : Streaming<AsyncIterable<Request<M>>, Response<M>>;

export interface Service {
  readonly descriptor: DescService;
  /** Keyed by method name, in lower camel case. */
  readonly handlers: Readonly<Record<string, unknown>>;
}

/** Binds a generated service to its handlers. The compiler checks that each method has one, with the right messages. */
export function service<Descriptor extends DescService>(
  descriptor: Descriptor,
  handlers: { readonly [Name in keyof Descriptor["method"]]: Handler<Descriptor["method"][Name]> },
): Service {
  return { descriptor, handlers };
}
