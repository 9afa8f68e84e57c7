import { isIP } from "node:net";
import type { Config } from "../config/config.ts";

export type NameSettings = Pick<Config, "hostName"> & Partial<Pick<Config, "publicUrl">>;

/** The DNS names that the owner has given this node. */
export function configuredNames({ hostName, publicUrl = "" }: NameSettings): readonly string[] {
  const host = URL.parse(publicUrl)?.hostname;
  return host === undefined || host.startsWith("[") || isIP(host) !== 0 ? hostName : [...hostName, host];
}
