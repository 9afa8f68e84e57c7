import type { GpioView } from "@pi-controller/pins/contract";
import type { NodePage } from "@pi-controller/schema";
import { waitFor } from "../wait.ts";
import type { MachineMesh } from "./machine-mesh.ts";

const WIRING = "/var/lib/pi-controller/simulated-pins";

/** Wires GPIO17 of a machine's simulated board to GPIO27. @returns the reservation of GPIO27 as an input */
export async function probeGpio17({ command, machine }: MachineMesh, name: string): Promise<GpioView> {
  await machine(name).run(["runuser", "--user=pi-controller", "tee", WIRING], "wire GPIO17 GPIO27\n");
  // The wire has to survive a power cut.
  await machine(name).run(["sync", WIRING]);
  const { items } = await command<NodePage>("GET", "nodes");
  const node = items.find((each) => each.name === name)?.id;
  const request = { node, resource: "GPIO27", mode: { kind: "input" }, ttlMs: null };
  return waitFor("GPIO27 is reserved", () =>
    command<GpioView>("POST", "pins", request, { "idempotency-key": `probe-${name}` }),
  );
}
