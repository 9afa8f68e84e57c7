// Reads every GET route of a peer into lines that can be compared between two meshes.
import type { Inventory } from "@pi-controller/schema";
import { bearerOf } from "../acts.ts";
import { pacedFetch } from "../paced-fetch.ts";
import type { PeerProcess } from "../peer-process.ts";

/** By route and JSON path, such as `/devices/lamp .gpio`. Nodes are called by their names, because their ids change. */
export type Answers = ReadonlyMap<string, string>;

const API = "/api/v2";
const PARAMETER = /\{[^}]+\}/;
/** The first of these fields that an item has identifies it in its list. */
const KEYS = ["name", "description", "key", "namespace", "place", "resource", "node", "id"];

/** @param isRead whether a route of the inventory, such as `/devices/{name}`, is requested */
export async function readAnswers(peer: PeerProcess, isRead: (route: string) => boolean): Promise<Answers> {
  const { items } = (await peer.request(`${API}/inventory`)).body as Inventory;
  const routes = items
    .filter(({ name, protocol }) => protocol === "rest" && name.startsWith(`GET ${API}/`))
    .map(({ name }) => name.slice(`GET ${API}`.length))
    .filter(isRead);
  const nodes = await peer.nodes();
  const named = (text: string) => nodes.reduce((result, { id, name }) => result.replaceAll(id, name), text);
  const answers = new Map<string, string>();
  for (const route of routes) {
    for (const [path, label] of await pathsOf(peer, route)) {
      const body = await read(peer, path);
      for (const [field, value] of flatten(JSON.parse(named(JSON.stringify(body)))))
        answers.set(`${label} ${field}`, value);
    }
  }
  return answers;
}

/** Fills a route's parameter with each item of the list above it. @returns each path with a label that has no id */
async function pathsOf(peer: PeerProcess, route: string): Promise<(readonly [string, string])[]> {
  const match = PARAMETER.exec(route);
  if (match === null) return [[route, route]];
  const list = (await read(peer, route.slice(0, match.index - 1))) as { items?: Record<string, string>[] };
  return (list.items ?? []).map((item) => {
    const value = item[match[0].slice(1, -1)] ?? item["id"] ?? item["name"] ?? "";
    return [
      route.replace(PARAMETER, encodeURIComponent(value)),
      route.replace(PARAMETER, keyOf(item) ?? value),
    ];
  });
}

async function read(peer: PeerProcess, path: string): Promise<unknown> {
  const response = await pacedFetch(peer.url + API + path, { headers: bearerOf(peer.access.apiToken) });
  const text = await response.text();
  if (!response.ok) return { status: response.status };
  return response.headers.get("content-type")?.includes("json") === true ? JSON.parse(text) : text;
}

function keyOf(item: unknown): string | undefined {
  const fields = new Map(typeof item === "object" && item !== null ? Object.entries(item) : []);
  return KEYS.map((key) => fields.get(key)).find((value) => typeof value === "string");
}

function flatten(value: unknown, path = ""): (readonly [string, string])[] {
  if (typeof value !== "object" || value === null) return [[path, JSON.stringify(value)]];
  if (!Array.isArray(value))
    return Object.entries(value).flatMap(([key, each]) => flatten(each, `${path}.${key}`));
  if (value.length > 0 && value.every((each) => typeof each !== "object" || each === null))
    return [[path, JSON.stringify(path.endsWith(".nodes") ? value.map(String).sort() : value)]];
  // Many lists are in the order of node ids.
  return [...Map.groupBy(value, (each, index) => keyOf(each) ?? index)].flatMap(([key, namesakes]) =>
    namesakes.flatMap((each, index) => flatten(each, `${path}[${key}${"+".repeat(index)}]`)),
  );
}

/** @returns a line for each field that differs, such as `/devices/lamp .gpio: 17, now missing` */
export function differences(before: Answers, after: Answers): string[] {
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((field) => before.get(field) !== after.get(field))
    .map((field) => `${field}: ${shown(before.get(field))}, now ${shown(after.get(field))}`);
}

function shown(value = "missing"): string {
  return value.slice(0, 160);
}
