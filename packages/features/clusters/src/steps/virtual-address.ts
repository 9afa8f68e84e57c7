// The steps that give the mesh a virtual address with a new cluster.
import { asStepFailure, type StepAction, StepFailure, stepAction } from "@pi-controller/operations";
import { abortable } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import type { StepComponents } from "./run-k3s.ts";

export const INSTALL_KEEPALIVED = "clusters.install-keepalived";
export const SET_VIRTUAL_ADDRESS = "clusters.set-virtual-address";

const ADVICE =
  "Without the internet, install Debian's package keepalived by hand on each server, and try again. Or create the cluster without a virtual address.";

/** Lets this server take over the mesh's virtual address. */
export function installKeepalived({ addressSetup, nodes }: StepComponents): StepAction {
  return stepAction({
    name: INSTALL_KEEPALIVED,
    input: z.object({}),
    async run(_, { report, signal }) {
      report("Waiting for the package manager");
      await abortable(addressSetup.install(), signal).catch((error: unknown) => {
        if (signal.aborted || !(error instanceof MeshError)) throw error;
        throw new StepFailure(
          `${nodes.nameOf(nodes.self)}: ${error.message}`,
          { advice: ADVICE },
          { cause: error },
        );
      });
    },
  });
}

/** Publishes the address that the user has signed with the plan. */
export function setVirtualAddress({ addressSetup }: StepComponents): StepAction {
  return stepAction({
    name: SET_VIRTUAL_ADDRESS,
    input: z.object({ choice: z.string() }),
    run: ({ choice }) =>
      addressSetup.set(choice).catch((error: unknown) => {
        throw asStepFailure(error, "Create the cluster with that address, or without one.");
      }),
    undo: ({ choice }) => addressSetup.unset(choice),
  });
}
