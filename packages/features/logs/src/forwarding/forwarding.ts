import { isDeepStrictEqual } from "node:util";
import type { Finding } from "@pi-controller/feature/problems";
import type { StateValue } from "@pi-controller/feature/state";
import {
  Reconciler,
  type Service,
  SingleTimer,
  Subscriptions,
  type Unsubscribe,
} from "@pi-controller/runtime";
import type { ForwarderStatus, ForwardingSettings } from "../contract/index.ts";
import type { Checkpoint } from "./checkpoint.ts";
import { Forwarder, type ForwarderComponents } from "./forwarder.ts";
import { forwardingFindings } from "./problems.ts";
import { idleStatus } from "./records.ts";

/** The part of the resource store that has the settings. */
export interface SettingsSource {
  find(): { readonly spec: ForwardingSettings } | undefined;
  isContested(): boolean;
  observe(listener: () => void): Unsubscribe;
  /** Hides the decisions of 0.4.0 below this revision, which only a member can have put back. */
  ignoreBelow(revision: number): void;
}

export interface ForwardingComponents extends ForwarderComponents {
  readonly settings: SettingsSource;
  /** Nothing is sent until then, because forwarding may have been turned off while this node was off. */
  readonly caughtUp: Promise<void>;
  readonly checkpoint: Pick<StateValue<Checkpoint>, "read" | "set">;
}

/** Reduces wear on the card. After a power cut, up to this much of the log is sent again. */
const CHECKPOINT_MS = 300_000;

/** Runs a `Forwarder` for whatever users have last decided. */
export class Forwarding implements Service {
  readonly name = "log forwarding";
  readonly #components: ForwardingComponents;
  readonly #reconciler: Reconciler;
  readonly #checkpointTimer: SingleTimer;
  readonly #subscriptions = new Subscriptions();
  #applied: ForwardingSettings | undefined;
  #forwarder: Forwarder | undefined;
  /** Where the next forwarder starts. */
  #cursor: string | undefined;
  #isCheckpointDue = false;
  #isCaughtUp = false;

  constructor(components: ForwardingComponents) {
    this.#components = components;
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#reconcile(),
      failureMessage: "Could not apply the log forwarding settings",
    });
    this.#checkpointTimer = new SingleTimer(components.clock, () => {
      this.#isCheckpointDue = true;
      this.#reconciler.trigger();
    });
  }

  async start(): Promise<void> {
    const { caughtUp, checkpoint, settings } = this.#components;
    const saved = await checkpoint.read();
    this.#cursor = saved?.cursor;
    settings.ignoreBelow(saved?.revision ?? 0);
    const reconcile = () => this.#reconciler.trigger();
    this.#subscriptions.add(settings.observe(reconcile));
    reconcile();
    void caughtUp.then(() => {
      this.#isCaughtUp = true;
      reconcile();
    });
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reconciler.stop();
    await this.#reconciler.settled();
    this.#checkpointTimer.cancel();
    if (this.#forwarder === undefined) return;
    await this.#stopForwarder();
    await this.#saveCheckpoint();
  }

  /** @throws MeshError UNAVAILABLE while the checkpoint is unreadable, because nothing is forwarded until then */
  async status(): Promise<ForwarderStatus> {
    await this.#components.checkpoint.read();
    await this.#reconciler.settled();
    return this.#status();
  }

  findings(): readonly Finding[] {
    return forwardingFindings(this.#status());
  }

  #status(): ForwarderStatus {
    const { settings } = this.#components;
    if (this.#forwarder !== undefined) return this.#forwarder.status;
    if (settings.find() !== undefined) return idleStatus("connecting");
    return settings.isContested()
      ? idleStatus("unverified", "This node cannot verify who saved the settings. Save them again")
      : idleStatus("off");
  }

  async #reconcile(): Promise<void> {
    const settings = this.#components.settings.find()?.spec;
    // New settings continue where the old ones stopped, so correcting a mistake loses no lines.
    if (!isDeepStrictEqual(settings, this.#applied)) await this.#stopForwarder();
    this.#applied = settings;
    if (settings === undefined) this.#cursor = undefined;
    else if (this.#forwarder === undefined && this.#isCaughtUp) {
      this.#forwarder = new Forwarder(this.#components, settings, this.#cursor);
      this.#isCheckpointDue = true;
      await this.#forwarder.start();
    }
    if (this.#isCheckpointDue || settings === undefined) await this.#saveCheckpoint();
    if (this.#forwarder === undefined) this.#checkpointTimer.cancel();
    else this.#checkpointTimer.ensure(CHECKPOINT_MS);
  }

  async #stopForwarder(): Promise<void> {
    await this.#forwarder?.stop();
    this.#cursor = this.#forwarder?.cursor ?? this.#cursor;
    this.#forwarder = undefined;
  }

  /** A failed write is only logged, because a broken disk is when logs matter most. */
  async #saveCheckpoint(): Promise<void> {
    const { checkpoint, logger } = this.#components;
    this.#isCheckpointDue = false;
    const cursor = this.#forwarder?.cursor ?? this.#cursor;
    const saved = await checkpoint.read();
    if (saved?.cursor === cursor) return;
    await checkpoint
      .set({ ...saved, cursor })
      .catch((error: unknown) => logger.warn({ error }, "Could not save the log forwarding position"));
  }
}
