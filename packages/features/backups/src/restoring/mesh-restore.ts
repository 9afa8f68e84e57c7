// Loaded only in a mesh that was restored.
import { hash } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { WritableDocument } from "@pi-controller/document";
import type { FeatureContext } from "@pi-controller/feature";
import type { PartRestoreRequest } from "@pi-controller/feature/backup";
import { isOpen, outlastingRequest, RecoveryRun, type Step } from "@pi-controller/feature/recovery";
import type { StateValue } from "@pi-controller/feature/state";
import type { CallContext } from "@pi-controller/procedures";
import { SerialQueue, type Service, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import { fieldError, HOUR_MS, MeshError } from "@pi-controller/schema";
import { ADMINS, type RestoreStatus } from "../contract/index.ts";
import type { Directory, Listed } from "../directory.ts";
import { openBackup } from "../format/backup-file.ts";
import { type SavedParts, wholeParts } from "../format/mesh-content.ts";
import type { manifest } from "../manifest.ts";
import type { RestoreSecrets, TokenLogin, UnattendedRestore } from "../ports.ts";
import {
  MESH,
  type RestoreProgress,
  restoreProgressCollection,
  restoreStepsCollection,
  unfinishedRestore,
} from "../records.ts";
import { readTypedKey, type TypedKeyComponents } from "../typed-key.ts";
import { type Layer, layersOf, type RestoreContent, restoreContentFormat } from "./content.ts";
import { storeProgress } from "./progress.ts";
import {
  chosenSuccessor,
  exposedSecrets,
  firstSteps,
  restoreSources,
  type SourceComponents,
  stillNeeded,
  whileNodesAreLost,
} from "./sources.ts";

const FETCH_TIMEOUT_MS = 60_000;
/** Time to clear a few obstacles, without typing the key from paper after each. */
const KIT_KEPT_MS = HOUR_MS;
const STARTING: RestoreStatus = { state: "running", remaining: [], remarks: [], needsKit: false };
const MANUAL = { manual: "guides/backups#restore-a-mesh" } as const;

export interface MeshRestoreComponents
  extends Pick<
      FeatureContext<typeof manifest>,
      "clock" | "confirm" | "logger" | "nodes" | "operations" | "state"
    >,
    Pick<SourceComponents, "lostNodes" | "parts" | "successors">,
    TypedKeyComponents {
  readonly mesh: WritableDocument;
  readonly meshId: string;
  readonly auditedCalls: PartRestoreRequest["calls"];
  readonly directory: Pick<Directory, "all" | "pathOf">;
  readonly isGenuine: (source: RestoreProgress["source"]) => boolean;
  readonly unattended: UnattendedRestore;
}

type Decrypted = Pick<RestoreContent, "layers" | "source">;

interface Attempt extends Pick<PartRestoreRequest, "calls" | "context" | "kitKey" | "password"> {
  readonly content: Decrypted;
}

/**
 * Brings back everything of a restored mesh that needs an admin's signature. Its methods throw the errors of their procedures.
 *
 * The decrypted backup has the secrets of all nodes, so the card keeps a part's secrets only until that part is back, and nothing
 * after the first run. Steps that wait for another Pi then work from memory, or need the kit again.
 */
export class MeshRestore implements Service {
  readonly name = "restore";
  readonly #components: MeshRestoreComponents;
  readonly #file: StateValue<RestoreContent>;
  readonly #queue = new SerialQueue();
  readonly #stopping = new AbortController();
  readonly #subscriptions = new Subscriptions();
  #decrypted: Decrypted | undefined;
  readonly #kitExpiry: SingleTimer;
  /** The key makes its holder an admin, and a restore sends it to apps' nodes, so no other user may use it. */
  #kit: { readonly key: string; readonly enteredBy: string } | undefined;
  #queued = 0;
  #run: RecoveryRun | undefined;

  constructor(components: MeshRestoreComponents) {
    this.#components = components;
    this.#file = components.state.open("restoreContent", restoreContentFormat);
    this.#kitExpiry = new SingleTimer(components.clock, () => (this.#kit = undefined));
  }

  async start(): Promise<void> {
    const steps = this.#components.mesh.collection(restoreStepsCollection);
    // Any node may finish or dismiss the restore.
    this.#subscriptions.add(
      steps.observe(() => {
        if (steps.all().length === 0) this.#decrypted = this.#kit = undefined;
      }),
    );
    const content = await this.#file.read();
    // After an interrupted founding, the node may have joined another mesh.
    if (content !== undefined && content.mesh !== this.#components.meshId) await this.#file.set(undefined);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#subscriptions.end();
    this.#kitExpiry.cancel();
  }

  /** The decrypted parts of the backup, on the node that was restored from it. */
  savedParts(): SavedParts | undefined {
    const [layer] = this.#stored()?.layers ?? [];
    return layer && wholeParts(layer.parts, layer.leftOut);
  }

  /** Whether `status` has an answer. */
  get isListed(): boolean {
    return (this.#progress() ?? this.#stored()) !== undefined;
  }

  /** Lists the steps of a restore that this node has founded, unless they are listed already. */
  async plan(): Promise<void> {
    const { mesh, nodes } = this.#components;
    const content = this.#stored();
    if (content === undefined || this.#progress() !== undefined) return;
    const { layers, source } = content;
    const remarks = [...content.remarks, ...(source.stolen ? exposedSecrets(this.#components, layers) : [])];
    const remaining = firstSteps(this.#components, layers);
    await storeProgress(mesh, { source, remarks, coordinator: nodes.self }, remaining);
  }

  /** Does the steps in the name of the admin who founded the mesh. Call it at each start of the peer. */
  resume(): void {
    const secrets = this.#components.unattended.takeSecrets();
    // Without the file, the restart has cut off a later run, and this node only gives up its turn.
    this.#enqueue(async () => {
      const stored = this.#stored();
      if (stored !== undefined) await this.#runWithToken(stored, secrets);
    });
  }

  /** Unless the peer stops meanwhile, the token and the decrypted backup then leave the card, whatever the outcome. */
  async #runWithToken(
    { token, ...content }: RestoreContent,
    secrets: RestoreSecrets | undefined,
  ): Promise<void> {
    const { unattended } = this.#components;
    let login: TokenLogin | undefined;
    try {
      login = await unattended.logIn(token);
      if (secrets !== undefined) this.#keep(secrets.kitKey, login.context);
      await this.#attempt({ ...secrets, calls: login.calls, context: login.context, content });
    } finally {
      if (!this.#stopping.signal.aborted) {
        await this.#file.set(undefined);
        await login?.logOut();
      }
    }
  }

  status(call: CallContext): RestoreStatus {
    if (this.#progress() === undefined && this.#stored() !== undefined) return STARTING;
    const { remarks, source } = this.#requireProgress();
    const remaining = this.#run?.steps.filter(isOpen) ?? this.#remaining();
    const needsKit =
      remaining.length > 0 && this.#keptKey(call) === undefined && this.#listed(source)?.recipient !== ADMINS;
    const state = this.#stateOf(remaining);
    const steps =
      state === "waiting" ? remaining.map((step) => whileNodesAreLost(this.#components, step)) : remaining;
    return { state, remaining: steps, remarks, needsKit };
  }

  /** Works at any node, because the kit opens the backup again. */
  async continue(
    { kitKey: typed, password }: Pick<RestoreSecrets, "password"> & Pick<PartRestoreRequest, "kitKey">,
    call: CallContext,
  ): Promise<RestoreStatus> {
    const { auditedCalls: calls, confirm } = this.#components;
    await confirm(password, call);
    const { source } = this.#requireProgress();
    if (this.#remaining().length === 0) return this.status(call);
    const hasKit = this.#listed(source)?.recipient !== ADMINS;
    const given = hasKit ? (typed ?? this.#keptKey(call)) : password;
    if (given === undefined)
      throw fieldError(
        "Cannot continue: kitKey",
        "kitKey",
        "enter the kit's key again. With pictl, add --kit-key",
      );
    const file = await this.#readSource(source);
    const key = await readTypedKey(this.#components, { file, kitKey: given }, call);
    const content = { source, layers: await layersOf(await openBackup(file, key, "kitKey"), key) };
    if (this.#isRunningElsewhere()) throw stillRunning();
    const kitKey = hasKit ? given : key.identity;
    if (typed !== undefined || !hasKit) this.#keep(kitKey, call);
    this.#enqueue(() => this.#attempt({ calls, content, context: call, kitKey, password }));
    return this.status(call);
  }

  /** Does the steps that need no password, if this node still has the decrypted backup. */
  continueWithoutSecrets(call: CallContext): void {
    if (this.#isRunningElsewhere()) return;
    this.#enqueue(async () => {
      const content = this.#decrypted;
      if (content !== undefined)
        await this.#attempt({
          calls: this.#components.auditedCalls,
          content,
          context: call,
          kitKey: this.#keptKey(call),
        });
    });
  }

  async dismiss(call: CallContext): Promise<void> {
    if (this.status(call).state === "running") throw stillRunning();
    await storeProgress(this.#components.mesh, undefined, []);
  }

  #keep(key: string, { requester }: CallContext): void {
    this.#kit = { key, enteredBy: requester.userName };
    this.#kitExpiry.set(KIT_KEPT_MS);
  }

  #keptKey({ requester }: CallContext): string | undefined {
    return this.#kit?.enteredBy === requester.userName ? this.#kit.key : undefined;
  }

  #enqueue(work: () => Promise<void>): void {
    const { logger, nodes } = this.#components;
    const { signal } = this.#stopping;
    const warn = (error: unknown): void => {
      if (!signal.aborted) logger.warn({ error }, "The restore was interrupted");
    };
    this.#queued++;
    void this.#queue.run(async () => {
      await work().catch(warn);
      if (signal.aborted) return;
      if (this.#progress()?.coordinator === nodes.self) await this.#update({ coordinator: null }).catch(warn);
      this.#run = undefined;
      this.#queued--;
    });
  }

  async #attempt({ content: { layers, source }, ...given }: Attempt): Promise<void> {
    const remaining = this.#remaining();
    if (remaining.length > 0) this.#decrypted = { layers, source };
    const remarks = new Set(this.#requireProgress().remarks);
    const request = {
      ...given,
      context: outlastingRequest(given.context),
      occasion: "restore",
      stolen: source.stolen,
      mustBeWhole: true,
    } as const;
    const ids = remaining.map(({ id }) => id);
    const work = { ids, layers, request, remark: (text: string) => void remarks.add(text) };
    const overtaken = new AbortController();
    let storedIds = ids;
    const run = new RecoveryRun(this.#components, {
      sources: restoreSources(this.#components, work),
      steps: remaining,
      signal: AbortSignal.any([this.#stopping.signal, overtaken.signal]),
      store: async (steps) => {
        storedIds = steps.filter(isOpen).map(({ id }) => id);
        await this.#update({ remarks: [...remarks] }, steps);
        await this.#eraseUsedSecrets(steps);
      },
    });
    this.#run = run;
    // A node that holds this one for dead may finish a step. Repeating it would undo what users have changed since.
    const unobserve = this.#components.mesh.collection(restoreStepsCollection).observe((changes) => {
      const gone = new Set(changes.flatMap(({ id, value }) => (value === undefined ? [id] : [])));
      if (storedIds.some((id) => gone.has(hash("sha256", id))))
        overtaken.abort(new MeshError("ABORTED", "Another node has continued or dismissed the restore"));
    });
    try {
      await this.#update({ coordinator: this.#components.nodes.self });
      await run.run();
    } finally {
      unobserve();
    }
  }

  /** The first run may take hours, as it waits for the apps' data. */
  async #eraseUsedSecrets(steps: readonly Step[]): Promise<void> {
    const stored = this.#stored();
    if (stored === undefined) return;
    const layers = stillNeeded(this.#components, stored.layers, steps);
    const countOf = (all: readonly Layer[]): number => all.flatMap(({ secrets }) => secrets).length;
    if (countOf(layers) < countOf(stored.layers)) await this.#file.set({ ...stored, layers });
  }

  #listed(source: RestoreProgress["source"]): Listed | undefined {
    const { directory, isGenuine } = this.#components;
    return isGenuine(source) ? directory.all().find(({ sha256 }) => sha256 === source.sha256) : undefined;
  }

  async #readSource(source: RestoreProgress["source"]): Promise<string> {
    const { directory } = this.#components;
    const listed = this.#listed(source);
    const file =
      listed &&
      (await readFile(await directory.pathOf(listed.id, AbortSignal.timeout(FETCH_TIMEOUT_MS)), "utf8"));
    if (file === undefined || hash("sha256", file) !== source.sha256)
      throw new MeshError("NOT_FOUND", "The mesh no longer has the backup that it was restored from", MANUAL);
    return file;
  }

  #stateOf(remaining: readonly Step[]): RestoreStatus["state"] {
    if (this.#queued > 0 || this.#stored() !== undefined || this.#isRunningElsewhere()) return "running";
    if (remaining.length === 0) return "done";
    const lost = this.#components.lostNodes.all();
    return lost.some(({ name }) => chosenSuccessor(this.#components, name) === undefined)
      ? "waiting"
      : "incomplete";
  }

  #isRunningElsewhere(): boolean {
    const { nodes } = this.#components;
    const coordinator = this.#progress()?.coordinator;
    return nodes.all().some((node) => node === coordinator && node !== nodes.self && nodes.isAlive(node));
  }

  #stored(): RestoreContent | undefined {
    return this.#file.get();
  }

  #progress(): RestoreProgress | undefined {
    return this.#components.mesh.collection(restoreProgressCollection).get(MESH);
  }

  #requireProgress(): RestoreProgress {
    const progress = this.#progress();
    if (progress !== undefined) return progress;
    if (this.#stored() !== undefined) throw stillRunning();
    throw new MeshError("NOT_FOUND", "No restore of the mesh is in progress", MANUAL);
  }

  #remaining(): Step[] {
    return unfinishedRestore(this.#components.mesh)?.remaining ?? [];
  }

  async #update(change: Partial<RestoreProgress>, steps: readonly Step[] = this.#remaining()): Promise<void> {
    await storeProgress(this.#components.mesh, { ...this.#requireProgress(), ...change }, steps);
  }
}

function stillRunning(): MeshError {
  return new MeshError("ABORTED", "The restore is still running: wait until it has ended");
}
