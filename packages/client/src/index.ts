export { type ErrorCode, MeshError } from "@pi-controller/schema";
export type {
  AuditListQuery,
  EnrolmentClient,
  OwnOrAll,
  PeopleClient,
  SessionClient,
} from "./access-client.ts";
export {
  type Client,
  type ClientOptions,
  createClient,
  type EventListQuery,
  type NodeListQuery,
  type Revised,
  type WriteOptions,
} from "./create-client.ts";
export type { EventFilter, EventStream, EventStreamOptions } from "./event-stream.ts";
export type { ChangeOptions, GpioClient, GpioListQuery, ReservationTerms } from "./gpio-client.ts";
export type { GpioStream, GpioStreamHandlers, GpioStreamStatus } from "./gpio-stream.ts";
export { type HoldOptions, holdReservation, keepReservation } from "./hold-reservation.ts";
export type {
  CallOptions,
  ClientCredentials,
  ClientFetch,
  ClientRequest,
  ClientResponse,
  Download,
} from "./http.ts";
export type { HeldReservation } from "./lease.ts";
export { errorOfAnswer } from "./problem.ts";
export type { OperationsClient, ProcedureClient, ProcedureOptions } from "./procedure-client.ts";
export type { StreamGap, StreamPosition, StreamStatus } from "./stream-status.ts";
export type { ClientClock, ClientRandom } from "./time.ts";
