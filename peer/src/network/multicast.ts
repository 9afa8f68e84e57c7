import { type Mdns, mdns } from "@pi-controller/mesh";
import { isLoopback, lastingInterfaces } from "@pi-controller/runtime";
import type { Config } from "../config/config.ts";
import type { Component } from "../context.ts";

/** Creates the mDNS service, limited to loopback if the peer listens only there. Undefined if mDNS is turned off. */
export function createMulticast(
  { mdns: isWanted, listen }: Pick<Config, "mdns" | "listen">,
  component: Component,
): Mdns | undefined {
  if (!isWanted) return undefined;
  const parts = component("discovery");
  return mdns(listen.every(isLoopback) ? { ...parts, interfaces: loopbackInterfaces } : parts);
}

function loopbackInterfaces(): ReturnType<typeof lastingInterfaces> {
  const all = Object.entries(lastingInterfaces());
  return Object.fromEntries(all.filter(([, infos]) => infos?.some(({ internal }) => internal)));
}
