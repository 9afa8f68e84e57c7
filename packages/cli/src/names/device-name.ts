import { type Caller, isRateLimited } from "@pi-controller/cli-kit";
import { getDevice, listDevices } from "@pi-controller/devices/contract";
import { MeshError, slugOf } from "@pi-controller/schema";

/**
 * The name of the device that has this display name, in any case.
 *
 * @returns the text unchanged if none has it, or if the user may not list devices
 * @throws MeshError INVALID_ARGUMENT if several have it
 */
export async function deviceNameOf(client: Caller, text: string): Promise<string> {
  const { items } = await client.call(listDevices, {}).catch(async (error: unknown) => {
    if (error instanceof MeshError && error.code === "PERMISSION_DENIED") return { items: [] };
    if (!isRateLimited(error)) throw error;
    // No limit refuses the look-up of one device, and most names are made from the display name.
    const device = await client.call(getDevice, { name: slugOf(text) }).catch(() => undefined);
    if (device === undefined || fold(device.displayName) !== fold(text)) throw error;
    return { items: [device] };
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
