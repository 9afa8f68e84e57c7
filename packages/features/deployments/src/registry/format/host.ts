import { isIP } from "node:net";
import { domainToASCII } from "node:url";
import type { Field } from "./field.ts";

const LABEL = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;
const MAX_LENGTH = 253;

/** @returns the host name as a browser sends it; undefined for `""`, with which a deployment clears its package's host */
export function readHost(field: Field): string | undefined {
  const typed = field.text().trim();
  if (typed === "") return undefined;
  if (/[:/?#\\]/.test(typed))
    field.fail("must be only a host name, such as app.example.com, without http://, a port or a path");
  const host = domainToASCII(typed).replace(/\.$/, "");
  if (isIP(host) !== 0) field.fail("must be a host name, such as app.example.com, and not an IP address");
  if (host.length > MAX_LENGTH || !host.split(".").every((label) => LABEL.test(label)))
    field.fail("must be one host name of letters, digits, hyphens and dots, such as app.example.com");
  return host;
}
