import { realpath } from "node:fs/promises";
import { answerRequest, type IncomingRequest } from "@pi-controller/mesh";
import type { AskingNode } from "@pi-controller/operations";
import { repeat, type Service, type Timer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import { Keeper } from "../backup/keeper.ts";
import { closeMethod, type Loan, openMethod } from "../backup/methods.ts";
import { RepositoryPasswords } from "../backup/passwords.ts";
import { policyInEffect } from "../backup/place.ts";
import type { AppsComponents, AppsOptions } from "../components.ts";
import type { adoptBackups } from "../node-procedures.ts";
import type { BackupDisk } from "../problems/mount-risks.ts";
import { appRecordSchema, repositoriesCollection } from "../records.ts";
import { diskOf, listDisks } from "../root/disks.ts";
import { BACKUPS_FOLDER } from "../root/places.ts";
import { askingStep } from "../step-inputs.ts";
import { TransferListener } from "../transfer/listener.ts";
import type { Transfers } from "../transfer/transfers.ts";

/** Apps have a problem until a new kit opens their backups. */
const CHECK_KIT_MS = 30_000;
const RETRY_KIT_MS = 10 * 60_000;

/** This node's transfer port, and the repositories that it keeps for apps. */
export class KeeperService implements Service {
  readonly name = "app backups";
  readonly transfers: Transfers;
  readonly #components: AppsComponents;
  readonly #listener: TransferListener;
  readonly #passwords: RepositoryPasswords;
  readonly #keeper: Keeper;
  #timer: Timer | undefined;
  /** Monotonic. */
  #retryKitAtMs = 0;

  constructor(components: AppsComponents, { runtimeDirectory, transferPort, transfers }: AppsOptions) {
    const { documents, nodes, ports, registry } = components;
    this.#components = components;
    this.#listener = new TransferListener(components, { port: transferPort, socketFolder: runtimeDirectory });
    this.transfers = transfers ?? this.#listener;
    this.#passwords = new RepositoryPasswords(components);
    this.#keeper = new Keeper(
      {
        self: nodes.self,
        passwords: this.#passwords,
        backups: ports.backups,
        transfers: this.transfers,
        reports: documents.own.collection(repositoriesCollection),
        nameOf: (node) => (nodes.all().includes(node) ? nodes.nameOf(node) : undefined),
        recordOf: (app) => registry.get(app),
        policyOf(app) {
          const record = registry.get(app);
          return record && policyInEffect(components, record);
        },
        isInCluster: () => ports.clusters.clusterOf(nodes.self) !== undefined,
        isInvited: (app, node) => registry.copyOn(registry.get(app), node) !== undefined,
      },
      { folder: BACKUPS_FOLDER },
    );
  }

  async start(): Promise<void> {
    await this.#passwords.start();
    if (this.#components.documents.own.collection(repositoriesCollection).all().length > 0) this.use();
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    await this.#keeper.stop();
    await this.#passwords.stop();
    await this.#listener.stop();
  }

  /** Returns the keeper for work that may store a repository. From then on, its passwords are encrypted again for each new emergency kit. */
  use(): Keeper {
    const { clock, logger } = this.#components;
    this.#timer ??= repeat(
      clock,
      CHECK_KIT_MS,
      () => this.#checkKit(),
      (error) =>
        logger.warn({ error }, "Could not encrypt the passwords of apps' backups for the emergency kit"),
    );
    return this.#keeper;
  }

  answer(method: string, { from, payload }: IncomingRequest): Promise<Uint8Array> {
    return method === openMethod.name
      ? answerRequest(openMethod, payload, (input) => this.use().open(input, from))
      : answerRequest(closeMethod, payload, (input) => this.#keeper.close(input));
  }

  /** @throws MeshError PERMISSION_DENIED unless the asking node's signed step restores from this node */
  async lend(from: AskingNode): Promise<Loan> {
    const step = askingStep(from, "apps.prepare-restore") ?? askingStep(from, "apps.restore-file");
    if (step?.keeper !== this.#components.nodes.self)
      throw new MeshError("PERMISSION_DENIED", "That node is not restoring an app from this one");
    this.#requireKept(step);
    return this.#keeper.lend(step.repository);
  }

  async lendForBrowsing(input: { readonly name: string; readonly repository: string }): Promise<Loan> {
    this.#requireKept(input);
    return this.#keeper.lend(input.repository, "browse");
  }

  async adopt({
    key,
    name,
    target,
  }: z.infer<typeof adoptBackups.input>): Promise<z.infer<typeof adoptBackups.output>> {
    const repositories = [];
    for (const report of await this.use().adopt(name, target, key)) {
      const saved = await this.#keeper.recordIn(report.id).catch(() => undefined);
      repositories.push({ ...report, record: appRecordSchema.safeParse(saved).data ?? null });
    }
    return { repositories };
  }

  async remove(input: { readonly name: string; readonly repository: string }): Promise<null> {
    this.#requireKept(input);
    await this.#keeper.remove(input.repository);
    return null;
  }

  /** @returns null if the target is a server. @throws if it cannot be opened */
  async diskOf(target: string): Promise<BackupDisk | null> {
    const storage = await this.#components.ports.backups.openTarget(target);
    storage.close();
    if (storage.folder === undefined) return null;
    const { device, mountPoint } = diskOf(await listDisks(), await realpath(storage.folder));
    return { device, mountPoint };
  }

  async #checkKit(): Promise<void> {
    const nowMs = this.#components.clock.monotonic();
    if (nowMs < this.#retryKitAtMs) return;
    this.#retryKitAtMs = nowMs + RETRY_KIT_MS;
    await this.#keeper.reencryptForKit();
    this.#retryKitAtMs = 0;
  }

  #requireKept({ name, repository }: { readonly name: string; readonly repository: string }): void {
    if (this.#components.documents.own.collection(repositoriesCollection).get(repository)?.app !== name)
      throw new MeshError("NOT_FOUND", `This node keeps no repository ${repository} of app ${name}`);
  }
}
