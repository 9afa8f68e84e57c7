import type { RootAccess } from "@pi-controller/hosts";
import { configuredUnit, k3sState, SETTINGS } from "@pi-controller/hosts/k3s";
import type { K3sAddresses } from "../contract/k3s-schemas.ts";
import { restartK3s } from "./k3s-unit.ts";

/** @returns null for a server that has joined no other */
export async function readJoinUrl(access: RootAccess): Promise<string | null> {
  return /^server: "(.*)"$/m.exec((await access.read(SETTINGS)) ?? "")?.[1] ?? null;
}

/** Replaces only the addresses in `config.yaml`. The token stays, and with it the hash that pins the cluster's authority. */
export async function changeAddresses(
  access: RootAccess,
  { joinUrl, nodeIp, tlsNames }: K3sAddresses,
): Promise<void> {
  await configuredUnit(access);
  const changes: Readonly<Record<string, unknown>> = {
    "node-ip": nodeIp,
    server: joinUrl,
    "tls-san": tlsNames,
  };
  const text = ((await access.read(SETTINGS)) ?? "").replaceAll(
    /^(node-ip|server|tls-san): .+$/gm,
    (line, key: string) => (changes[key] === undefined ? line : `${key}: ${JSON.stringify(changes[key])}`),
  );
  await access.write(SETTINGS, text, 0o600);
  if ((await k3sState(access)).state !== "stopped") await restartK3s(access);
}
