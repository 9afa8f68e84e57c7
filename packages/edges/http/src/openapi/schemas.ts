import { manifests } from "@pi-controller/catalog/manifests";
import * as pins from "@pi-controller/pins/contract";
import { mapInTurns } from "@pi-controller/runtime/turns";
import * as schemas from "@pi-controller/schema";
import * as z from "zod";
import * as split from "../v1/rights.ts";

export type JsonSchema = Record<string, unknown>;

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

const uri = (name: string) => `#/components/schemas/${name}`;
const namesOf = (named: Readonly<Record<string, z.ZodType>>) =>
  new Map(Object.entries(named).map(([name, schema]) => [schema, name] as const));
/** A schema can be in both maps, because a field with a default is optional only in requests. */
const nameOf = { output: namesOf(answers), input: namesOf(inputs) } as const;

/** `components.schemas` of the document. */
export async function namedSchemas(): Promise<Record<string, JsonSchema>> {
  return { ...(await converted(answers, "output")), ...(await converted(inputs, "input")) };
}

/** A schema with an id of its own stays in `$defs`, until `withSharedDefinitions` moves it. */
export function schemaOrReference(schema: z.ZodType, io: "input" | "output"): JsonSchema {
  const name = nameOf[io].get(schema);
  if (name !== undefined) return { $ref: uri(name) };
  const generated = jsonSchemaOf(schema, io);
  if (generated["$defs"] === undefined) return generated;
  const suffix = io === "input" ? "Request" : "";
  const text = JSON.stringify(generated).replaceAll(/"#\/\$defs\/(\w+)"/g, `"${uri("$1")}${suffix}"`);
  const { $defs, ...rest } = JSON.parse(text) as { $defs: Record<string, JsonSchema> };
  return {
    ...rest,
    $defs: Object.fromEntries(Object.entries($defs).map(([id, each]) => [id + suffix, each])),
  };
}

/** Takes all `$defs` out of a part of the document, for `components.schemas`. */
export function withSharedDefinitions<Part>(part: Part): {
  part: Part;
  definitions: Record<string, JsonSchema>;
} {
  const definitions: Record<string, JsonSchema> = {};
  const text = JSON.stringify(part, (key, value: unknown) =>
    key === "$defs" ? void Object.assign(definitions, value) : value,
  );
  return { part: JSON.parse(text) as Part, definitions };
}

export function jsonSchemaOf(schema: z.ZodType, io: "input" | "output"): JsonSchema {
  return cleaned(z.toJSONSchema(schema, optionsFor(io)));
}

async function converted(named: Readonly<Record<string, z.ZodType>>, io: "input" | "output") {
  const registry = z.registry<{ id: string }>();
  for (const [id, schema] of Object.entries(named)) registry.add(schema, { id });
  // zod converts a whole registry in one call. With `external`, it converts one schema and refers to the others.
  const options = { ...optionsFor(io), external: { registry, uri, defs: {} } };
  return Object.fromEntries(
    await mapInTurns(
      Object.entries(named),
      ([name, schema]) => [name, cleaned(z.toJSONSchema(schema, options))] as const,
    ),
  );
}

function optionsFor(io: "input" | "output") {
  return {
    io,
    target: "draft-2020-12",
    override({ zodSchema, jsonSchema }: { zodSchema: unknown; jsonSchema: JsonSchema }) {
      // Contracts accept any resource name, but a request may only use those that the manifests declare.
      if (io === "input" && zodSchema === schemas.resourceSchema) {
        delete jsonSchema["pattern"];
        jsonSchema["enum"] = schemas.accessModelOf(Object.values(manifests)).resources;
      }
      // Responses may gain fields, which would break a client that rejects unknown ones.
      if (io === "output" && jsonSchema["additionalProperties"] === false) {
        delete jsonSchema["additionalProperties"];
      }
      describeTuple(jsonSchema);
      // `format` is enough, and the pattern adds half a kilobyte each time.
      if (jsonSchema["format"] === "date-time") delete jsonSchema["pattern"];
    },
  } as const;
}

/**
 * Describes a tuple as an array of fixed length. `prefixItems` with `items: false` is correct, but many client generators fail
 * on it or ignore it.
 */
function describeTuple(jsonSchema: JsonSchema): void {
  const { prefixItems } = jsonSchema;
  if (!Array.isArray(prefixItems)) return;
  const kinds = new Map(prefixItems.map((item) => [JSON.stringify(item), item as unknown]));
  delete jsonSchema["prefixItems"];
  jsonSchema["items"] = kinds.size === 1 ? prefixItems[0] : { anyOf: [...kinds.values()] };
  jsonSchema["minItems"] = prefixItems.length;
  jsonSchema["maxItems"] = prefixItems.length;
}

/** Drops `$schema` and `$id`: in OpenAPI, the document sets the dialect and the location gives the name. */
function cleaned(schema: object): JsonSchema {
  const { $schema: _dialect, $id: _name, ...rest } = schema as JsonSchema;
  return rest;
}
