import { type Caller, plainText } from "@pi-controller/cli-kit";
import { dependentsOf, editWarning } from "@pi-controller/device-model/dependents";
import { MeshError } from "@pi-controller/schema";
import { listDevices } from "../contract/index.ts";

/** The rules feature adds the rules that use the device. */
export async function deletionPlan(client: Caller, { name }: { readonly name: string }): Promise<string> {
  const effects = `Deleting the device ${plainText(name)} releases its pins.\nRoles and tokens that name it lose their rights to it.\n`;
  return (
    effects +
    (await dependentsLine(client, name, (names) => `These devices depend on it: ${names.join(", ")}.`))
  );
}

export function updatePlan(client: Caller, { name }: { readonly name: string }): Promise<string> {
  return dependentsLine(client, name, editWarning);
}

/** Empty if no device depends on it. */
async function dependentsLine(
  client: Caller,
  name: string,
  describe: (names: string[]) => string,
): Promise<string> {
  try {
    const names = dependentsOf(name, (await client.call(listDevices, {})).items).map((device) => device.name);
    return names.length === 0 ? "" : `${describe(names)}\n`;
  } catch (error) {
    // Changing a device does not need the right to list the others.
    if (!(error instanceof MeshError)) throw error;
    return `Could not check whether other devices use it: ${plainText(error.message)}\n`;
  }
}
