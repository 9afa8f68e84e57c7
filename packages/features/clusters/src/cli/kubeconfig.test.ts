import type { Caller } from "@pi-controller/cli-kit";
import { expect, it } from "vitest";
import type { KubeconfigRequest } from "../access/user-kubeconfig.ts";
import { downloadKubeconfig } from "./kubeconfig.ts";

const DIRECT = "# Warning: It needs K3s on pi-a.\n";
const PROXIED = "# Warning: It needs pi-a.\n  proxy-url: http://home:key@pi-a:8080\n";
const NAMED = "  proxy-url: http://home:key@pi-controller.local:8080\n";
const client = {
  call: async (_: unknown, { failover, via }: KubeconfigRequest) => {
    if (!failover) return DIRECT;
    return via === "pi-controller.local" ? NAMED : PROXIED;
  },
} as unknown as Caller;

it.each([
  ["uses the shared name where it works", {}, true, /@/, NAMED],
  ["keeps the address if kubectl has no mDNS", {}, false, /@/, PROXIED],
  ["keeps the address if another mesh has the shared name", {}, true, /@pi-a/, PROXIED],
  ["keeps the host that the user chose", { via: "pi-a.lan" }, true, /@/, PROXIED],
  ["has no proxy that this computer cannot reach", {}, true, /nowhere/, DIRECT],
  ["has no proxy by default", { failover: undefined }, true, /@/, DIRECT],
  ["has no proxy if the user wants none", { failover: false }, true, /@/, DIRECT],
])("the downloaded kubeconfig %s", async (_, input, resolves, reachable, expected) => {
  const network = {
    mayResolve: async () => resolves,
    opensTunnel: async (url: string) => reachable.test(url),
  };
  expect(await downloadKubeconfig(client, { id: "home", failover: true, ...input }, network)).toBe(expected);
});

it("asks for no proxy if the direct kubeconfig has no warning", async () => {
  const echo = { call: async (_: unknown, input: object) => Object.keys(input).join() } as unknown as Caller;
  expect(await downloadKubeconfig(echo, { id: "home", failover: true })).toBe("id");
});
