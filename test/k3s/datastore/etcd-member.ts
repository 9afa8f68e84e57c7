import { execFile } from "node:child_process";
import { existsSync, renameSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { NodeIdentity } from "../cli/node-options.ts";
import { HttpsClient } from "../client/https.ts";
import { componentLog, startComponent } from "../component.ts";
import { FatalError, messageOf } from "../log.ts";
import type { Machine } from "../machine.ts";
import type { KeyPair } from "../pki/authority.ts";
import type { ClusterFiles } from "../pki/cluster-files.ts";
import { waitUntil } from "../polling.ts";
import { ETCD_DIRECTORY, type Etcd, endRemoved, MEMBER_NAME, type Member, newMemberName } from "./etcd.ts";
import { EtcdClient } from "./etcd-client.ts";
import { EtcdStore } from "./etcd-store.ts";
import type { Store } from "./store.ts";

const RETRY_MS = 250;

export const clientUrl = (address: string): string => `https://${address}:2379`;
const peerUrl = (address: string): string => `https://${address}:2380`;

/** Makes `tls/etcd/client.crt`, with which K3s and the API server reach etcd. */
export function etcdClientCertificate(files: ClusterFiles): Promise<KeyPair> {
  return files.leaf("etcd/client", "etcd/server-ca", { commonName: "etcd-client", usage: "client" });
}

export interface EtcdMemberOptions {
  readonly node: NodeIdentity;
  /** The user's flags, as `election-timeout=1000`. */
  readonly extraFlags: readonly string[];
}

/** A real etcd, as this server's member of the quorum. */
export class EtcdMember implements Etcd {
  readonly #machine: Machine;
  readonly #files: ClusterFiles;
  readonly #options: EtcdMemberOptions;
  readonly #address: string;
  #ownClient: EtcdClient | undefined;

  constructor(machine: Machine, files: ClusterFiles, options: EtcdMemberOptions) {
    this.#machine = machine;
    this.#files = files;
    this.#options = options;
    this.#address = options.node.addresses[0];
  }

  get name(): string {
    return this.#files.read(MEMBER_NAME).trim();
  }

  openStore(): Store {
    return new EtcdStore(this.#client);
  }

  members(): Promise<readonly Member[]> {
    return this.#client.members();
  }

  remove(id: string): Promise<void> {
    return this.#client.remove(id);
  }

  snapshot(): Promise<Buffer> {
    return this.#client.snapshot();
  }

  get #client(): EtcdClient {
    this.#ownClient ??= this.#clientOf(clientUrl(this.#address));
    return this.#ownClient;
  }

  /** `etcdClientCertificate` must have been made. */
  #clientOf(url: string): EtcdClient {
    const [certificate, key] = [
      this.#files.read("tls/etcd/client.crt"),
      this.#files.read("tls/etcd/client.key"),
    ];
    const ca = this.#files.authority("etcd/server-ca").certificate;
    return new EtcdClient(new HttpsClient({ ca, cert: certificate, key }), url);
  }

  async restart(): Promise<void> {
    await this.#start({});
    await this.#untilHealthy();
    // K3s never gets past this after a change of address (`Test` in pkg/etcd/etcd.go, commit 001bb933).
    const own = peerUrl(this.#address);
    await waitUntil(
      `Failed to test data store connection: this server is a not a member of the etcd cluster. Expect: ${this.name}=${own}`,
      async () =>
        (await this.members()).some(({ name, peerUrls }) => name === this.name && peerUrls.includes(own)),
    );
  }

  async createCluster(): Promise<void> {
    this.#makeName();
    await this.#start({ "initial-cluster": `${this.name}=${peerUrl(this.#address)}` });
    await this.#untilHealthy();
  }

  /** At first as a learner, which gets all data and doesn't count for the majority. */
  async join(members: readonly Member[]): Promise<void> {
    const other = members.find(({ clientUrls, isLearner }) => clientUrls.length > 0 && !isLearner);
    if (other === undefined) throw new FatalError("the cluster has no member of etcd that answers");
    await etcdClientCertificate(this.#files);
    const client = this.#clientOf(other.clientUrls[0] as string);
    const own = peerUrl(this.#address);
    // A member left by this machine's earlier attempt would count towards the majority, but never answer.
    for (const { id } of members.filter(({ peerUrls }) => peerUrls.includes(own))) await client.remove(id);
    // As `join` in K3s' pkg/etcd/etcd.go, commit 001bb933.
    const isNamesake = ({ name }: Member) => name.replace(/-[^-]+$/, "") === this.#options.node.name;
    if (members.some((member) => isNamesake(member) && !member.peerUrls.includes(own)))
      throw new FatalError(
        "ETCD join failed: duplicate node name found, please use a unique name for this node",
      );
    this.#makeName();
    // One at a time, and only while all others answer.
    const all = await this.#retry(/too many learner|unhealthy cluster|timed out/, () =>
      client.addLearner(own),
    );
    const named = all.map(({ name, peerUrls: [url] }) => `${url === own ? this.name : name}=${url}`);
    await this.#start({ "initial-cluster": named.join(","), "initial-cluster-state": "existing" });
    const id = all.find(({ peerUrls }) => peerUrls.includes(own))?.id ?? "";
    await this.#retry(/learner|unhealthy cluster|timed out/, () => client.promote(id));
    await this.#untilHealthy();
  }

  /** The existing data is moved aside. */
  async restore(snapshot: string): Promise<void> {
    const directory = this.#files.path(ETCD_DIRECTORY);
    if (existsSync(directory)) renameSync(directory, `${directory}-old-${Math.floor(Date.now() / 1000)}`);
    const name = newMemberName(this.#options.node);
    const url = peerUrl(this.#address);
    const cluster = [
      `--name=${name}`,
      `--initial-cluster=${name}=${url}`,
      `--initial-advertise-peer-urls=${url}`,
    ];
    await promisify(execFile)(this.#machine.program("etcdutl"), [
      "snapshot",
      "restore",
      snapshot,
      `--data-dir=${directory}`,
      ...cluster,
    ]);
    this.#files.write(MEMBER_NAME, name);
    await this.restart();
  }

  /** The member gets a new name and the present address (`Reset` in K3s' pkg/etcd/etcd.go, commit 001bb933). */
  async forgetOthers(): Promise<void> {
    this.#makeName();
    await this.#start({ "force-new-cluster": "true" });
    await this.#untilHealthy();
    for (const { id } of await this.members()) await this.#client.setPeerUrl(id, peerUrl(this.#address));
  }

  #makeName(): void {
    this.#files.write(MEMBER_NAME, newMemberName(this.#options.node));
  }

  async #start(more: Readonly<Record<string, string>>): Promise<void> {
    const { node, extraFlags } = this.#options;
    const address = this.#address;
    const leaf = {
      commonName: "etcd",
      dnsNames: ["localhost", node.name],
      ipAddresses: ["127.0.0.1", address],
    };
    await etcdClientCertificate(this.#files);
    await this.#files.leaf("etcd/server-client", "etcd/server-ca", leaf);
    await this.#files.leaf("etcd/peer-server-client", "etcd/peer-ca", leaf);
    const tls = this.#files.path("tls/etcd");
    const flags = {
      name: this.name,
      "data-dir": this.#files.path(ETCD_DIRECTORY),
      // K3s' own times, which suit slow disks.
      "heartbeat-interval": 500,
      "election-timeout": 5000,
      "listen-client-urls": clientUrl(address),
      "advertise-client-urls": clientUrl(address),
      "listen-peer-urls": peerUrl(address),
      "initial-advertise-peer-urls": peerUrl(address),
      "listen-metrics-urls": `http://${this.#machine.loopback}:2381`,
      "cert-file": `${tls}/server-client.crt`,
      "key-file": `${tls}/server-client.key`,
      "trusted-ca-file": `${tls}/server-ca.crt`,
      "client-cert-auth": true,
      "peer-cert-file": `${tls}/peer-server-client.crt`,
      "peer-key-file": `${tls}/peer-server-client.key`,
      "peer-trusted-ca-file": `${tls}/peer-ca.crt`,
      "peer-client-cert-auth": true,
      ...more,
    };
    const onExit = (code: number | null) => this.#onExit(code);
    startComponent(this.#machine, {
      name: "etcd",
      program: "etcd",
      flags,
      extraFlags,
      stopsGracefully: true,
      onExit,
    });
  }

  /** etcd exits with 0 when the other members have removed it. */
  #onExit(code: number | null): never {
    if (code === 0) endRemoved(this.#files);
    throw new FatalError(`etcd exited with ${code}, see ${componentLog(this.#machine, "etcd")}`);
  }

  #untilHealthy(): Promise<void> {
    return waitUntil("Waiting for etcd server to become available", () => this.#client.isHealthy());
  }

  /** Tries again for as long as etcd gives one of these reasons. */
  async #retry<T>(reasons: RegExp, action: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await action();
      } catch (error) {
        if (!reasons.test(messageOf(error))) throw error;
        await sleep(RETRY_MS);
      }
    }
  }
}
