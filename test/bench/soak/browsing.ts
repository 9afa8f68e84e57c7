// Activities that only read: pages, streams and metrics.
import { once } from "node:events";
import {
  type ClientHttp2Session,
  connect,
  type IncomingHttpHeaders,
  type IncomingHttpStatusHeader,
  type OutgoingHttpHeaders,
} from "node:http2";
import { text as readText } from "node:stream/consumers";
import { watchDevices } from "@pi-controller/devices/contract";
import { watchFlags } from "@pi-controller/flags/contract";
import { watchTopology } from "@pi-controller/topology/contract";
import { bearer } from "../../../scripts/mesh-setup.ts";
import { waitFor } from "../../support/wait.ts";
import type { Turn } from "./workload.ts";

const TIMEOUT_MS = 20_000;
const STREAM_MS = 10_000;
const SESSION = "/api/v2/session";
const LISTS = [
  "nodes",
  "pins",
  "devices",
  "rules",
  "flags",
  "locks",
  "events",
  "audit",
  "backups",
  "topology",
];

/**
 * Loads the web UI over HTTP/2, logs in, reads the lists behind its pages, and logs out. Every fifth session is left open, and
 * every third connection is cut instead of closed.
 */
export async function browse({ anyMember, mesh, number }: Turn): Promise<void> {
  const connection = connect(`https://127.0.0.1:${anyMember().port}`, { ca: mesh.root });
  try {
    await once(connection, "connect", { signal: AbortSignal.timeout(TIMEOUT_MS) });
    // The requests report the same error.
    connection.on("error", () => {});
    const { text: page } = await request(connection, { ":path": "/" });
    const files = [...page.matchAll(/(?:src|href)="\.(\/[^"]+)"/g)].map(([, path]) => path);
    await Promise.all(files.map((path) => request(connection, { ":path": path, "accept-encoding": "br" })));
    const { password, userName } = mesh.access;
    const login = { ":method": "POST", ":path": SESSION, "content-type": "application/json" };
    const { cookie } = await request(connection, login, JSON.stringify({ userName, password }));
    await Promise.all(LISTS.map((list) => request(connection, { ":path": `/api/v2/${list}`, cookie })));
    if (number % 5 > 0) await request(connection, { ":method": "DELETE", ":path": SESSION, cookie });
  } finally {
    if (number % 3 === 0) connection.destroy();
    else connection.close();
  }
}

export async function followStreams({ anyMember, pause }: Turn): Promise<void> {
  const { client } = anyMember();
  const ignore = () => {};
  const streams = [
    client.events.stream({ onEvent: ignore }),
    client.gpio.follow({ node: anyMember().id }, { onChanges: ignore }),
    client.follow(watchDevices, {}, { onChanges: ignore }),
    client.follow(watchFlags, {}, { onChanges: ignore }),
    client.follow(watchTopology, {}, { onChanges: ignore }),
  ];
  try {
    await waitFor("all streams are live", () => streams.every(({ status }) => status.state === "live"), {
      withinMs: TIMEOUT_MS,
    });
    await pause(STREAM_MS);
  } finally {
    for (const stream of streams) stream.close();
  }
}

export async function scrape({ anyMember, mesh }: Turn): Promise<void> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const response = await fetch(`${anyMember().url}/metrics`, { headers: bearer(mesh.access), signal });
  const body = await response.text();
  if (!response.ok) throw new Error(`/metrics answered ${response.status}: ${body}`);
}

/** @throws Error unless the status is a success */
async function request(
  connection: ClientHttp2Session,
  headers: OutgoingHttpHeaders,
  body?: string,
): Promise<{ text: string; cookie: string }> {
  const stream = connection.request(headers, { signal: AbortSignal.timeout(TIMEOUT_MS) }).end(body);
  const [[response], text] = await Promise.all([once(stream, "response"), readText(stream)]);
  const { ":status": status = 0, "set-cookie": cookies } = response as IncomingHttpHeaders &
    IncomingHttpStatusHeader;
  if (status < 200 || status > 299)
    throw new Error(`${String(headers[":path"])} answered ${status}: ${text}`);
  return { text, cookie: cookies?.[0]?.split(";")[0] ?? "" };
}
