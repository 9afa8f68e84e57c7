import { listAppBackups } from "@pi-controller/apps/contract";
import { usePolled } from "../../../session/use-polled.ts";
import { useComposeChanges } from "../parts.tsx";

const POLL_EVERY_REFRESHES = 15;

/** An app's backups, newest first. */
export function useBackups(name: string) {
  return usePolled(async (client, call) => {
    const { items } = await client.call(listAppBackups, { name }, call);
    return items.toSorted((one, other) => Date.parse(other.at) - Date.parse(one.at));
  }, useComposeChanges(POLL_EVERY_REFRESHES));
}
