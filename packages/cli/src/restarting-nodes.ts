import { type Caller, plainText, type Terminal } from "@pi-controller/cli-kit";
import { restartWarningOf } from "@pi-controller/devices/boot";
import { listDevices } from "@pi-controller/devices/contract";
import { MeshError } from "@pi-controller/schema";

interface Components {
  readonly client: Caller;
  readonly terminal: Pick<Terminal, "note">;
}

/** Names the devices that can switch on while a node boots. @param node the node's id */
export async function warnOfRestart({ client, terminal }: Components, node: string): Promise<void> {
  const warning = await client.call(listDevices, { node }).then(
    ({ items }) => restartWarningOf(items),
    (error: unknown) => {
      // Restarting a node needs no right to devices.
      if (!(error instanceof MeshError)) throw error;
      return `Could not check which devices can switch on during the boot: ${error.message}`;
    },
  );
  if (warning !== undefined) terminal.note(`${plainText(warning)}\n`);
}
