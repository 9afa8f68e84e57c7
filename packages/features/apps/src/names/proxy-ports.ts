import type { ProxyPorts } from "../root/inputs.ts";

export const HTTP_PORT = 80;
/** Best first. */
export const HTTPS_PORTS: readonly number[] = [443, 8_443, 8_444, 8_445, 8_446];

export function isProxyPort(port: number): boolean {
  return port === HTTP_PORT || HTTPS_PORTS.includes(port);
}

/**
 * Chooses the proxy's ports. It yields to every other program, because apps such as Pi-hole need these ports themselves.
 *
 * @returns undefined if all HTTPS ports are taken
 */
export function chooseProxyPorts(taken: readonly number[]): ProxyPorts | undefined {
  const https = HTTPS_PORTS.find((port) => !taken.includes(port));
  return https === undefined ? undefined : { https, http: taken.includes(HTTP_PORT) ? null : HTTP_PORT };
}
