import { hash, randomBytes } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { SignedRecord } from "@pi-controller/feature";
import type { Conflict } from "@pi-controller/feature/conflicts";
import { secretFetcher } from "@pi-controller/feature/secret-placement";
import { type SecretEntry, SecretSettings } from "@pi-controller/feature/secret-settings";
import type { Signer } from "@pi-controller/feature/signing";
import { askPeer } from "@pi-controller/mesh";
import type { CallContext } from "@pi-controller/procedures";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { deleteMqtt, type MqttSettings, setMqtt } from "../contract/index.ts";
import {
  CONNECTION,
  CONNECTION_KIND,
  type ConnectionRecord,
  connectionCollection,
  connectionFormat,
  digestOfSecret,
  type Secret,
  secretMethod,
} from "../messages.ts";
import type { MqttComponents } from "../ports.ts";
import { rightsOnAllDevices } from "./role-requester.ts";

const SECRET_TIMEOUT_MS = 3_000;

/** The settings and password for connecting to the broker. */
export interface BrokerAccess {
  readonly settings: MqttSettings;
  readonly password: string | undefined;
}

export interface AcceptedConnection extends BrokerAccess {
  /** Concurrent edits can have the same version, but not the same revision. */
  readonly revision: string;
  /** It has a password, which no other node has handed over yet. */
  readonly lacksPassword: boolean;
}

export interface ConnectionStoreComponents
  extends Omit<MqttComponents, "alarms" | "devices" | "runCommand" | "seeingRule"> {
  readonly onChange: () => void;
}

/**
 * Follows the latest connection that a user has signed, and keeps it in an encrypted file. The document carries only a digest
 * of the password, which this node fetches from any other that has it.
 */
export class ConnectionStore {
  readonly #components: ConnectionStoreComponents;
  readonly #settings: SecretSettings<ConnectionRecord, Secret>;
  readonly #fetcher: Service;
  readonly #subscriptions = new Subscriptions();

