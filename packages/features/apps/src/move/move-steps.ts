// A move on its two nodes. Each stops its own copy before it publishes the record that lets the other one start.
import type { AskingNode, StepContext } from "@pi-controller/operations";
import {
  abortable,
  errorCode,
  errorMessage,
  sleep,
  sleepUntilWoken,
  unlessLate,
} from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import type { Changes } from "../node/changes.ts";
import type { NodeComponents } from "../node/components.ts";
import { type Change, copyIn, pinsOf } from "../node/local-apps.ts";
import type { handedOverSchema, Preparation } from "../node/preparation.ts";
import { copyOn } from "../records.ts";
import { askingStep, type StepInput } from "../step-inputs.ts";
import { type TwoPassRelay, twoPassRelay } from "../transfer/relay.ts";
import { type Offer, offerSchema } from "../transfer/transfers.ts";
import { askFullSource } from "./full-source.ts";

/** Shorter than a query's timeout. The destination asks again. */
const EXPORT_WAIT_MS = 20_000;
const CAUSE_WAIT_MS = 5_000;
const RECORD_WAIT_MS = 120_000;
/** Together they outlast a reboot of the source. */
const GIVE_BACK_ATTEMPTS = 60;
const GIVE_BACK_PAUSE_MS = 10_000;

export interface MoveComponents extends NodeComponents {
  readonly changes: Changes;
  readonly preparation: Preparation;
}

interface Export {
  readonly token: string;
  readonly abort: AbortController;
  readonly done: Promise<unknown>;
}

/** It outlives the step that starts it. After a restart or a failure, `copy` starts another from the beginning. */
interface Import extends Pick<TwoPassRelay, "copied" | "held"> {
  readonly offer: Offer;
  readonly abort: AbortController;
  readonly done: Promise<unknown>;
}

/** Call the steps inside `LocalApps.exclusively`. */
export class MoveSteps {
  readonly #components: MoveComponents;
  /** By app. */
  readonly #exports = new Map<string, Export>();
  readonly #imports = new Map<string, Import>();

  constructor(components: MoveComponents) {
    this.#components = components;
  }

  /** On the destination. It takes the images that the data was written with, not the newest of their tags. */
  async prepare(
    { fallback, from, fullSourceVersion, name, record }: StepInput<"apps.prepare-move">,
    step: StepContext,
  ): Promise<void> {
    const { newId, preparation } = this.#components;
    const ask = this.#askerOf(name, { fullSourceVersion }) ?? step.ask;
    const { bundle, pins, repository } = await preparation.fetchBundle(record, from, { ask });
    const incoming = { id: newId(), isDuplicate: true };
    await preparation.prepare(
      { record, bundle },
      { known: [], pins, takesNewest: false },
      { kind: "move", record, fallback, fullSourceVersion, incoming, repository },
      step,
    );
  }

  /** On the source. The app stays stopped, also after a boot, until it is handed over or the move is rolled back. */
  async hold(
    { fallback, handOverVersion, name }: StepInput<"apps.hold">,
    { operation }: StepContext,
  ): Promise<void> {
    const { apps, root, tasks } = this.#components;
    const copy = this.requireUnchanged({ fallback, handOverVersion, name });
    await apps.update(name, { departure: { operation, handOverVersion, fallback } });
    await tasks.cancelBackups(name);
    await root.setAppMode({ app: name, copy, mode: "held" });
  }

  /** On the source. @returns the id of its copy. @throws MeshError ABORTED */
  requireUnchanged({ fallback, handOverVersion, name }: StepInput<"apps.hold">): string {
    const { apps, nodes, registry } = this.#components;
    const record = registry.get(name);
    const copy = copyOn(fallback, nodes.self);
    const isOwn =
      copy === copyOn(record, nodes.self) && copy === copyIn(apps.get(name).committed, nodes.self);
    if (copy === undefined || record === undefined || record.version >= handOverVersion || !isOwn)
      throw new MeshError("ABORTED", `App ${name} has changed since the move was planned`);
    return copy;
  }

  /** On the destination, while the app still runs. */
  async copy({ from, name }: StepInput<"apps.copy">, step: StepContext): Promise<void> {
    const kept = await this.#awaitedData(name, step);
    if (kept === undefined) return;
    await this.#components.changes.installEarly(name, step);
    const running = this.#imports.get(name) ?? (await this.#startImport(name, kept));
    await this.#importUntil(running.copied.promise, { from, name, running }, step);
  }

