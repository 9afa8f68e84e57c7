import {
  listApiTokens,
  listClientCertificates,
  listJoinTokens,
  listPendingNodes,
  listRoles,
  listSessions,
  listUsers,
} from "@pi-controller/access/contract";
import { listBackups } from "@pi-controller/backups/contract";
import type { Client } from "@pi-controller/client";
import { listClusters, listReleases } from "@pi-controller/clusters/contract";
import { listNodes } from "@pi-controller/nodes/contract";
import { listOperations } from "@pi-controller/operations/contract";
import { listPinQuotas } from "@pi-controller/pins/contract";
import { listUpgrades } from "@pi-controller/upgrades/contract";
import { allPages } from "../all-pages.ts";

export interface Entry {
  /** The value that the API takes. */
  readonly id: string;
  readonly name?: string | null | undefined;
  /** Accepted too, unless it is another entry's name. */
  readonly alias?: string | null | undefined;
  /** Set for a node with a simulated board. */
  readonly isSimulated?: boolean;
}

export interface CatalogQuery {
  /** Include other users' objects, which takes more rights. */
  readonly all?: boolean;
  /** A name that is looked for. A long list may leave out the entries that cannot match. */
  readonly search?: string;
  /** The id of the node that the command is for, where objects belong to a node. */
  readonly node?: string | undefined;
}

/** One kind of object that commands refer to. Completion, name lookup and output all read it, so that they agree. */
export interface Catalog {
  list(client: Pick<Client, "call">, query: CatalogQuery): Promise<readonly Entry[]>;
  /** The form of an id. Left out for objects that have no name besides their id. */
  readonly idPattern?: RegExp;
  /** The objects belong to users, and are listed with `all` when the user has none of that name. */
  readonly isPerUser?: true;
}

/** A libp2p peer id, or the id of a node that was registered by hand. */
export const NODE_ID = "12D3KooW[1-9A-HJ-NP-Za-km-z]{44}|manual-[0-9a-f-]{36}";
const nodeId = new RegExp(`^(?:${NODE_ID})$`);
/** Where the API does not restrict the form of an id, the node decides whether a word is one. */
const anyId = /^[\w:-]+$/;

const allNodes = async (client: Pick<Client, "call">, search?: string) =>
  (await allPages((page) => client.call(listNodes, search === undefined ? page : { ...page, search }))).items;
const ownOrAll = ({ all }: CatalogQuery) => (all === true ? ({ all: "true" } as const) : {});
const isNotRevoked = ({ state }: { readonly state: string }): boolean => state !== "revoked";
const idsOnly = (items: readonly { readonly id: string }[]): Entry[] => items.map(({ id }) => ({ id }));

export type CatalogName =
  | "node"
  | "pending node"
  | "lost node"
  | "machine"
  | "user"
  | "API token"
  | "join token"
  | "client certificate"
  | "backup target"
  | "backup"
  | "cluster backup"
  | "cluster"
  | "operation"
  | "session"
  | "role"
  | "quota"
  | "K3s release"
  | "package";

export const catalogs: Readonly<Record<CatalogName, Catalog>> = {
  node: {
    idPattern: nodeId,
    list: async (client, { search }) =>
      (await allNodes(client, search)).map(({ board, displayName, id, name }) => ({
        id,
        name,
        alias: displayName,
        isSimulated: board?.simulated === true,
      })),
  },
  "pending node": {
    idPattern: nodeId,
    list: async (client) =>
      (await client.call(listPendingNodes, {})).items.map(({ fingerprint, id, name }) => ({
        id,
        name,
        alias: fingerprint,
      })),
  },
  "lost node": {
    idPattern: /^[a-z0-9-]+$/,
    list: async (client) =>
      (await client.call(listBackups, {})).lostNodes.map(({ displayName, name }) => ({
        id: name,
        alias: displayName,
      })),
  },
  machine: {
    idPattern: anyId,
    list: async (client) =>
      (await allNodes(client))
        .flatMap(({ machines = [] }) => machines)
        .map(({ hostName, run }) => ({ id: run, name: hostName })),
  },
  user: {
    idPattern: /^user-[a-z0-9]{16}$/,
    list: async (client) =>
      (await client.call(listUsers, {})).items.map(({ displayName, id, name }) => ({
        id,
        name,
        alias: displayName,
      })),
  },
  "API token": {
    idPattern: anyId,
    isPerUser: true,
    list: async (client, query) =>
      (await client.call(listApiTokens, ownOrAll(query))).items.filter(isNotRevoked),
  },
  "join token": {
    idPattern: anyId,
    list: async (client) =>
      (await client.call(listJoinTokens, {})).items
        .filter(isNotRevoked)
        .map(({ id, label }) => ({ id, name: label })),
  },
  "client certificate": {
    idPattern: anyId,
    isPerUser: true,
    list: async (client, query) =>
      (await client.call(listClientCertificates, ownOrAll(query))).items
        .filter(isNotRevoked)
        .map(({ fingerprint, name }) => ({ id: fingerprint, name })),
  },
  "backup target": {
    idPattern: /^[0-9A-Z]{26}$/,
    list: async (client, { node }) =>
      (await client.call(listBackups, {})).targets
        .filter((target) => node === undefined || target.node === node)
        .map(({ id, place }) => ({ id, name: place })),
  },
  backup: { list: async (client) => idsOnly((await client.call(listBackups, {})).items) },
  "cluster backup": { list: async (client) => idsOnly((await client.call(listBackups, {})).clusters) },
  cluster: { list: async (client) => idsOnly((await client.call(listClusters, {})).items) },
  operation: { list: async (client) => idsOnly((await client.call(listOperations, {})).items) },
  session: { list: async (client) => idsOnly((await client.call(listSessions, {})).items) },
  role: {
    list: async (client) => (await client.call(listRoles, {})).items.map(({ name }) => ({ id: name })),
  },
  quota: {
    list: async (client) =>
      (await client.call(listPinQuotas, {})).items.map(({ namespace }) => ({ id: namespace })),
  },
  "K3s release": {
    list: async (client) =>
      (await client.call(listReleases, {})).items.map(({ version }) => ({ id: version })),
  },
  package: {
    list: async (client) =>
      (await client.call(listUpgrades, {})).packages.map(({ version }) => ({ id: version })),
  },
};

/** The entries that `text` refers to: by id, else by name, else by alias. */
export function matching(entries: readonly Entry[], text: string): readonly Entry[] {
  const byKey = (["id", "name", "alias"] as const).map((key) => entries.filter((each) => each[key] === text));
  return byKey.find((found) => found.length > 0) ?? [];
}

/** What to show for an entry so that it can be typed again: its name, or its id if the name is missing or shared. */
export function labelOf({ id, name }: Entry, entries: readonly Entry[]): string {
  return name && matching(entries, name).length === 1 ? name : id;
}
