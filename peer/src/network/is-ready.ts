import { request as askPlain } from "node:http";
import { request as askSecurely } from "node:https";

const ANSWERS_WITHIN_MS = 5_000;

/** Probes the readiness of an API on this machine, as a load balancer would. */
export function isReady(url: string): Promise<boolean> {
  const { hostname, port, protocol } = new URL(url);
  // The certificate may come from a root that this process does not trust.
  const options = {
    host: hostname.replace(/^\[|\]$/g, ""),
    port,
    path: "/readyz",
    rejectUnauthorized: false,
    agent: false,
    timeout: ANSWERS_WITHIN_MS,
  };
  return new Promise((resolve) => {
    const request = protocol === "https:" ? askSecurely(options) : askPlain(options);
    request
      .on("response", (response) => {
        response.resume();
        resolve(response.statusCode === 200);
      })
      .on("timeout", () => request.destroy())
      .on("error", () => resolve(false))
      .end();
  });
}