  /** On the destination, once the app is held. It never repeats the first pass, which could keep the app down for hours. */
  async receive({ from, name }: StepInput<"apps.receive">, step: StepContext): Promise<void> {
    const kept = await this.#awaitedData(name, step);
    if (kept === undefined) return;
    const running = this.#imports.get(name);
    if (running === undefined)
      throw new MeshError("ABORTED", `The copy of the data was interrupted. Move app ${name} again`);
    await this.#tellFullSource(name, "apps.hold", step);
    running.held.resolve();
    await this.#importUntil(running.done, { from, name, running }, step).catch((error: unknown) => {
      const isRetryable = error instanceof MeshError && error.code === "UNAVAILABLE";
      throw isRetryable ? new MeshError("ABORTED", error.message) : error;
    });
  }

  /** The id under which the app's data will be kept; undefined once it has arrived. */
  async #awaitedData(name: string, { operation }: StepContext): Promise<string | undefined> {
    const { changes, root } = this.#components;
    const kept = changes.changeOf(name, operation).incoming?.id;
    return (await root.listKeptAppData()).some(({ id }) => id === kept) ? undefined : kept;
  }

  async #importUntil(
    goal: Promise<unknown>,
    { from, name, running }: StepInput<"apps.copy"> & { readonly running: Import },
    step: StepContext,
  ): Promise<void> {
    const ended = new AbortController();
    const ask = this.#askerOf(name, this.#components.changes.changeOf(name, step.operation)) ?? step.ask;
    const exported = async (): Promise<unknown> => {
      while (!ended.signal.aborted && (await ask(from, "apps.export", running.offer)) !== true);
      return running.done;
    };
    try {
      // Only the import proves that the data has arrived, but only the source knows why none comes.
      await abortable(Promise.race([goal, running.done, exported()]), step.signal);
    } catch (error) {
      // If this node's disk is full, the source sees only a broken connection.
      const failure = running.done.catch((caught: unknown) => caught);
      const own = step.signal.aborted
        ? undefined
        : await unlessLate(step.clock, CAUSE_WAIT_MS, failure, async () => undefined);
      this.endTransfers(name);
      if (own instanceof MeshError && own.code !== "UNAVAILABLE") throw own;
      // The source reports every failure as ABORTED, also a broken connection. UNAVAILABLE has the step tried again.
      const mayRetry = !step.signal.aborted && errorCode(error) === "ABORTED";
      throw mayRetry ? new MeshError("UNAVAILABLE", errorMessage(error)) : error;
    } finally {
      ended.abort();
    }
  }

  async #startImport(app: string, kept: string): Promise<Import> {
    const { tasks, transfers } = this.#components;
    const passes = twoPassRelay();
    const transfer = await transfers.open(passes);
    const { offer, socket } = transfer;
    const abort = new AbortController();
    const { signal } = abort;
    const receive = async () => {
      try {
        const endpoint = { ...(await transfers.reach(offer, signal)), socket };
        return await tasks.run({ kind: "import", app, endpoint, kept }, { signal });
      } finally {
        if (this.#imports.get(app)?.offer === offer) this.#imports.delete(app);
        await transfer.close();
      }
    };
    const done = receive();
    // Nobody waits for it between the two steps.
    done.catch(() => undefined);
    const running = { offer, abort, done, copied: passes.copied, held: passes.held };
    this.#imports.set(app, running);
    return running;
  }

  /** On the source, or else for a full one. From here on that node runs the app again only if the destination gives it back. */
  async handOver({ name, record }: StepInput<"apps.hand-over">, step: StepContext): Promise<void> {
    const { apps, registry } = this.#components;
    const isHeld = apps.get(name).departure?.operation === step.operation;
    if (isHeld || (await this.#tellFullSource(name, "apps.hand-over", step))) await registry.publish(record);
    if (registry.get(name)?.version !== record.version)
      throw new MeshError("ABORTED", `App ${name} has changed since the move was planned`);
    await apps.update(name, { departure: undefined });
  }

  /** On the destination, after a rollback. A full source could not store the fallback, and would wait for it. Never rejects. */
  async giveBack(change: Change, attemptsLeft: number = GIVE_BACK_ATTEMPTS): Promise<void> {
    const { clock, logger, registry, tasks } = this.#components;
    const { fallback, record } = change;
    const source = fallback?.instances[0]?.node;
    // The fallback is published only once this copy has stopped.
    if (!fallback || !source || registry.get(fallback.name)?.version !== fallback.version) return;
    try {
      await this.#askerOf(fallback.name, change)?.(source, "apps.give-back", { fallback, record });
    } catch (error) {
      const isAway = errorCode(error) === "UNAVAILABLE" || errorCode(error) === "DEADLINE_EXCEEDED";
      if (!isAway || attemptsLeft === 1) {
        logger.warn({ app: fallback.name, error }, "Could not give an app back to a node with a full disk");
        return;
      }
      // In the background, because the caller holds the app's lock. The pause rejects only when the peer stops.
      sleep(clock, GIVE_BACK_PAUSE_MS, tasks.signal).then(
        () => this.giveBack(change, attemptsLeft - 1),
        () => undefined,
      );
    }
  }

  /** Waits until the source has done what it would otherwise do in a step. @returns false unless its disk is full */
  async #tellFullSource(
    name: string,
    question: string,
    { operation, signal }: StepContext,
  ): Promise<boolean> {
    const { change } = this.#components.apps.get(name);
    const source = change?.fallback?.instances[0]?.node;
    const ask = change?.operation === operation ? this.#askerOf(name, change) : undefined;
    if (ask === undefined || source === undefined) return false;
    while ((await abortable(ask(source, question, null), signal)) !== true);
    return true;
  }

  /** Undefined unless the source's disk is full. */
  #askerOf(name: string, { fullSourceVersion: version }: Pick<Change, "fullSourceVersion">) {
    return version === undefined ? undefined : askFullSource(this.#components, { name, version });
  }

  /** On the destination. @throws MeshError ABORTED if the move was called off; DEADLINE_EXCEEDED */
  async awaitHandOver(name: string, version: number, { clock, signal }: StepContext): Promise<void> {
    const { registry } = this.#components;
    const known = (): number => registry.get(name)?.version ?? 0;
    const deadlineMs = clock.monotonic() + RECORD_WAIT_MS;
    while (known() < version && clock.monotonic() < deadlineMs)
      await sleepUntilWoken(clock, deadlineMs - clock.monotonic(), (wake) => registry.observe(wake), signal);
    if (known() < version)
      throw new MeshError("DEADLINE_EXCEEDED", `The old node did not hand over app ${name}`);
    if (known() > version)
      throw new MeshError("ABORTED", `App ${name} has changed since the move was planned`);
  }

  /** Answers `apps.bundle` on the source. @throws MeshError unless the asking node's signed step moves the app from here */
  handOverFiles(from: AskingNode): z.infer<typeof handedOverSchema> {
    const { nodes } = this.#components;
    const step = askingStep(from, "apps.prepare-move");
    if (step?.from !== nodes.self)
      throw new MeshError(
        "FAILED_PRECONDITION",
        `${nodes.nameOf(nodes.self)} no longer has the app's files. Try again`,
      );
    return this.filesOf(step.name);
  }

  filesOf(name: string): z.infer<typeof handedOverSchema> {
    const { apps, backups } = this.#components;
    const current = apps.current(name);
    return { bundle: current.bundle, pins: pinsOf(current), repository: backups.repositoryOf(name) ?? null };
  }

  /** Answers `apps.export` on the source. @returns whether the data has been sent */
  async export(payload: unknown, from: AskingNode): Promise<boolean> {
    const name = askingStep(from, "apps.receive")?.name;
    const copy = askingStep(from, "apps.copy");
    if (copy?.from !== this.#components.nodes.self || name !== copy.name) throw notReceiving();
    return this.sendData(name, payload);
  }

  /** As `export`, for a node that is known to be the destination. */
  async sendData(name: string, payload: unknown): Promise<boolean> {
    const { apps, clock } = this.#components;
    const offer = offerSchema.safeParse(payload).data;
    if (offer === undefined) throw notReceiving();
    const sent = this.#exportTo(name, offer).then(
      () => true,
      (error: unknown) => {
        // UNAVAILABLE would make the destination ask again.
        throw new MeshError("ABORTED", apps.maskOf(name)(errorMessage(error)));
      },
    );
    return unlessLate(clock, EXPORT_WAIT_MS, sent, async () => false);
  }

  endTransfers(name: string): void {
    for (const running of [this.#exports, this.#imports]) {
      running.get(name)?.abort.abort();
      running.delete(name);
    }
  }

  #exportTo(app: string, offer: Offer): Promise<unknown> {
    const { tasks, transfers } = this.#components;
    const running = this.#exports.get(app);
    if (running?.token === offer.token) return running.done;
    this.endTransfers(app);
    const abort = new AbortController();
    const { signal } = abort;
    const done = tasks
      .cancelBackups(app)
      .then(() => transfers.reach(offer, signal))
      .then((endpoint) => tasks.run({ kind: "export", app, endpoint }, { signal }));
    this.#exports.set(app, { token: offer.token, abort, done });
    return done;
  }
}

function notReceiving(): MeshError {
  return new MeshError("PERMISSION_DENIED", "That node is not receiving an app from this one");
}
