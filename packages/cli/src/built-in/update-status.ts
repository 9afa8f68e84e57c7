import type { Client } from "@pi-controller/client";
import { ifAnswered } from "./if-answered.ts";

/** Reminders about Debian's updates for `pictl status`. @returns null if the request fails, as it does on earlier releases */
export async function readUpdateReminders(client: Pick<Client, "call">): Promise<string[] | null> {
  const { listDebianUpdates, updateReminders } = await import("@pi-controller/upgrades/contract");
  const list = await ifAnswered(client.call(listDebianUpdates, {}));
  return list && updateReminders(list).map(({ text }) => text);
}
