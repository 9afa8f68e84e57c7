export type {
  FunctionCall,
  FunctionResponse,
  ObjectIdPage,
  ObjectListQuery,
  ObjectReference,
} from "@pi-controller/deployments/calls-client";
export { type ErrorCode, MeshError } from "@pi-controller/schema";
export type { SessionClient } from "./access-client.ts";
export type { CallOptions, ChangeOptions, DryRunOption, ProcedureOptions } from "./call-options.ts";
export type { ClientOptions } from "./connection.ts";
export { type AuditListQuery, type Client, createClient, type EventListQuery } from "./create-client.ts";
export type { ClientCredentials } from "./credentials.ts";
export type { EventFilter, EventStream, EventStreamOptions } from "./event-stream.ts";
export type { MeshEvent } from "./event-types.ts";
export type { ClientFetch, ClientRequest, ClientResponse } from "./fetch-types.ts";
export type * from "./generated/types.ts";
export type { GpioClient, GpioListQuery, ReservationTerms } from "./gpio-client.ts";
export type { GpioStream, GpioStreamHandlers, GpioStreamStatus } from "./gpio-stream.ts";
export { type HoldOptions, holdReservation, keepReservation } from "./hold-reservation.ts";
export type { Download } from "./http.ts";
export type { HeldReservation } from "./lease.ts";
export type { NodeListQuery, WriteOptions } from "./nodes-client.ts";
export type { PinChannel, PinChannelOptions, PinGrant } from "./pin-channel.ts";
export { errorOfAnswer } from "./problem.ts";
export type { ProcedureClient, Revised } from "./procedure-client.ts";
export type {
  ProcedureStream,
  ProcedureStreamHandlers,
  ProcedureStreamStatus,
  StreamDefinition,
  StreamQuery,
} from "./procedure-stream.ts";
export type { StreamGap, StreamPosition, StreamStatus } from "./stream-status.ts";
export type { ClientClock, ClientRandom } from "./time.ts";
export type { WatchOptions } from "./watch.ts";
