// The OpenAPI document of /api/v1, as it was released. Only the build loads this module.
import * as pins from "@pi-controller/pins/contract";
import { V2 } from "@pi-controller/procedures/v1";
import * as schemas from "@pi-controller/schema";
import * as z from "zod";
import { type OpenApiDocument, openApiDocument, schemaUri } from "../openapi/document.ts";
import { type Io, type JsonSchema, jsonSchemaOf } from "../openapi/json-schema.ts";
import type { RouteSpec } from "../routes/route.ts";
import * as split from "./rights.ts";

/** The released names in `components.schemas`, which generated clients use as type names. Other schemas are inlined. */
const answers: Readonly<Record<string, z.ZodType>> = {
  ApiTokenList: split.apiTokenListSchema,
  ApiTokenView: split.apiTokenViewSchema,
  AuditPage: schemas.auditPageSchema,
  AuditRecord: schemas.auditRecordSchema,
  Board: schemas.boardSchema,
  BusResult: pins.busResultSchema,
  CertificateList: schemas.certificateListSchema,
  CertificateView: schemas.certificateViewSchema,
  ClientCertificateList: schemas.clientCertificateListSchema,
  ClientCertificateView: schemas.clientCertificateViewSchema,
  Event: schemas.eventSchema,
  EventPage: schemas.eventPageSchema,
  EventStreamMessage: schemas.eventStreamMessageSchema,
  PinEventStreamMessage: schemas.pinEventStreamMessageSchema,
  GpioBatchResult: pins.gpioBatchResultSchema,
  GpioPage: pins.gpioPageSchema,
  GpioPolicy: pins.gpioPolicySchema,
  GpioQuotaList: pins.gpioQuotaListSchema,
  GpioQuotaView: pins.gpioQuotaViewSchema,
  GpioRenewed: pins.renewedSchema,
  GpioStopList: pins.stopListSchema,
  GpioStreamMessage: pins.gpioStreamMessageSchema,
  GpioView: pins.gpioViewSchema,
  Health: schemas.healthSchema,
  I2cScan: pins.i2cScanSchema,
  Inventory: schemas.inventorySchema,
  JoinTokenList: schemas.joinTokenListSchema,
  JoinTokenView: schemas.joinTokenViewSchema,
  Jwt: schemas.jwtSchema,
  MeshView: schemas.meshViewSchema,
  MetricsSample: schemas.metricsSampleSchema,
  NewApiToken: split.newApiTokenSchema,
  NewClientCertificate: schemas.newClientCertificateSchema,
  NewJoinToken: schemas.newJoinTokenSchema,
  NodeGpio: pins.nodeGpioSchema,
  NodeMetrics: schemas.nodeMetricsSchema,
  NodePage: schemas.nodePageSchema,
  NodeView: schemas.nodeViewSchema,
  PendingNode: schemas.pendingNodeSchema,
  PendingNodeList: schemas.pendingNodeListSchema,
  Principal: split.principalViewSchema,
  Problem: schemas.problemSchema,
  RoleList: split.roleListSchema,
  RoleView: split.roleViewSchema,
  SessionList: schemas.sessionListSchema,
  SessionStatus: split.sessionStatusSchema,
  SessionView: schemas.sessionViewSchema,
  UserList: schemas.userListSchema,
  UserView: schemas.userViewSchema,
};
const inputs: Readonly<Record<string, z.ZodType>> = {
  ApiTokenRequest: schemas.apiTokenRequestSchema,
  Approval: schemas.approvalSchema,
  ClientCertificateRequest: schemas.clientCertificateRequestSchema,
  Confirmation: schemas.confirmationSchema,
  GpioBatch: pins.gpioBatchSchema,
  GpioPolicyBody: pins.gpioPolicyBodySchema,
  GpioQuotaBody: pins.gpioQuotaBodySchema,
  GpioRenewal: pins.renewalSchema,
  GpioStopRequest: pins.stopRequestSchema,
  GpioTransfer: pins.transferSchema,
  GpioWrite: pins.gpioWriteSchema,
  I2cTransaction: pins.i2cTransactionSchema,
  JoinTokenRequest: schemas.joinTokenRequestSchema,
  LoginRequest: schemas.loginRequestSchema,
  NodeRegistration: schemas.nodeRegistrationSchema,
  NodeUpdate: schemas.nodeUpdateSchema,
  PasswordChange: schemas.passwordChangeSchema,
  PendingNodeLookup: schemas.pendingNodeLookupSchema,
  ReservationRequest: pins.reservationRequestSchema,
  RevocationRequest: schemas.revocationRequestSchema,
  RoleChange: schemas.roleChangeSchema,
  SpiTransaction: pins.spiTransactionSchema,
  UserChange: schemas.userChangeSchema,
  UserCreation: schemas.userCreationSchema,
};

const namesOf = (named: Readonly<Record<string, z.ZodType>>) =>
  new Map(Object.entries(named).map(([name, schema]) => [schema, name] as const));
const nameOf = { output: namesOf(answers), input: namesOf(inputs) } as const;

/** @param routes those of /api/v1, and a member's own, of which it takes the ones outside /api/v2 */
export function v1Document(routes: readonly RouteSpec[], version: string): OpenApiDocument {
  const definitions: Record<string, JsonSchema> = {};
  return openApiDocument(
    routes.filter(({ path }) => !path.startsWith(V2)),
    version,
    {
      parameters: (schema) => jsonSchemaOf(schema, "input"),
      body: (schema) => schemaOrReference(schema, "input", definitions),
      answer: (schema) => schemaOrReference(schema, "output", definitions),
      named: () => ({ ...converted(answers, "output"), ...converted(inputs, "input"), ...definitions }),
    },
  );
}

/** @param definitions receives the parts that have an id of their own */
function schemaOrReference(schema: z.ZodType, io: Io, definitions: Record<string, JsonSchema>): JsonSchema {
  const name = nameOf[io].get(schema);
  if (name !== undefined) return { $ref: schemaUri(name) };
  const suffix = io === "input" ? "Request" : "";
  const text = JSON.stringify(jsonSchemaOf(schema, io));
  const { $defs = {}, ...rest } = JSON.parse(
    text.replaceAll(/"#\/\$defs\/(\w+)"/g, `"${schemaUri("$1")}${suffix}"`),
  ) as { $defs?: Record<string, JsonSchema> };
  for (const [id, each] of Object.entries($defs)) definitions[id + suffix] = each;
  return rest;
}

function converted(named: Readonly<Record<string, z.ZodType>>, io: Io): Record<string, JsonSchema> {
  const registry = z.registry<{ id: string }>();
  for (const [id, schema] of Object.entries(named)) registry.add(schema, { id });
  // With `external`, zod converts one schema and refers to the others.
  const options = { external: { registry, uri: schemaUri, defs: {} } } as object;
  return Object.fromEntries(
    Object.entries(named).map(([name, schema]) => [name, jsonSchemaOf(schema, io, options)]),
  );
}