  constructor(components: ConnectionStoreComponents) {
    const { calls, state } = components;
    this.#components = components;
    this.#settings = new SecretSettings(components, {
      kind: CONNECTION_KIND,
      collection: connectionCollection,
      file: state.open("connection", connectionFormat),
      digestOf,
      digestOfSecret,
      keyOf: () => CONNECTION,
      // The same rights as the procedures, because the signer's node may have skipped that check.
      rightsOf: ({ settings }) =>
        settings === null
          ? [{ verb: "delete", resource: "mqtt" }]
          : [{ verb: "update", resource: "mqtt" }, ...rightsOnAllDevices(components)],
      isDeletion: ({ settings }) => settings === null,
      describe: ({ settings }) =>
        settings === null
          ? "Removal of the MQTT connection"
          : `MQTT connection to ${URL.parse(settings.url)?.host ?? "an invalid address"} with the role ${settings.role}`,
      removerOf: () => (call) => calls.call(deleteMqtt, {}, call),
      conflicts: {
        contentOf,
        pageOf: () => "home-assistant",
        restorerOf: ({ secretDigest, settings }) =>
          settings === null ? undefined : (call) => this.#restore(settings, secretDigest, call),
      },
    });
    this.#fetcher = secretFetcher(components, this.#settings, (node, digest) => this.#fetch(node, digest));
  }

  async start(signal: AbortSignal): Promise<void> {
    await this.#settings.load();
    this.#subscriptions.add(this.#settings.observe(this.#components.onChange));
    await this.#settings.records.start();
    await this.#fetcher.start(signal);
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    await Promise.all([this.#fetcher.stop(), this.#settings.records.stop()]);
  }

  async signedRecords(): Promise<readonly SignedRecord[]> {
    await this.#settings.records.settled();
    return this.#settings.records.list();
  }

  async conflicts(): Promise<readonly Conflict[]> {
    await this.#settings.records.settled();
    return this.#settings.records.conflicts();
  }

  get revision(): string {
    return this.#settings.records.revisionOf(CONNECTION);
  }

  /** @throws MeshError FAILED_PRECONDITION if the caller has read another revision */
  requireRevision(call: Pick<CallContext, "ifMatch">): void {
    this.#settings.records.requireRevision(CONNECTION, "The MQTT connection", call);
  }

  stored(): SecretEntry<ConnectionRecord, Secret> | undefined {
    return this.#settings.get(CONNECTION);
  }

  current(): AcceptedConnection | undefined {
    const stored = this.#settings.get(CONNECTION);
    if (stored === undefined || stored.record.settings === null) return undefined;
    const { secretDigest, settings } = stored.record;
    const password = stored.secret?.password;
    return {
      revision: this.revision,
      settings,
      password,
      lacksPassword: secretDigest !== null && password === undefined,
    };
  }

  /** Whether the document has a newer record whose signature did not verify. */
  async hasRejected(): Promise<boolean> {
    const { records } = this.#settings;
    const newer = records.unverifiedAt(CONNECTION);
    return newer !== undefined && (await records.problemOf(newer)) !== undefined;
  }

  /**
   * @param access undefined removes the connection
   * @throws MeshError PERMISSION_DENIED for a login that cannot sign; as `requireRevision`; storage errors
   */
  async set(access: BrokerAccess | undefined, author: Pick<CallContext, "ifMatch"> & Signer): Promise<void> {
    const { records } = this.#settings;
    this.requireRevision(author);
    const secret = access?.password === undefined ? undefined : this.#salted(access.password);
    const unsigned = {
      version: records.newVersion(CONNECTION, { isCautious: access === undefined }),
      settings: access?.settings ?? null,
      secretDigest: secret === undefined ? null : digestOfSecret(secret),
    };
    const record = await records.sign(unsigned, author);
    // The password has to be here before other nodes ask for it.
    await this.#settings.keep(record, secret);
    await records.publish(CONNECTION);
  }

  /** Answers another member's request for the password. @throws MeshError NOT_FOUND */
  secretFor(digest: string): Secret {
    const secret = this.#settings.secretWith(CONNECTION, digest);
    if (secret === undefined) throw new MeshError("NOT_FOUND", "This node does not have that password");
    return secret;
  }

  /** An unchanged password keeps its salt, so that it does not look like a difference in a conflict. */
  #salted(password: string): Secret {
    const current = this.#settings.get(CONNECTION)?.secret;
    return current?.password === password ? current : { salt: randomBytes(32).toString("base64"), password };
  }

  #fetch(node: NodeId, digest: string): Promise<Secret> {
    return askPeer(
      this.#components.network,
      node,
      secretMethod,
      { digest },
      { timeoutMs: SECRET_TIMEOUT_MS },
    );
  }

  async #restore(settings: MqttSettings, secretDigest: string | null, call: CallContext): Promise<void> {
    const { caCertificate = null, userName = null } = settings;
    const brokerPassword = secretDigest === null ? null : await this.#lostPassword(secretDigest);
    await this.#components.calls.call(
      setMqtt,
      { ...settings, brokerPassword, caCertificate, userName },
      call,
    );
  }

  /** Only the nodes that had accepted the lost edit have it. */
  async #lostPassword(digest: string): Promise<string> {
    const { nodes } = this.#components;
    const own = this.#settings.secretWith(CONNECTION, digest);
    if (own !== undefined) return own.password;
    const others = nodes.all().filter((node) => node !== nodes.self && nodes.isAlive(node));
    const answers = await Promise.all(others.map((node) => this.#fetch(node, digest).catch(() => undefined)));
    const secret = answers.find((answer) => answer !== undefined && digestOfSecret(answer) === digest);
    if (secret !== undefined) return secret.password;
    throw new MeshError(
      "FAILED_PRECONDITION",
      "No running node has this edit's password. Start the nodes that are off, or make the edit by hand and discard this one",
    );
  }
}

function contentOf({ secretDigest, settings }: ConnectionRecord): object {
  const certificate = settings?.caCertificate;
  return {
    ...settings,
    caCertificate: certificate && `certificate ${hash("sha256", certificate).slice(0, 16)}`,
    brokerPassword: secretDigest && `secret ${secretDigest.slice(0, 8)}`,
  };
}

function digestOf({ secretDigest, settings, version }: Omit<ConnectionRecord, "signature">): string {
  return hash("sha256", canonicalJson({ kind: "mqtt connection", secretDigest, settings, version }));
}
