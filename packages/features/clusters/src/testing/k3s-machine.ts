import { startSimulatedMachine } from "@pi-controller/hosts/testing";
import { k3sActions } from "../root/index.ts";

export type K3sMachine = Awaited<ReturnType<typeof startK3sMachine>>;

/** Starts a simulated machine whose `host` also has the actions for K3s. */
export async function startK3sMachine(directory?: string) {
  const machine = await startSimulatedMachine([k3sActions], directory);
  return { ...machine, host: { ...machine.host, ...machine.rootClient(k3sActions) } };
}
