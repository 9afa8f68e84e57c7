import { X509Certificate } from "node:crypto";
import { fieldError, type MeshError } from "@pi-controller/schema";
import { brokerAddress } from "../broker/broker.ts";
import {
  brokerUrlOf,
  DEFAULT_DISCOVERY_PREFIX,
  DEFAULT_ROLE,
  defaultBaseTopic,
  type MqttChange,
  type MqttSettings,
} from "../contract/index.ts";
import type { AcceptedConnection, BrokerAccess } from "./broker-access.ts";
import { isSameLogin } from "./same-login.ts";

export interface ChangeContext {
  readonly meshName: string;
  readonly hasRole: (name: string) => boolean;
}

/**
 * Merges a user's change into the current connection.
 *
 * @throws MeshError INVALID_ARGUMENT, naming the field
 */
export function applyChange(
  current: Omit<AcceptedConnection, "revision"> | undefined,
  change: MqttChange,
  mesh: ChangeContext,
): BrokerAccess {
  const settings = mergeSettings(current?.settings, change, mesh.meshName);
  checkSettings(settings, mesh.hasRole);
  if (
    change.brokerPassword === undefined &&
    current !== undefined &&
    isSameLogin(current.settings, settings)
  ) {
    if (current.lacksPassword)
      throw invalid("brokerPassword", "is required, because this node has not received the current password");
    return { settings, password: current.password };
  }
  const password = change.brokerPassword ?? undefined;
  if (password !== undefined && settings.userName === undefined) {
    throw invalid("userName", "is required with a password");
  }
  return { settings, password };
}

/** @throws MeshError INVALID_ARGUMENT, naming the field */
export function checkSettings(settings: MqttSettings, hasRole: ChangeContext["hasRole"]): void {
  if (!hasRole(settings.role))
    throw invalid("role", `must be an existing role, but ${settings.role} was not found`);
  if (settings.caCertificate === undefined) return;
  if (!brokerAddress(settings.url).isTls)
    throw invalid("caCertificate", "requires a URL that starts with mqtts://");
  parseCertificate(settings.caCertificate);
}

function mergeSettings(before: MqttSettings | undefined, change: MqttChange, meshName: string): MqttSettings {
  const url = change.url === undefined ? before?.url : brokerUrlOf(change.url);
  if (url === undefined) throw invalid("url", "is required, for example mqtt://broker.local");
  const keptCertificate = brokerAddress(url).isTls ? before?.caCertificate : undefined;
  const { caCertificate = keptCertificate, userName = before?.userName } = change;
  return {
    url,
    ...(userName === null || userName === undefined ? {} : { userName }),
    ...(caCertificate === null || caCertificate === undefined ? {} : { caCertificate }),
    role: change.role ?? before?.role ?? DEFAULT_ROLE,
    discoveryPrefix: change.discoveryPrefix ?? before?.discoveryPrefix ?? DEFAULT_DISCOVERY_PREFIX,
    baseTopic: change.baseTopic ?? before?.baseTopic ?? defaultBaseTopic(meshName),
  };
}

/** TLS would silently ignore a damaged certificate. */
function parseCertificate(pem: string): X509Certificate {
  try {
    return new X509Certificate(pem);
  } catch {
    throw invalid("caCertificate", "must be a complete certificate in PEM format");
  }
}

function invalid(field: keyof MqttChange, message: string): MeshError {
  return fieldError(`Invalid MQTT connection: ${field}`, field, message);
}
