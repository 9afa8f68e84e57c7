import { MeshError, parseInput, readHostPort } from "@pi-controller/schema";
import { type ForwardingSettings, forwardingSettingsSchema } from "../contract/index.ts";

/** Splits `HOST:PORT`. @throws MeshError INVALID_ARGUMENT */
export function toStoredSettings(typed: ForwardingSettings): ForwardingSettings {
  const { host, port = typed.port } = readHostPort(typed.host) ?? typed;
  if (port !== (typed.port ?? port)) {
    const message = `differs from the port in host, which is ${port}`;
    throw new MeshError("INVALID_ARGUMENT", `Invalid settings: port ${message}`, {
      fields: [{ field: "port", message }],
    });
  }
  const settings = { ...typed, host, ...(port !== undefined && { port }) };
  return parseInput(forwardingSettingsSchema, settings, "settings");
}
