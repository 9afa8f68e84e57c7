// Requests to a device's node that may run an earlier release, which refuses the fields that it does not know.
import { MeshError } from "@pi-controller/schema";

const PROTECTING_FIELDS: ReadonlySet<string> = new Set(["afterMaxOn", "riseWithinSeconds", "original"]);

/** The fields that a node has refused because its release lacks them. Empty for any other error. */
export function unknownFieldsOf(error: unknown): string[] {
  const fields = error instanceof MeshError ? (error.details.fields ?? []) : [];
  return fields.filter(({ message }) => message.startsWith("unknown field")).map(({ field }) => field);
}

/** Explains a node's refusal of settings that its release lacks. Undefined for any other error. */
export function unknownSettingError(error: unknown, nodeName: string): MeshError | undefined {
  const names = unknownFieldsOf(error);
  if (names.length === 0) return undefined;
  const message = names.some((name) => PROTECTING_FIELDS.has(name))
    ? `${nodeName} runs an older version, which cannot block or trip a device: upgrade it first`
    : `${nodeName} runs a version without ${names.join(", ")}: upgrade it first`;
  const fields = names.map((name) => ({ field: name === "original" ? "node" : name, message }));
  return new MeshError("INVALID_ARGUMENT", message, { fields });
}
