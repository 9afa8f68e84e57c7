import { errorCode, errorMessage } from "@pi-controller/runtime";
import { MDNS_PORT } from "./link.ts";

const REASONS: Readonly<Record<string, string>> = {
  EACCES: "this user is not allowed to open the port",
  EADDRNOTAVAIL: "the address is no longer on this interface",
  ENODEV: "the interface does not support multicast",
  ENETUNREACH: "there is no route for multicast over this interface",
  EHOSTUNREACH: "there is no route for multicast over this interface",
  ENETDOWN: "the interface is down",
  EPERM: "a firewall on this machine blocks multicast",
  ENOBUFS: "no buffer space is available",
};

/** Why multicast DNS does not work, in a sentence for the log. */
export function explainMulticastError(error: unknown): string {
  const code = errorCode(error) ?? "";
  if (code === "EADDRINUSE") return `UDP port ${MDNS_PORT} is in exclusive use by another program`;
  const reason = REASONS[code];
  return reason === undefined ? errorMessage(error) : `${reason} (${code})`;
}
