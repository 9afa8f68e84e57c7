// Requests to the peer of house.ts.
import type { Inventory } from "@pi-controller/schema";
import { bearer } from "../../../scripts/mesh-setup.ts";
import { listMcpTools } from "../../compatibility/mcp.ts";
import { nodeOf } from "../acts.ts";
import { pacedFetch, textOf } from "../paced-fetch.ts";
import type { PeerProcess } from "../peer-process.ts";
import { CONTACT, SENSOR } from "./house.ts";
import type { Activity } from "./measure.ts";

/** The route was not reached, or has failed. */
const NEVER_EXPECTED: readonly number[] = [429, 500];

/**
 * Every GET route in the peer's inventory, its largest histories and exports, and the list of MCP tools. A route about something
 * that the house lacks, such as a cluster, loads its code and then refuses.
 */
export async function everyRead(peer: PeerProcess): Promise<Activity[]> {
  const node = await nodeOf(peer);
  const examples: Readonly<Record<string, string>> = { nodes: node, devices: SENSOR, rules: "watering" };
  const { items } = (await peer.request("/api/v2/inventory")).body as Inventory;
  const routes = items.filter(({ name, protocol }) => protocol === "rest" && name.startsWith("GET "));
  const get = (name: string, refusedFrom: number, names = examples): Activity => ({
    name,
    async run() {
      const path = name
        .slice("GET ".length)
        .replaceAll(/([\w-]*)\/\{[^}]+\}/g, (_, kind: string) => `${kind}/${names[kind] ?? "example"}`);
      const response = await pacedFetch(peer.url + path, { headers: bearer(peer.access) });
      const text = await textOf(response);
      const { status } = response;
      if (status >= refusedFrom || NEVER_EXPECTED.includes(status))
        throw new Error(`${name}: ${status} ${text}`);
    },
  });
  const histories = ["devices/{name}", "nodes/{node}"].flatMap((subject) =>
    ["?range=year", "?range=year&step=6h", "/csv?range=year&locale=de"].map((query) =>
      get(`GET /api/v2/${subject}/history${query}`, 400),
    ),
  );
  const changes = ["?limit=1000", "/csv?locale=de"].map((query) =>
    get(`GET /api/v2/devices/{name}/changes${query}`, 400, { devices: CONTACT }),
  );
  return [
    ...routes.map(({ name }) => get(name, Number.POSITIVE_INFINITY)),
    ...histories,
    ...changes,
    { name: "MCP tools/list", run: () => listMcpTools(peer.url, peer.access) },
  ];
}

/** Changes that hash passwords, make keys, parse YAML, compress or encrypt. */
export function costlyChanges(peer: PeerProcess): Activity[] {
  const { password, userName } = peer.access;
  const entries = Array.from({ length: 4_000 }, (_, index) => `  key-${index}: value ${index}\n`);
  const manifest = `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: large\ndata:\n${entries.join("")}`;
  const bodies: Readonly<Record<string, object>> = {
    session: { userName, password },
    users: { name: "bob", roles: ["monitor"], newPassword: "staple-staple-staple", password },
    "join-tokens": { label: "shelf", uses: 1, expiresInHours: 1, password },
    "certificates/renew": {},
    "cluster-templates": {
      source: "name: large\nmanifests:\n  - large.yaml\n",
      files: { "large.yaml": manifest },
    },
    packages: { source: "name: hello\nimage: hello:1.0\nport: 8080\n" },
    "backup-kit": { password },
    backups: {},
    "root-certificate/replace": { password },
  };
  return Object.entries(bodies).map(([path, body]) => ({
    name: `POST /api/v2/${path}`,
    async run() {
      const headers = { ...bearer(peer.access), "content-type": "application/json" };
      const response = await fetch(`${peer.url}/api/v2/${path}`, {
        method: "POST",
        headers,
        body: JSON.stringify(body),
      });
      const text = await response.text();
      if (!response.ok) throw new Error(`POST ${path}: ${text}`);
    },
  }));
}
