import type { Signer } from "@pi-controller/feature/signing";
import { type CallContext, type CallOrigin, demand, endDryRun } from "@pi-controller/procedures";
import { SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import {
  type ChannelCreation,
  type ChannelOptions,
  type ChannelUpdate,
  DEFAULT_DELAY_SECONDS,
  MAX_CHANNELS,
  TOPICS,
} from "../contract/index.ts";
import type { AlertsContext } from "../ports.ts";
import type { ChannelRecord } from "../records.ts";
import type { Ask } from "../requests.ts";
import type { ChannelStore } from "./channel-store.ts";
import { newSecret, type Secret, secretDigest, toDestination } from "./destination.ts";
import type { ChannelHolders } from "./holders.ts";

const DEFAULTS: ChannelOptions = { topics: [...TOPICS], delaySeconds: DEFAULT_DELAY_SECONDS, paused: false };

type Caller = Pick<CallOrigin, "beginChange"> & Pick<CallContext, "ifMatch" | "isDryRun"> & Signer;
type Draft = Omit<ChannelRecord, "signature" | "version">;
type GivenOptions = Pick<ChannelUpdate, keyof ChannelOptions>;

export interface ChannelEditorComponents extends Pick<AlertsContext, "newId" | "nodes"> {
  readonly ask: Ask;
  readonly store: ChannelStore;
  readonly holders: Pick<ChannelHolders, "announce" | "spread">;
}

/** Makes users' changes. Each resolves once it is on this node's disk, and a new secret on the other holders' too. */
export class ChannelEditor {
  readonly #components: ChannelEditorComponents;
  readonly #changes = new SerialQueue();

  constructor(components: ChannelEditorComponents) {
    this.#components = components;
  }

  /** @throws MeshError INVALID_ARGUMENT, ALREADY_EXISTS, RESOURCE_EXHAUSTED */
  create(input: ChannelCreation, call: Caller): Promise<void> {
    const { name, displayName = null, kind, topics, delaySeconds, paused, ...fields } = input;
    const { newId, store } = this.#components;
    return this.#change(async () => {
      const secret = newSecret(toDestination(kind, fields));
      if (store.all().some(({ record }) => record.name === name)) {
        throw new MeshError("ALREADY_EXISTS", `An alert channel named ${name} already exists`);
      }
      this.#requireRoom();
      const options = withOptions(DEFAULTS, { topics, delaySeconds, paused });
      const draft = { name, displayName, id: newId(), kind, ...options, ...describe(secret) };
      await this.#save({ ...draft, verb: "create" }, call, secret);
    });
  }

  /** @throws MeshError INVALID_ARGUMENT, NOT_FOUND; FAILED_PRECONDITION for a stale revision */
  update(input: ChannelUpdate, call: Caller): Promise<void> {
    const { name, displayName, topics, delaySeconds, paused, ...fields } = input;
    return this.#change(async () => {
      const record = this.#current(name, call);
      const hasDestination = Object.values(fields).some((value) => value !== undefined);
      // Only the JSON format is signed.
      const format =
        fields.format ?? (record.kind === "webhook" && fields.signingSecret ? "json" : undefined);
      const secret = hasDestination
        ? newSecret(toDestination(record.kind, { ...fields, format }))
        : undefined;
      const changes = {
        ...withOptions(record, { topics, delaySeconds, paused }),
        ...(displayName !== undefined && { displayName }),
        ...(secret && describe(secret)),
      };
      await this.#save({ ...record, ...changes, verb: "update" }, call, secret);
    });
  }

  /** @throws MeshError NOT_FOUND; FAILED_PRECONDITION for a stale revision */
  delete(name: string, call: Caller): Promise<void> {
    return this.#change(async () => {
      const record = this.#current(name, call);
      await this.#save({ ...record, verb: "delete", to: [], displayName: null }, call);
    });
  }

  /**
   * Saves a lost edit again. The nodes that have kept its secret then become its holders.
   *
   * @throws MeshError PERMISSION_DENIED, RESOURCE_EXHAUSTED; FAILED_PRECONDITION if that secret is out of reach
   */
  restore(lost: ChannelRecord, call: CallContext): Promise<void> {
    const { store } = this.#components;
    return this.#change(async () => {
      const current = store.all().find(({ record }) => record.name === lost.name)?.record;
      const verb = current === undefined ? "create" : "update";
      demand(call.requester, { verb, resource: "alerts" });
      if (current === undefined) this.#requireRoom();
      // The present holders erase their secret, so the channel would be left without any.
      if (lost.secretDigest !== current?.secretDigest && !(await this.#isSecretInReach(lost))) {
        throw new MeshError(
          "FAILED_PRECONDITION",
          "No running node has this edit's destination. Start the nodes that are off, or make the edit by hand and discard this one",
        );
      }
      await this.#save(
        { ...store.decode(lost), verb },
        call,
        store.settings.secretWith(lost.name, lost.secretDigest),
      );
    });
  }

  #current(name: string, call: Caller): ChannelRecord {
    const { store } = this.#components;
    const { record } = store.get(name);
    store.settings.records.requireRevision(name, `The alert channel ${name}`, call);
    return store.decode(record);
  }

  #requireRoom(): void {
    if (this.#components.store.all().length < MAX_CHANNELS) return;
    throw new MeshError("RESOURCE_EXHAUSTED", `A mesh can have at most ${MAX_CHANNELS} alert channels`);
  }

  async #isSecretInReach({ name, secretDigest: digest }: ChannelRecord): Promise<boolean> {
    const { ask, nodes, store } = this.#components;
    if (store.settings.secretWith(name, digest) !== undefined) return true;
    const others = nodes.all().filter((node) => node !== nodes.self && nodes.isAlive(node));
    const answers = await Promise.all(
      others.map((node) => ask(node, "alerts.vouch", { name, secretDigest: digest })),
    );
    return answers.some((answer) => answer?.hasSecret);
  }

  /** Catches up first, so that a change builds on one that was just made at another node. */
  #change(change: () => Promise<void>): Promise<void> {
    return this.#changes.run(async () => {
      await this.#components.store.settings.records.reconcile();
      await change();
    });
  }

  async #save(fields: Draft, call: Caller, secret?: Secret): Promise<void> {
    const { holders, store } = this.#components;
    const { records } = store.settings;
    const before = store.all().find(({ record }) => record.name === fields.name)?.record;
    // Whoever reads the previous destination must not get alerts again.
    const isCautious =
      before !== undefined && (fields.verb === "delete" || fields.secretDigest !== before.secretDigest);
    const version = records.newVersion(fields.name, { isCautious });
    const record = await records.sign({ ...fields, version }, call);
    endDryRun(call);
    call.beginChange?.();
    await store.settings.keep(record, secret);
    // Before the record is published, because that makes the holders of the old secret delete it.
    if (secret !== undefined) await holders.spread({ record, secret });
    await records.publish(record.name);
    await holders.announce();
  }
}

function withOptions(
  current: ChannelOptions,
  { delaySeconds, paused, topics }: GivenOptions,
): ChannelOptions {
  return {
    topics: TOPICS.filter((topic) => (topics ?? current.topics).includes(topic)),
    delaySeconds: delaySeconds ?? current.delaySeconds,
    paused: paused ?? current.paused,
  };
}

/** The part of a record that follows from its secret. */
function describe(secret: Secret): Pick<ChannelRecord, "secretDigest" | "to"> {
  const { destination } = secret;
  return { secretDigest: secretDigest(secret), to: destination.kind === "email" ? destination.to : [] };
}
