import { procedure } from "@pi-controller/procedures/contract";
import { defineResource } from "@pi-controller/procedures/resource";
import {
  formatHostPort,
  nodeIdSchema,
  readHostPort,
  roleNameSchema,
  timestampSchema,
} from "@pi-controller/schema";
import * as z from "zod";

/** A connection only reads and operates, so this role allows it no more than `automation` would. */
export const DEFAULT_ROLE = "operator";
export const DEFAULT_DISCOVERY_PREFIX = "homeassistant";

export function defaultBaseTopic(meshName: string): string {
  return `pi-controller/${meshName}`;
}

function isBrokerUrl(text: string): boolean {
  return /^mqtts?:\/\/([\w.-]+|\[[\da-f:.]+\])(:[1-9]\d*)?\/?$/i.test(text) && URL.canParse(text);
}

export const TLS_PORT = 8883;

/** Completes `HOST` or `HOST:PORT` to a URL, with TLS if the port is the standard one for that. Other text stays as it is. */
export function brokerUrlOf(typed: string): string {
  const address = readHostPort(typed);
  if (address === undefined) return typed;
  return `${address.port === TLS_PORT ? "mqtts" : "mqtt"}://${formatHostPort(address)}`;
}

/** As people type it; see `brokerUrlOf`. */
const typedUrlSchema = z
  .string()
  .trim()
  .max(300)
  .refine((text) => !text.includes("@"), {
    error: "must not contain a user name or password, which have their own fields",
    abort: true,
  })
  .refine(
    (text) => isBrokerUrl(brokerUrlOf(text)),
    "must be an address such as broker.local:1883 or mqtt://broker.local, or mqtts://broker.local for TLS",
  );

const topicSchema = z
  .string()
  .max(128)
  .regex(
    /^[\w-]+(\/[\w-]+)*$/,
    "must be letters, digits, hyphens and underscores, with slashes between levels",
  );

const credentialSchema = z
  .string()
  .min(1, "must not be empty")
  .max(1_024)
  .regex(/^\P{Cc}*$/u, "must be one line of text");

const caCertificateSchema = z
  .string()
  .max(12_000)
  .refine((text) => !text.includes("PRIVATE KEY"), "must not contain a private key")
  .refine((text) => text.includes("-----BEGIN CERTIFICATE-----"), "must be a certificate in PEM format");

/** Everything about the connection except its password. */
export const mqttSettingsSchema = z.object({
  url: z.string().trim().max(300).refine(isBrokerUrl),
  userName: credentialSchema.optional(),
  caCertificate: caCertificateSchema.optional(),
  role: roleNameSchema,
  discoveryPrefix: topicSchema,
  baseTopic: topicSchema,
});
export type MqttSettings = z.infer<typeof mqttSettingsSchema>;

export const mqttConnectionSchema = mqttSettingsSchema.extend({ hasPassword: z.boolean() });
export type MqttConnection = z.infer<typeof mqttConnectionSchema>;

export const bridgeStatusSchema = z.object({
  /** `failed` keeps retrying. `off`: the node has no connection to make. `unknown`: it could not be asked. */
  state: z.enum(["connected", "connecting", "failed", "off", "unknown"]),
  /** Why it is not connected, or why it publishes nothing or gets no commands. */
  problem: z.string().max(1_000).nullable(),
  /** The number of devices that it publishes. */
  devices: z.int().nonnegative(),
  /** The last command that was refused or failed, since the connection was set or the peer started. */
  lastRefusal: z.object({ at: timestampSchema, device: z.string(), reason: z.string().max(500) }).nullable(),
});
export type BridgeStatus = z.infer<typeof bridgeStatusSchema>;

export const mqttNodeStatusSchema = bridgeStatusSchema.extend({ node: nodeIdSchema, name: z.string() });
export type MqttNodeStatus = z.infer<typeof mqttNodeStatusSchema>;

const path = "/api/v2/mqtt";

export const mqttConnection = defineResource({
  kind: "mqtt",
  noun: "MQTT connection",
  key: [],
  limit: 1,
  spec: z.strictObject({ ...mqttSettingsSchema.shape, brokerPassword: credentialSchema.nullish() }),
  secret: "brokerPassword",
  file: { isWritable: true },
  page: "home-assistant",
  verbs: ["delete", "history", "undo"],
  details: {
    delete: { summary: "Disconnect from the MQTT broker, and remove all entities from Home Assistant" },
  },
});
export type MqttSpec = z.infer<typeof mqttConnection.spec>;

export const getMqtt = procedure({
  name: "mqtt.get",
  summary: "Show the connection to the MQTT broker, and its status on each node",
  input: z.strictObject({}),
  output: z.object({ connection: mqttConnectionSchema.nullable(), nodes: z.array(mqttNodeStatusSchema) }),
  right: { verb: "get", resource: "mqtt" },
  isRevised: true,
  http: { method: "GET", path },
});
export type MqttOverview = z.infer<typeof getMqtt.output>;

export const setMqtt = procedure({
  name: "mqtt.set",
  summary: "Connect all nodes to an MQTT broker, for Home Assistant and for devices on MQTT",
  description:
    "The connection is tested first. Settings that you leave out keep their values, and null removes one. The password is kept " +
    "only while the URL, user name and CA certificate stay the same. You need the rights to see and operate all devices.",
  input: z.strictObject({
    url: typedUrlSchema
      .optional()
      .describe("The broker, such as broker.local:1883, or mqtts://broker.local for TLS"),
    userName: credentialSchema.nullish().describe("The user name for the broker"),
    brokerPassword: credentialSchema.nullish().describe("The password for the broker"),
    caCertificate: caCertificateSchema
      .nullish()
      .describe("The certificate of your own authority in PEM format, instead of the public ones"),
    role: roleNameSchema
      .optional()
      .describe(`The role that decides what is published and may be operated; initially ${DEFAULT_ROLE}`),
    discoveryPrefix: topicSchema
      .optional()
      .describe(`Home Assistant's discovery prefix; initially ${DEFAULT_DISCOVERY_PREFIX}`),
    baseTopic: topicSchema
      .optional()
      .describe(`The prefix of all state and command topics; initially ${defaultBaseTopic("MESH")}`),
    skipTest: z.boolean().optional().describe("Save it even if this node cannot connect now"),
  }),
  output: mqttConnectionSchema,
  right: { verb: "update", resource: "mqtt" },
  changes: "configuration",
  idempotency: "none",
  errors: ["FAILED_PRECONDITION"],
  meanings: {
    FAILED_PRECONDITION: "The connection test failed, or the connection has changed since it was read",
  },
  isRevised: true,
  http: { method: "PATCH", path },
});
export type MqttChange = z.infer<typeof setMqtt.input>;

export const deleteMqtt = mqttConnection.procedures.delete;
