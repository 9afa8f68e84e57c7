// How people write what an app's name leads to, in `--web` and in the home file.
import { type AppView, webSchema } from "../contract/index.ts";

export const WEB_FORM = "must be a service and the port inside its container, such as web:8080, or none";

/** Reads `web:8080` or `https://web:8443`. @returns null for `none`; undefined for anything else */
export function parseWeb(text: string): AppView["web"] | undefined {
  if (text.trim().toLowerCase() === "none") return null;
  const [, scheme, service, port] = /^(?:(https?):\/\/)?([^:/\s]+) ?: ?(\d+)\/?$/.exec(text.trim()) ?? [];
  return webSchema.safeParse({ scheme, service, port: Number(port) }).data;
}

export function webText(web: AppView["web"]): string {
  return web === null ? "none" : `${web.scheme === "https" ? "https://" : ""}${web.service}:${web.port}`;
}
