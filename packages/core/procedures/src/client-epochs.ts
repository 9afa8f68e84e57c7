import { RecentMap } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { CallContext } from "./call-context.ts";

const MAX_CLIENTS = 10_000;

/**
 * Refuses a change that was stuck in a node which its client has left since. Otherwise an "on" in a node that hangs would
 * arrive when that node wakes up, after the "off" that the client has sent through another.
 */
export class ClientEpochs {
  /** Has only the clients that have moved. */
  readonly #latest = new RecentMap<string, number>(MAX_CLIENTS);

  /** @throws MeshError FAILED_PRECONDITION if a call with a later epoch of the same client has been here */
  admit({ clientEpoch, requester }: Pick<CallContext, "clientEpoch" | "requester">): void {
    if (clientEpoch === undefined) return;
    const [client, digits] = clientEpoch.split(".");
    const key = `${client} ${requester.userId ?? `name:${requester.userName}`}`;
    const epoch = Number(digits);
    if (epoch < (this.#latest.get(key) ?? 0))
      throw new MeshError(
        "FAILED_PRECONDITION",
        "The change was refused, because its client has moved to another node",
      );
    if (epoch > 0) this.#latest.set(key, epoch);
  }
}
