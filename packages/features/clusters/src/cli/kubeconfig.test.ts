import type { Caller } from "@pi-controller/cli-kit";
import { expect, it } from "vitest";
import { downloadKubeconfig } from "./kubeconfig.ts";

const PLAIN = "# Warning: It needs pi-a.\n";
const NAMED = "  proxy-url: http://home:key@pi-controller.local:8080\n";
const client = {
  call: async (_: unknown, { via }: { readonly via?: string }) =>
    via === "pi-controller.local" ? NAMED : PLAIN,
} as unknown as Caller;

it.each([
  ["uses the shared name where it works", undefined, true, true, NAMED],
  ["keeps the address if kubectl has no mDNS", undefined, false, true, PLAIN],
  ["keeps the address if another mesh has the shared name", undefined, true, false, PLAIN],
  ["keeps the host that the user chose", "pi-a.lan", true, true, PLAIN],
])("the downloaded kubeconfig %s", async (_, via, resolves, opens, expected) => {
  const network = { mayResolve: async () => resolves, opensTunnel: async () => opens };
  expect(await downloadKubeconfig(client, { id: "home", via }, network)).toBe(expected);
});
