import { askYesOrNo, type Caller, plainText, type Terminal } from "@pi-controller/cli-kit";
import { expectedRefusal } from "@pi-controller/device-model";
import { describeState, getDevice } from "@pi-controller/devices/contract";
import { MeshError } from "@pi-controller/schema";

/**
 * Asks before `devices set` operates a device that has `confirm`. Call it only on a terminal, so that scripts keep working.
 *
 * @returns whether to send the command
 * @throws MeshError FAILED_PRECONDITION, instead of asking, if a block or a trip forbids the command
 */
export async function confirmOperating(
  { client, terminal }: { readonly client: Caller; readonly terminal: Terminal },
  { name, value }: Readonly<Record<string, unknown>>,
): Promise<boolean> {
  // A cover would keep moving while the question waits.
  if (value === "stop") return true;
  const device = await client.call(getDevice, { name: String(name) }).catch((error: unknown) => {
    // Operating a device needs no right to see it, and the command itself reports a wrong name.
    if (
      error instanceof MeshError &&
      ["INVALID_ARGUMENT", "NOT_FOUND", "PERMISSION_DENIED"].includes(error.code)
    )
      return undefined;
    throw error;
  });
  if (device?.confirm !== true) return true;
  // Sending it unconfirmed would operate the device if the block has just ended.
  const refusal = expectedRefusal(device, value);
  if (refusal !== undefined)
    throw new MeshError("FAILED_PRECONDITION", refusal, { manual: "guides/protections" });
  const question = `Set ${device.displayName} (now ${describeState(device)}) to ${String(value)}?`;
  return askYesOrNo(terminal, plainText(question));
}
