import { rulesCollection } from "../published.ts";
import type { TestHome } from "./test-home.ts";

/** Cuts the file of a stopped node short, and spoils the signatures of the copies from which the node would repair it. */
export async function damageBeyondRepair(home: TestHome, node: string): Promise<void> {
  home.disks.set(node, '{"rules":[{"spec":');
  const copies = home.node(node).documents.own.collection(rulesCollection);
  const signature = await home.as("ada").signIntent("0".repeat(64), 1_000);
  for (const { signed, ...copy } of copies.all())
    await copies.put(copy.spec.name, { ...copy, signed: signed && { ...signed, signature } });
}
