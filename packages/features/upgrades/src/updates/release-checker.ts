import type { Stored } from "@pi-controller/feature/resources";
import { backoffMs, repeat, type Timer } from "@pi-controller/runtime";
import { DAY_MS, HOUR_MS, MeshError, type NodeId } from "@pi-controller/schema";
import { overdueWarning, turnOrder } from "./check-history.ts";
import { CheckRecords } from "./check-records.ts";
import type { UpdatesComponents, Web } from "./components.ts";
import { KEYS_FILE, keyListsIn, MAX_KEYS_BYTES } from "./key-chain.ts";
import { PublisherKeys, type TrustAnchor } from "./publisher-keys.ts";
import {
  compareReleases,
  DESCRIPTION_FILE,
  MAX_DESCRIPTION_BYTES,
  openDescription,
  parseSignedDescription,
  type ReleaseDescription,
  type SignedDescription,
} from "./release-description.ts";
import { releaseView } from "./release-view.ts";

/** Where releases are looked for, and whose releases are accepted. */
export interface ReleaseSource extends TrustAnchor {
  /** Without a trailing slash. */
  readonly address: string;
}

export type CheckerComponents = UpdatesComponents & { readonly web: Web };

export const ANSWER_WITHIN_MS = 15_000;
/** The time that each node has for a due check before the next one tries. */
const TURN_MS = 5 * 60_000;

/**
 * Checks for releases under one version of the setting. There is no election: when a check is due, nodes take turns until one
 * succeeds. That covers nodes that are down, have no internet, or are too old to check.
 */
export class ReleaseChecker {
  readonly setting: Stored<object>;
  readonly source: ReleaseSource;
  readonly keys: PublisherKeys;
  readonly records: CheckRecords;
  readonly #components: CheckerComponents;
  readonly #stopping = new AbortController();
  #timer: Timer | undefined;
  #checking: Promise<ReleaseDescription> | undefined;
  /** The turns that have passed since a check became due. */
  #turns = 0;
  #retry: { readonly atMs: number; readonly count: number } | undefined;

  constructor(components: CheckerComponents, setting: Stored<object>, source: ReleaseSource) {
    this.#components = components;
    this.setting = setting;
    this.source = source;
    this.keys = new PublisherKeys(components, source);
    this.records = new CheckRecords(components, { keys: this.keys, setting: setting.version });
  }

  start(): void {
    const { clock, logger } = this.#components;
    const warn = (error: unknown) => {
      if (!this.#stopping.signal.aborted) logger.warn({ error }, "Could not check for updates");
    };
    this.#timer = repeat(clock, TURN_MS, () => this.#takeTurn(), warn);
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    this.#stopping.abort(new MeshError("CANCELLED", "The check was interrupted"));
    await Promise.allSettled([this.#checking]);
  }

  /** The live nodes, in the order in which they try. */
  order(): readonly NodeId[] {
    const { nodes } = this.#components;
    return turnOrder(
      this.records.history(),
      nodes.all().filter((node) => nodes.isAlive(node)),
    );
  }

  /** Checks from this node, and records the result. @throws MeshError DATA_LOSS if it refuses the release; as `WebClient.text` */
  check(): Promise<ReleaseDescription> {
    this.#checking ??= this.#fetchRelease()
      .catch(async (error: unknown) => {
        if (error instanceof MeshError && !this.#stopping.signal.aborted) await this.#recordFailure(error);
        throw error;
      })
      .finally(() => {
        this.#checking = undefined;
      });
    return this.#checking;
  }

  async #takeTurn(): Promise<void> {
    const { clock, nodes } = this.#components;
    await this.keys.save();
    if (!(await this.records.isCheckDue())) {
      this.#turns = 0;
      this.#retry = undefined;
      return;
    }
    if (this.#turns++ < this.order().indexOf(nodes.self) || clock.monotonic() < (this.#retry?.atMs ?? 0))
      return;
    // Kept in memory, so that it also holds while the disk is full.
    const count = (this.#retry?.count ?? 0) + 1;
    this.#retry = {
      atMs: clock.monotonic() + backoffMs(count, { initialMs: HOUR_MS, maximumMs: DAY_MS }),
      count,
    };
    this.#stopping.signal.throwIfAborted();
    await this.check();
  }

  async #fetchRelease(): Promise<ReleaseDescription> {
    const { events, nodes } = this.#components;
    const signed = await this.#download();
    const release = await openDescription(signed, await this.keys.current());
    const known = await this.records.latestRelease();
    this.#stopping.signal.throwIfAborted();
    if (known !== undefined && compareReleases(release, known) < 0) {
      throw new MeshError(
        "DATA_LOSS",
        `The address offers ${release.version}, which is older than the ${known.version} that it had before. It may be an outdated copy`,
      );
    }
    await this.records.putSuccess(signed);
    if (release.version !== known?.version && releaseView(this.#components, release).outdatedNodes.length > 0)
      events.emit("upgrades.update.available", { node: nodes.self, data: { version: release.version } });
    return release;
  }

  /** Downloads the description, and learns any new keys. */
  async #download(): Promise<SignedDescription> {
    const { clock, web } = this.#components;
    const timeout = new AbortController();
    const timer = clock.setTimer(() => timeout.abort(), ANSWER_WITHIN_MS);
    const signal = AbortSignal.any([timeout.signal, this.#stopping.signal]);
    try {
      const { address } = this.source;
      const signed = parseSignedDescription(
        await web.text(`${address}/${DESCRIPTION_FILE}`, MAX_DESCRIPTION_BYTES, signal),
      );
      const { keyListCount = 0 } = signed;
      if (keyListCount <= (await this.keys.current()).chain.length) return signed;
      const lists = keyListsIn(await web.text(`${address}/${KEYS_FILE}`, MAX_KEYS_BYTES, signal));
      await this.keys.learn(lists);
      if (lists.length >= keyListCount) return signed;
      throw new MeshError(
        "UNAVAILABLE",
        `The address has an incomplete or outdated ${KEYS_FILE}. A mirror or cache may still be catching up`,
      );
    } finally {
      timer.cancel();
    }
  }

  /** An outage is ordinary, so it causes an event only once it has lasted. A refusal does at once. */
  async #recordFailure(error: MeshError): Promise<void> {
    const { events, nodes, now } = this.#components;
    const history = this.records.history();
    const failure = { message: error.message.slice(0, 1_000), isRefusal: error.code === "DATA_LOSS" };
    const wasReported = history.failures.some(
      ({ isRefusal, isReported }) => isReported && isRefusal === failure.isRefusal,
    );
    const isSerious =
      failure.isRefusal || overdueWarning(history, this.setting.changedAt, now()) !== undefined;
    await this.records.putFailure({ ...failure, isReported: wasReported || isSerious });
    if (isSerious && !wasReported)
      events.emit("upgrades.update.check-failed", { node: nodes.self, data: { problem: failure.message } });
  }
}
