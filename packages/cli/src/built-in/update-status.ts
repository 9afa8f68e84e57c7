import type { Client } from "@pi-controller/client";
import { ifAnswered } from "./if-answered.ts";

/** What the user has to do about Debian's updates. @returns null if the node cannot tell */
export async function readUpdateReminders(client: Pick<Client, "call">): Promise<string[] | null> {
  const { listDebianUpdates, updateReminders } = await import("@pi-controller/upgrades/contract");
  const list = await ifAnswered(client.call(listDebianUpdates, {}));
  return list && updateReminders(list).map(({ text }) => text);
}
