import { hash, randomBytes } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { SignedRecord } from "@pi-controller/feature";
import { secretFetcher } from "@pi-controller/feature/secret-placement";
import { SecretSettings } from "@pi-controller/feature/secret-settings";
import type { Signer } from "@pi-controller/feature/signing";
import { askPeer } from "@pi-controller/mesh";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { deleteMqtt, type MqttSettings } from "../contract/index.ts";
import {
  CONNECTION,
  CONNECTION_KIND,
  type ConnectionRecord,
  connectionCollection,
  connectionFormat,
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
  readonly version: number;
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
    const { calls, network, state } = components;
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
    });
    this.#fetcher = secretFetcher(components, this.#settings, (node, digest) =>
      askPeer(network, node, secretMethod, { digest }, { timeoutMs: SECRET_TIMEOUT_MS }),
    );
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

  current(): AcceptedConnection | undefined {
    const stored = this.#settings.get(CONNECTION);
    if (stored === undefined || stored.record.settings === null) return undefined;
    const { secretDigest, settings, version } = stored.record;
    const password = stored.secret?.password;
    return { version, settings, password, lacksPassword: secretDigest !== null && password === undefined };
  }

  /** Whether the document has a newer record whose signature did not verify. */
  async hasRejected(): Promise<boolean> {
    const { records } = this.#settings;
    const newer = records.unverifiedAt(CONNECTION);
    return newer !== undefined && (await records.problemOf(newer)) !== undefined;
  }

  /**
   * @param access undefined removes the connection
   * @throws MeshError PERMISSION_DENIED for a login that cannot sign; storage errors
   */
  async set(access: BrokerAccess | undefined, author: Signer): Promise<void> {
    const { records } = this.#settings;
    const password = access?.password;
    const secret =
      password === undefined ? undefined : { salt: randomBytes(32).toString("base64"), password };
    const unsigned = {
      version: Math.max(records.nextVersion(CONNECTION), Math.floor(this.#components.now())),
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
    const stored = this.#settings.get(CONNECTION);
    if (stored?.secret === undefined || stored.record.secretDigest !== digest) {
      throw new MeshError("NOT_FOUND", "This node does not have that password");
    }
    return stored.secret;
  }
}

function digestOf({ secretDigest, settings, version }: Omit<ConnectionRecord, "signature">): string {
  return hash("sha256", canonicalJson({ kind: "mqtt connection", secretDigest, settings, version }));
}

function digestOfSecret({ password, salt }: Secret): string {
  return hash("sha256", JSON.stringify([salt, password]));
}
