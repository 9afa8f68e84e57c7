import * as z from "zod";

/** One machine's configuration for an address that it shares with others (VRRP, RFC 9568). */
export const sharedAddressSchema = z.strictObject({
  address: z.ipv4(),
  interface: z.string().regex(/^[A-Za-z0-9_.:-]{1,15}$/, "must be a network interface such as eth0"),
  /** The machine's own address on that interface. */
  own: z.ipv4(),
  /** Addresses of the other machines. */
  peers: z.array(z.ipv4()).max(254),
  /** The same on all machines. */
  routerId: z.int().min(1).max(255),
  /** The running machine with the highest priority takes the address when it is free. */
  priority: z.int().min(1).max(254),
  /** Where the machine's page answers in plain HTTP. If it does not, the machine gives up the address. */
  page: z.strictObject({ address: z.union([z.ipv4(), z.ipv6()]), port: z.int().min(1).max(65_535) }),
});
export type SharedAddress = z.infer<typeof sharedAddressSchema>;
