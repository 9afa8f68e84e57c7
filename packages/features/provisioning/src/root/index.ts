import { defineRootActions, type RootClient, rootAction } from "@pi-controller/hosts";
import * as z from "zod";

/** A network interface as Linux names it. It cannot contain a slash, so it cannot lead out of a directory. */
const adapterNameSchema = z.string().regex(/^[\w.-]{1,15}$/, "must be a network interface, such as wlan0");

export const provisioningActions = defineRootActions({
  /** Reads the DHCP lease file of NetworkManager's hotspot on an adapter; null if there is none. */
  readHotspotLeases: rootAction({
    effect: "read",
    input: adapterNameSchema,
    inputName: "adapter",
    run: async (access, adapter) =>
      (await access.read(`/var/lib/NetworkManager/dnsmasq-${adapter}.leases`)) ?? null,
  }),
});

export type ProvisioningClient = RootClient<typeof provisioningActions>;
