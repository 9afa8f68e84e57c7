import type { Caller } from "@pi-controller/cli-kit";
import { listDevices } from "@pi-controller/devices/contract";
import { MeshError } from "@pi-controller/schema";

/**
 * The name of the device that has this display name, in any case.
 *
 * @returns the text unchanged if none has it, or if the user may not list devices
 * @throws MeshError INVALID_ARGUMENT if several have it
 */
export async function deviceNameOf(client: Caller, text: string): Promise<string> {
  const { items } = await client.call(listDevices, {}).catch((error: unknown) => {
    if (error instanceof MeshError && error.code === "PERMISSION_DENIED") return { items: [] };
    throw error;
  });
  if (items.some(({ name }) => name === text)) return text;
  const names = items
    .filter(({ displayName, name }) => [name, displayName].some((each) => each && fold(each) === fold(text)))
    .map(({ name }) => name);
  if (names.length <= 1) return names[0] ?? text;
  throw new MeshError(
    "INVALID_ARGUMENT",
    `Several devices are called ${text}; give one of their names instead: ${names.join(", ")}`,
  );
}

function fold(text: string): string {
  return text.normalize().toLowerCase();
}
