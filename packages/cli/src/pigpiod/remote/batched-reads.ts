import type { Observed } from "@pi-controller/hardware/schemas";
import type { Grant, RemoteNode } from "./remote-node.ts";

/** Asks the node for the state of a pin. @throws MeshError */
export type ReadPin = (grant: Grant) => Promise<Observed>;

interface Batch {
  readonly grants: Grant[];
  readonly states: Promise<readonly Observed[]>;
}

/** Sends reads that start together, such as those of a bank, as one request. */
export function batchedReads(channel: Pick<RemoteNode["channel"], "read" | "readAll">): ReadPin {
  let open: Batch | undefined;

  function start(): Batch {
    const grants: Grant[] = [];
    const states = Promise.resolve().then(() => {
      open = undefined;
      return channel.readAll(grants);
    });
    return { grants, states };
  }

  return async (grant) => {
    open ??= start();
    const { grants, states } = open;
    const index = grants.push(grant) - 1;
    const all = await states.catch((error: unknown) => {
      if (grants.length === 1) throw error;
      return undefined;
    });
    // One faulty pin fails the whole request, so each pin then asks for itself.
    return all?.[index] ?? channel.read(grant);
  };
}
