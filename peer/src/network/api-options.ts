import type { ApiOptions } from "@pi-controller/http";
import type { Config } from "../config/config.ts";
import { configuredNames } from "./configured-names.ts";
import { apiHosts } from "./reachable-names.ts";

/** The HTTP server's options, which are the same for both stages. */
export function apiOptions(
  config: Config,
  { version, hostNames }: { readonly version: string; readonly hostNames: () => readonly string[] },
): ApiOptions {
  const [host = "0.0.0.0", ...moreHosts] = apiHosts(config);
  return {
    host,
    moreHosts,
    port: config.port,
    version,
    hostNames: () => [...hostNames(), ...configuredNames(config)],
    hsts: config.hsts,
    ...(config.allowFrom.length === 0 ? {} : { allowedNetworks: config.allowFrom }),
    trustedProxies: config.trustedProxy,
    ...(config.uiDir === "" ? {} : { uiDirectory: config.uiDir }),
  };
}
