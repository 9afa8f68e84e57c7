import { request } from "node:http";

const CHECK_WITHIN_MS = 5_000;

/** Whether a kubeconfig's `proxy-url` leads from this computer to a server of its cluster. */
export function opensTunnel(proxyUrl: string): Promise<boolean> {
  const { origin, password, username } = new URL(proxyUrl);
  return new Promise((resolve) => {
    request(origin, {
      method: "CONNECT",
      path: "kubernetes:6443",
      headers: { "proxy-authorization": `Basic ${btoa(`${username}:${password}`)}` },
      agent: false,
      signal: AbortSignal.timeout(CHECK_WITHIN_MS),
    })
      .on("connect", ({ statusCode }, socket) => {
        socket.destroy();
        resolve(statusCode === 200);
      })
      .on("error", () => resolve(false))
      .end();
  });
}
