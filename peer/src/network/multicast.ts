import { type Mdns, mdns } from "@pi-controller/mesh";
import { isLoopback, lastingInterfaces } from "@pi-controller/runtime";
import type { Config } from "../config/config.ts";
import type { Component } from "../context.ts";

/**
 * Multicast DNS as the peer is to speak it: not at all, or only within this machine when nobody else could connect.
 */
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
