import * as z from "zod";
import type { RootAccess } from "../root-access.ts";

/** A network interface as Linux names it. It cannot contain a slash, so it cannot lead out of a directory. */
export const adapterNameSchema = z
  .string()
  .regex(/^[\w.-]{1,15}$/, "must be a network interface, such as wlan0");

/** @returns the lease file of NetworkManager's DHCP server on an adapter; null if there is none */
export async function readHotspotLeases(access: RootAccess, adapter: string): Promise<string | null> {
  return (await access.read(`/var/lib/NetworkManager/dnsmasq-${adapter}.leases`)) ?? null;
}
