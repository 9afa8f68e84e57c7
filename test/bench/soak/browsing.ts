// Activities that only read: pages, streams and metrics.
import { watchDevices } from "@pi-controller/devices/contract";
import { watchFlags } from "@pi-controller/flags/contract";
import { watchTopology } from "@pi-controller/topology/contract";
import { bearer } from "../../../scripts/mesh-setup.ts";
import { waitFor } from "../../support/wait.ts";
import type { Turn } from "./workload.ts";

const TIMEOUT_MS = 20_000;
const STREAM_MS = 10_000;
const LISTS = [
  "nodes",
  "gpio",
  "devices",
  "rules",
  "flags",
  "locks",
  "events",
  "audit",
  "backups",
  "topology",
];

/** Loads the web UI, logs in, reads the lists behind its pages, and logs out. Every fifth session is left open. */
export async function browse({ anyMember, mesh, number }: Turn): Promise<void> {
  const { url } = anyMember();
  const { text: page } = await request(`${url}/`);
  for (const [, path] of page.matchAll(/(?:src|href)="\.(\/[^"]+)"/g)) await request(url + path);
  const { password, userName } = mesh.access;
  const { cookie } = await request(`${url}/api/v1/session`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ userName, password }),
  });
  const headers = { cookie };
  for (const list of LISTS) await request(`${url}/api/v1/${list}`, { headers });
  if (number % 5 > 0) await request(`${url}/api/v1/session`, { method: "DELETE", headers });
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

export function scrape({ anyMember, mesh }: Turn): Promise<unknown> {
  return request(`${anyMember().url}/metrics`, { headers: bearer(mesh.access) });
}

/** @throws Error unless the status is a success */
async function request(url: string, init: RequestInit = {}): Promise<{ text: string; cookie: string }> {
  const response = await fetch(url, { ...init, signal: AbortSignal.timeout(TIMEOUT_MS) });
  const text = await response.text();
  if (!response.ok) throw new Error(`${url} answered ${response.status}: ${text}`);
  return { text, cookie: response.headers.get("set-cookie")?.split(";")[0] ?? "" };
}
