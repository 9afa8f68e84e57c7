import { type StepAction, StepFailure, stepAction } from "@pi-controller/operations";
import { abortable } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import type { StepComponents } from "./run-k3s.ts";

export const INSTALL_KEEPALIVED = "clusters.install-keepalived";

const ADVICE =
  "Without the internet, install Debian's package keepalived by hand on each server, and try again. Or create the cluster without a virtual address, and run pictl mesh address delete.";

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
