export type { PeerProtocol } from "./access/route-access.ts";
export { accessText } from "./access/route-access.ts";
export { type Api, createApi } from "./create-api.ts";
export type {
  GrpcHandler,
  GrpcStream,
  InspectedRequest,
  LoadGrpc,
  SharedPort,
} from "./http2/grpc-handover.ts";
export type { NamedFilter, NamedKind } from "./names/names.ts";
export { jsonSchemaOf } from "./openapi/json-schema.ts";
export type { ApiLimits, ApiOptions } from "./options.ts";
export type { InstallationPort } from "./routes/enrolment-routes.ts";
export type { UnclaimedUseCases } from "./routes/setup-routes.ts";
export { type EventReader, type EventSources, eventStream } from "./stream/event-streams.ts";
