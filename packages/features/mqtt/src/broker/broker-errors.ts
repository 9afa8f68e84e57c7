// Turns socket errors and MQTT 5 reason codes (section 2.4 of the standard) into messages that say what to check.
import { errorCode } from "@pi-controller/runtime";
import { describeNetworkError, MeshError } from "@pi-controller/schema";
import type { BrokerAccess } from "../connection/broker-access.ts";
import { brokerAddress } from "./broker.ts";

const NOT_MQTT_5 = "it is not an MQTT 5 broker";
export const RETAIN_NOT_SUPPORTED = 0x9a;
const BAD_LOGIN = [0x86, 0x87];
const REASONS: ReadonlyMap<number, string> = new Map([
  // A 3.1.1 broker's answer to an unknown version.
  [0x01, NOT_MQTT_5],
  [0x81, `${NOT_MQTT_5}, or this port is for WebSockets`],
  [0x84, NOT_MQTT_5],
  [0x85, "it does not accept this node's client id"],
  [0x87, "its access rules do not allow it"],
  [0x88, "it is unavailable"],
  [0x89, "it is busy"],
  [0x8a, "it has banned this client"],
  [0x8b, "it is shutting down"],
  [0x8e, "another client has connected with this node's client id"],
  [0x95, "a message is larger than it allows"],
  [0x97, "its quota has been exceeded"],
  [RETAIN_NOT_SUPPORTED, "it does not support retained messages"],
]);

export function brokerError(message: string): MeshError {
  return new MeshError("UNAVAILABLE", message);
}

/** @param cause an error, or a reason code */
export function describeCause(cause: unknown): string {
  const code = reasonCodeOf(cause);
  if (code === undefined) return describeNetworkError(cause);
  return REASONS.get(code) ?? `it returned reason code 0x${code.toString(16)}`;
}

/** @param cause undefined if the broker closed the connection without giving a reason */
export function describeConnectFailure({ password, settings }: BrokerAccess, cause: unknown): string {
  if (BAD_LOGIN.includes(reasonCodeOf(cause) ?? 0)) {
    if (password !== undefined) return "it rejected the user name or password";
    return settings.userName === undefined
      ? "it requires a user name and password"
      : "it requires a password";
  }
  if (cause === undefined || errorCode(cause) === "ECONNRESET") {
    const hint = brokerAddress(settings.url).isTls
      ? "If this port does not use TLS, use mqtt://"
      : "If this port uses TLS, use mqtts://";
    return `it closed the connection. ${hint}`;
  }
  const text = describeCause(cause);
  const isUntrusted = /self-signed|not signed by a trusted/.test(text);
  return isUntrusted ? `${text}. Provide the certificate of the CA that signed it` : text;
}

function reasonCodeOf(cause: unknown): number | undefined {
  const code = cause instanceof Error && "code" in cause ? cause.code : cause;
  return typeof code === "number" ? code : undefined;
}
