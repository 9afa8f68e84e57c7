import { MeshError, parseInput, readHostPort } from "@pi-controller/schema";
import {
  DEFAULT_MAX_LINE_BYTES,
  type ForwardingSettings,
  forwardingSettingsSchema,
} from "../contract/index.ts";

/**
 * Splits `HOST:PORT`, and leaves out the defaults of the fields that release ca314f6b would refuse.
 *
 * @throws MeshError INVALID_ARGUMENT
 */
export function toStoredSettings({
  framing,
  maxLineBytes,
  ...typed
}: ForwardingSettings): ForwardingSettings {
  const { host, port = typed.port } = readHostPort(typed.host) ?? typed;
  if (port !== (typed.port ?? port)) {
    const message = `differs from the port in host, which is ${port}`;
    throw new MeshError("INVALID_ARGUMENT", `Invalid settings: port ${message}`, {
      fields: [{ field: "port", message }],
    });
  }
  const settings = {
    ...typed,
    host,
    ...(port !== undefined && { port }),
    ...(framing === "newline" && { framing }),
    ...(maxLineBytes !== undefined && maxLineBytes !== DEFAULT_MAX_LINE_BYTES && { maxLineBytes }),
  };
  return parseInput(forwardingSettingsSchema, settings, "settings");
}
