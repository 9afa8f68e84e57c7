// The other features, as apps see them in a test mesh.
import { generateKeyPairSync } from "node:crypto";
import { TEST_PASSWORD } from "@pi-controller/feature/testing";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { buildCertificate } from "@pi-controller/trust/x509";
import type { AppsPorts, BackupsPort, DiskClaim, Storage } from "../ports.ts";

export const KIT_KEY = "AGE-SECRET-KEY-TEST";

export class TestPorts {
  kitRecipient: string | undefined = "age1test";
  hasKit = true;
  /** The keepers that are up although another node lists their target, and so need no standby. */
  readonly upKeepers = new Set<NodeId>();
  /** The names of the nodes that announce each host by mDNS. */
  readonly announcements = new Set<{ readonly host: string; readonly node: string }>();
  /** By node, the name of its cluster. */
  readonly clusters = new Map<string, string>();
  /** The metadata of claims, by `NAMESPACE/NAME`. */
  readonly claims = new Map<string, Awaited<ReturnType<AppsPorts["clusters"]["readClaim"]>>>();
  diskClaims: readonly DiskClaim[] = [];
  /** The node that has each backup target's credentials. */
  readonly targets = new Map<string, NodeId>();
  /** Those that their node lists, but that no user has added. */
  readonly unapprovedTargets: Set<string> = new Set();
  /** The digests of uploaded images, by tag and by `REPOSITORY@DIGEST`. */
  readonly uploads = new Map<string, string>();
  /** By host name, the deployment that has it. */
  readonly clusterHosts = new Map<string, string>();
  /** The names of the nodes that are replacing others. */
  readonly takingOver = new Set<string>();
  readonly endedGrants: string[] = [];
  /** Set it to make every terminal fail to open. */
  terminalRefusal: MeshError | undefined;
  /** The files of each target and of each node's own folder. */
  readonly storages = new Map<string, Map<string, Uint8Array>>();

  /** By `NODE/KEY`; null for a removal. */
  readonly #signedLabels = new Map<string, string | null>();
  readonly #labelListeners = new Set<() => void>();

  signLabel(node: NodeId, key: string, value: string | null): void {
    this.#signedLabels.set(`${node}/${key}`, value);
    for (const listener of this.#labelListeners) listener();
  }

  /** @param signal ends the node's announcements */
  forNode(node: string, signal: AbortSignal, members: () => readonly NodeId[] = () => []): AppsPorts {
    return {
      isTakingOver: () => this.takingOver.has(node),
      endGrants: async (name) => void this.endedGrants.push(name),
      names: async () => ({
        refusalOf: () => undefined,
        chainOf: (chain) => ({ chain, isOutdated: false }),
        async certify(host, password) {
          if (password !== TEST_PASSWORD) throw new MeshError("UNAUTHENTICATED", "The password is wrong");
          return authorityFor(host);
        },
        announce: (host) => {
          const announcement = { host, node };
          const end = () => void this.announcements.delete(announcement);
          this.announcements.add(announcement);
          signal.addEventListener("abort", end);
          return end;
        },
      }),
      labels: () => ({
        has: (id, key, value) => {
          const signed = this.#signedLabels.get(`${id}/${key}`);
          return signed === undefined ? undefined : signed !== null && signed === (value ?? signed);
        },
        adopt: async () => {},
        observe: (listener) => {
          const notify = (): void => {
            if (!signal.aborted) listener();
          };
          this.#labelListeners.add(notify);
          return () => void this.#labelListeners.delete(notify);
        },
      }),
      images: {
        find: async (reference) => {
          const digest = this.uploads.get(reference);
          return digest === undefined ? undefined : { digest, platforms: ["linux/arm64"], exposedPorts: [] };
        },
        fetch: async (digest) => ({ path: digest, sha256: "0".repeat(64) }),
      },
      backups: { ...this.#backupsOf(node), substitutes: members },
      clusters: {
        listApps: async () => [],
        hosts: async () => this.clusterHosts,
        clusterOf: (member) => this.clusters.get(member),
        observeOwn: () => () => {},
        readClaim: async (namespace, name) => this.claims.get(`${namespace}/${name}`) ?? {},
        listDiskClaims: async () => this.diskClaims,
        backupGrantFor: async () => undefined,
        reserved: () => ({ tcpPorts: [], networks: [] }),
      },
      terminals: {
        openInContainer: async (request) => {
          if (this.terminalRefusal !== undefined) throw this.terminalRefusal;
          return { node: request.node, id: "0".repeat(26), key: "key" };
        },
      },
    };
  }

  #backupsOf(node: string): Omit<BackupsPort, "substitutes"> {
    return {
      kitRecipient: () => this.kitRecipient,
      hasKit: () => this.hasKit,
      async keyOfPassword(password) {
        if (password !== TEST_PASSWORD) throw new MeshError("UNAUTHENTICATED", "The password is wrong");
        return KIT_KEY;
      },
      encrypt: async (content) => Buffer.from(content).toString("hex"),
      async decrypt(file, key) {
        if (key !== KIT_KEY) throw new MeshError("INVALID_ARGUMENT", "This is not the emergency kit's key");
        return Buffer.from(file, "hex");
      },
      targets: () =>
        [...this.targets].map(([id, holder]) => ({
          id,
          node: holder,
          isApproved: !this.unapprovedTargets.has(id),
          isFolder: false,
          isOnSystemDisk: false,
        })),
      nodeOfTarget: (target) => this.targets.get(target),
      standbyFor: (target, keeper) =>
        this.targets.get(target) === keeper || this.upKeepers.has(keeper)
          ? undefined
          : this.targets.get(target),
      openTarget: async (target) => this.#open(`target ${target}`),
      openFolder: async () => this.#open(`node ${node}`),
    };
  }

  #open(name: string): Storage {
    const files = this.storages.get(name) ?? new Map<string, Uint8Array>();
    this.storages.set(name, files);
    return {
      list: async (folder) =>
        [...files]
          .filter(([path]) => path.startsWith(`${folder}/`))
          .map(([path, { length }]) => ({ path: path.slice(folder.length + 1), bytes: length })),
      sizeOf: async (path) => files.get(path)?.length,
      read: async (path) =>
        files.get(path) ?? Promise.reject(new MeshError("NOT_FOUND", `${path} not found`)),
      write: async (path, content) => void files.set(path, content),
      remove: async (path) => void files.delete(path),
      close() {},
    };
  }
}

async function authorityFor(host: string): Promise<{ certificate: string; key: string }> {
  const keys = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const commonName = `${host} authority`;
  const validity = { notBeforeMs: 0, notAfterMs: Date.UTC(9_999, 0) };
  const certificate = await buildCertificate(
    {
      commonName,
      subjectKey: keys.publicKey,
      ...validity,
      usage: "server",
      names: { dnsNames: [host], ipAddresses: [] },
    },
    { commonName, ...keys },
  );
  return { certificate, key: keys.privateKey.export({ format: "pem", type: "pkcs8" }) };
}
