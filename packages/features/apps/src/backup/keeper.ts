import { hash, randomBytes } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { Collection } from "@pi-controller/document";
import type { PeerInput, PeerOutput } from "@pi-controller/mesh";
import { errorMessage, SerialQueue } from "@pi-controller/runtime";
import { MeshError, type NodeId, ulidSchema } from "@pi-controller/schema";
import { volumeClaimSchema } from "../contract/index.ts";
import type { BackupsPort, Storage } from "../ports.ts";
import { type AppRecord, type RepositoryReport, repositoryReportSchema } from "../records.ts";
import { type Transfer, type Transfers, tokenSchema } from "../transfer/transfers.ts";
import { isUnwritable } from "../unwritable.ts";
import {
  type closeMethod,
  type Loan,
  type openMethod,
  type openSharedMethod,
  passwordDigestOf,
  standbyRepositoryId,
} from "./methods.ts";
import {
  type DiskUse,
  folderOfApp,
  openRepository,
  type RepositoryPlace,
  recover,
  removeAll,
  requireReserve,
} from "./repository-storage.ts";
import { restProtocol } from "./rest-protocol.ts";

/** The repository's password, encrypted for the emergency kit. */
const PASSWORD_FILE = "password.age";
/** A copy of the report's list, for a mesh that has lost it. */
const LIST_FILE = "backups.json";
/** The app's record, or the volume's claim, for the same mesh. */
const RECORD_FILE = "record.json";
const MAX_REPOSITORIES = 1_000;
/** Leaves transfers for backups, even if readers never close theirs. */
const MAX_READERS = 8;

/** By the id of the repository. See `RepositoryPasswords`. */
interface Passwords {
  readonly size: number;
  get(id: string): string | undefined;
  set(id: string, password: string): unknown;
  delete(id: string): unknown;
}

export interface KeeperComponents {
  readonly self: NodeId;
  readonly passwords: Passwords;
  readonly backups: Omit<BackupsPort, "kitRecipient"> & {
    kitRecipient(): Promise<string | undefined> | string | undefined;
  };
  readonly transfers: Pick<Transfers, "open">;
  /** `repositoriesCollection` in this node's document. */
  readonly reports: Collection<RepositoryReport>;
  /** Undefined for a node that is no member. */
  readonly nameOf?: (node: NodeId) => string | undefined;
  /** The newest record of an app that this node has verified. */
  readonly recordOf: (app: string) => Pick<AppRecord, "backup" | "instances" | "state"> | undefined;
  /** See `policyInEffect`. By default, the record's own policy. */
  readonly policyOf?: (app: string) => AppRecord["backup"] | undefined;
  /** Whether this node runs Kubernetes. */
  readonly isInCluster?: () => boolean;
  /** Whether a node may run the app although the record does not name it. */
  readonly isInvited?: (app: string, node: NodeId) => boolean;
}

export interface KeeperOptions {
  /** `BACKUPS_FOLDER`, except in tests. */
  readonly folder: string;
}

interface Session {
  readonly transfer: Transfer;
  readonly storage: Storage;
  readonly isReadOnly: boolean;
  readonly failures: { last: string | null };
}

/** Stores other nodes' restic repositories, and lets one client at a time write to each. */
export class Keeper {
  readonly #components: KeeperComponents;
  readonly #folder: string;
  readonly #passwords: Passwords;
  /** By the repository's id. Those for browsing exclude no other, and are by the SHA-256 of their tokens. */
  readonly #sessions = new Map<string, Session>();
  readonly #queue = new SerialQueue();

  constructor(components: KeeperComponents, { folder }: KeeperOptions) {
    this.#components = components;
    this.#folder = folder;
    this.#passwords = components.passwords;
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#sessions.values()].map(({ transfer }) => transfer.close()));
  }

  /**
   * Answers `openMethod`. It ends an earlier backup's access, so any lock in the repository is stale.
   *
   * @throws MeshError PERMISSION_DENIED unless the signed record names the sender, and its policy leads to this node or a target; ABORTED during a restore; the storage's errors
   */
  open(
    { app, id, password }: PeerInput<typeof openMethod>,
    from: NodeId,
  ): Promise<PeerOutput<typeof openMethod>> {
    const isStandby = id === standbyRepositoryId(password);
    return this.#queue.run(async () =>
      this.#open({ app, id, target: this.#targetFor({ app, id }, from, isStandby) }, password),
    );
  }

  /**
   * Answers `openSharedMethod`, with the writer's own repository. Any node can claim to be a cluster's server, so none gets
   * the password of another's repository, or can delete its backups.
   *
   * @param newId the id for the repository if there is none yet
   * @throws MeshError ABORTED during a restore; the storage's errors
   */
  openShared(
    place: Pick<RepositoryReport, "app" | "target" | "volume"> & { readonly writer: NodeId },
    newId: string,
  ): Promise<PeerOutput<typeof openSharedMethod>> {
    const { app, target, writer } = place;
    return this.#queue.run(async () => {
      const ids = this.#components.reports
        .all()
        .filter((each) => each.app === app && each.target === target && each.writer === writer)
        .map((each) => each.id)
        .filter((id) => this.#passwords.get(id) !== undefined);
      const id = ids.toSorted().at(-1) ?? newId;
      const password = this.#passwords.get(id) ?? randomBytes(32).toString("base64url");
      return { ...(await this.#open({ ...place, id }, password)), id, password };
    });
  }

  /** Answers `closeMethod`. @throws MeshError ABORTED if the transfer has already ended */
  close({
    backups: listed,
    id,
    token,
  }: PeerInput<typeof closeMethod>): Promise<PeerOutput<typeof closeMethod>> {
    return this.#queue.run(async () => {
      const session = this.#sessions.get(hash("sha256", token)) ?? this.#sessions.get(id);
      if (session === undefined || !isSameSecret(session.transfer.offer.token, token))
        throw new MeshError("ABORTED", "The node that keeps the backups has ended the transfer");
      try {
        if (listed !== null && !session.isReadOnly) {
          const backups = withNodeNames(listed, this.#get(id).backups, this.#components.nameOf);
          await this.#components.reports.put(id, { ...this.#get(id), backups }).catch((error: unknown) => {
            // A target may have room while this node's card has none. The next backup brings the whole list again.
            if (!isUnwritable(error)) throw error;
          });
          await session.storage.write(LIST_FILE, Buffer.from(JSON.stringify(backups)));
        }
      } finally {
        await session.transfer.close();
      }
      return { problem: session.failures.last };
    });
  }

  /**
   * Gives read access and the password. Call it only for a user who may restore. A restore ends any backup, and holds off the next.
   *
   * @throws MeshError NOT_FOUND; FAILED_PRECONDITION if this node has lost the password; the storage's errors
   */
  lend(id: string, purpose: "browse" | "restore" = "restore"): Promise<Loan> {
    return this.#queue.run(async () => {
      const report = this.#get(id);
      const password = this.#passwords.get(id);
      if (password === undefined)
        throw new MeshError(
          "FAILED_PRECONDITION",
          "No node has this backup's password. Enter the emergency kit's key",
        );
      if (
        purpose === "browse" &&
        [...this.#sessions.values()].filter(({ isReadOnly }) => isReadOnly).length >= MAX_READERS
      )
        throw new MeshError("UNAVAILABLE", "Too many backups are being read. Try again later");
      if (purpose === "restore") await this.#sessions.get(id)?.transfer.close();
      const { offer } = await this.#serve(report, purpose, async (storage) => {
        if ((await storage.sizeOf("config")) === undefined)
          throw new MeshError("NOT_FOUND", `The backups of app ${report.app} are no longer in their folder`);
      });
      return { id, target: report.target, password, offer };
    });
  }

  /**
   * Finds an app's repositories with the emergency kit's key, and keeps them from now on.
   *
   * @throws MeshError NOT_FOUND if there is none; INVALID_ARGUMENT if the key opens none; the storage's errors
   */
  adopt(app: string, target: string | null, key: string): Promise<readonly RepositoryReport[]> {
    return this.#queue.run(async () => {
      const { backups } = this.#components;
      const storage = await (target === null ? backups.openFolder(this.#folder) : backups.openTarget(target));
      const files = await storage.list(folderOfApp(app)).finally(() => storage.close());
      const found: RepositoryReport[] = [];
      let failure: unknown = new MeshError(
        "NOT_FOUND",
        `Found no backup of app ${app} that an emergency kit can open`,
      );
      for (const [id = "", name] of files.map(({ path }) => path.split("/"))) {
        if (name !== PASSWORD_FILE || !ulidSchema.safeParse(id).success) continue;
        try {
          const place = { app, id, target };
          const sealed = await this.#using(place, (each) => each.read(PASSWORD_FILE));
          const password = await backups.decrypt(Buffer.from(sealed).toString(), key);
          found.push(await this.#adopt(place, Buffer.from(password).toString()));
        } catch (error) {
          // Others may belong to this kit.
          failure = error;
        }
      }
      if (found.length === 0) throw failure;
      return found;
    });
  }

  /** Keeps a former keeper's repository from now on. One that this node knows keeps its password. @throws the storage's errors */
  adoptWithPassword(place: RepositoryPlace, password: string): Promise<RepositoryReport> {
    return this.#queue.run(
      async () => this.#components.reports.get(place.id) ?? this.#adopt(place, password),
    );
  }

  /** Takes each repository's list of backups from its storage, which an old card does not set back. Skips what is out of reach. */
  async reloadLists(): Promise<void> {
    const { reports } = this.#components;
    for (const { id } of reports.all())
      await this.#queue.run(async () => {
        const backups = await this.#using(this.#get(id), readList).catch(() => undefined);
        if (backups !== undefined) await reports.put(id, { ...this.#get(id), backups });
      });
  }

  /** The app's record at the time of a repository's last backup. Whoever can write to the storage may have forged it. */
  recordIn(id: string): Promise<unknown> {
    return this.#using(this.#get(id), readRecord);
  }

  /**
   * Encrypts each password for the current emergency kit, unless it already is.
   *
   * @throws MeshError UNAVAILABLE naming the apps for which that failed
   */
  async reencryptForKit(): Promise<void> {
    const recipient = await this.#components.backups.kitRecipient();
    const problems: string[] = [];
    for (const { app, id, kitRecipient } of this.#components.reports.all()) {
      const password = this.#passwords.get(id);
      if (recipient === undefined || recipient === kitRecipient || password === undefined) continue;
      await this.#queue
        .run(() =>
          this.#using(this.#get(id), (storage) => this.#sealForKit(storage, this.#get(id), password)),
        )
        .catch((error: unknown) => problems.push(`${app}: ${errorMessage(error)}`));
    }
    if (problems.length > 0)
      throw new MeshError(
        "UNAVAILABLE",
        `The new emergency kit cannot open all apps' backups yet. ${problems.join("; ")}`,
      );
  }

  /** Deletes a repository with all its backups. Call it only on a user's request. @throws MeshError NOT_FOUND */
  remove(id: string): Promise<void> {
    return this.#queue.run(async () => {
      await this.#sessions.get(id)?.transfer.close();
      await this.#using(this.#get(id), (storage) => removeAll(storage, ""));
      await this.#components.reports.delete(id);
      await this.#passwords.delete(id);
    });
  }

  async #open(
    place: RepositoryPlace & Pick<RepositoryReport, "volume" | "writer">,
    password: string,
  ): Promise<PeerOutput<typeof openMethod>> {
    const { app, id } = place;
    this.#requireOwner(place, password);
    if (this.#sessions.get(id)?.isReadOnly === true)
      throw new MeshError("ABORTED", `App ${app} is being restored from this repository`);
    await this.#sessions.get(id)?.transfer.close();
    let isNew = false;
    const { offer } = await this.#serve(place, "backup", async (storage) => {
      isNew = await recover(storage);
      const record = place.volume ?? this.#components.recordOf(app) ?? null;
      await storage.write(RECORD_FILE, Buffer.from(JSON.stringify(record)));
      if (this.#passwords.get(id) === undefined) await this.#passwords.set(id, password);
      const known = isNew ? undefined : this.#components.reports.get(id);
      await this.#sealForKit(storage, known ?? { ...place, kitRecipient: null, backups: [] }, password);
    });
    return { offer, isNew };
  }

  #targetFor({ app, id }: Omit<RepositoryPlace, "target">, from: NodeId, isStandby: boolean): string | null {
    const record = this.#components.recordOf(app);
    const isInstance =
      record?.state !== "deleted" &&
      record !== undefined &&
      (record.instances.some(({ node }) => node === from) ||
        this.#components.isInvited?.(app, from) === true);
    const policy = this.#components.policyOf?.(app) ?? record?.backup;
    if (isInstance && policy?.keeper === this.#components.self) return policy.target;
    const target = policy?.target ?? null;
    // It began while the mesh listed the target under this node.
    const isContinued = policy?.isAutomatic === true && this.#passwords.get(id) !== undefined;
    if (isInstance && (isStandby || isContinued) && target !== null) return target;
    throw new MeshError(
      "PERMISSION_DENIED",
      `The record of app ${app} does not let that node store backups here`,
    );
  }

  /** The password proves that a repository belongs to this instance of the app, and not to another. */
  #requireOwner({ app, id, target }: RepositoryPlace, password: string): void {
    const known = this.#components.reports.get(id) ?? { app, target };
    const stored = this.#passwords.get(id);
    if (known.app !== app || !isSameSecret(stored ?? password, password))
      throw new MeshError("PERMISSION_DENIED", `Repository ${id} belongs to another app or instance`);
    if (known.target !== target)
      throw new MeshError("ABORTED", `The backup target of app ${app} has just changed`);
    if (stored === undefined && this.#passwords.size >= MAX_REPOSITORIES)
      throw new MeshError("RESOURCE_EXHAUSTED", `This node already keeps ${MAX_REPOSITORIES} repositories`);
  }

  #get(id: string): RepositoryReport {
    const report = this.#components.reports.get(id);
    if (report === undefined) throw new MeshError("NOT_FOUND", `Repository ${id} not found`);
    return report;
  }

  async #serve(
    place: RepositoryPlace,
    purpose: "backup" | "browse" | "restore",
    prepare: (storage: Storage) => Promise<void>,
  ): Promise<Transfer> {
    const storage = await openRepository(this.#components.backups, place, this.#folder);
    try {
      await prepare(storage);
      const isReadOnly = purpose !== "backup";
      const failures: Session["failures"] = { last: null };
      const onFailure = (problem: string): void => {
        failures.last = problem.slice(0, 1_024);
      };
      const transfer = await this.#components.transfers.open(
        restProtocol(storage, {
          isReadOnly,
          onFailure,
          admit: (pack) => requireReserve(storage, this.#diskUseOf(place), pack),
        }),
      );
      const key = purpose === "browse" ? hash("sha256", transfer.offer.token) : place.id;
      this.#sessions.set(key, { transfer, storage, isReadOnly, failures });
      void transfer.ended.then(() => {
        this.#sessions.delete(key);
        storage.close();
      });
      return transfer;
    } catch (error) {
      storage.close();
      throw error;
    }
  }

  #diskUseOf({ target }: RepositoryPlace): DiskUse {
    const { backups, isInCluster } = this.#components;
    if (
      target !== null &&
      !backups.targets().some(({ id, isOnSystemDisk }) => id === target && isOnSystemDisk)
    )
      return "drive";
    return isInCluster?.() === true ? "kubernetes" : "system";
  }

  async #using<T>(place: RepositoryPlace, use: (storage: Storage) => Promise<T>): Promise<T> {
    const storage = await openRepository(this.#components.backups, place, this.#folder);
    return use(storage).finally(() => storage.close());
  }

  /** Writes the file even for an unchanged kit, which repairs it and shows early whether the storage works. */
  async #sealForKit(storage: Storage, report: RepositoryReport, password: string): Promise<void> {
    const { backups, reports } = this.#components;
    const recipient = await backups.kitRecipient();
    if (recipient !== undefined)
      await storage.write(
        PASSWORD_FILE,
        Buffer.from(await backups.encrypt(Buffer.from(password), recipient)),
      );
    const kitRecipient = recipient ?? report.kitRecipient;
    const next = { ...report, kitRecipient, ...digestFieldOf(report, password) };
    if (!isDeepStrictEqual(reports.get(report.id), next)) await reports.put(report.id, next);
  }

  #adopt(place: RepositoryPlace, password: string): Promise<RepositoryReport> {
    return this.#using(place, async (storage) => {
      // Without the list, the newest backup can still be restored.
      const backups = await readList(storage).catch(() => []);
      const volume = volumeClaimSchema.safeParse(await readRecord(storage).catch(() => null)).data;
      // The node that writes to a repository of this keeper goes on doing so.
      const known = this.#components.reports.get(place.id);
      const owned = { ...place, ...(volume && { volume }), ...(known?.writer && { writer: known.writer }) };
      const report = { ...owned, kitRecipient: null, backups, ...digestFieldOf(owned, password) };
      await this.#passwords.set(place.id, tokenSchema.parse(password));
      await this.#components.reports.put(place.id, report);
      return report;
    });
  }
}

async function readRecord(storage: Storage): Promise<unknown> {
  return JSON.parse(Buffer.from(await storage.read(RECORD_FILE)).toString());
}

async function readList(storage: Storage): Promise<RepositoryReport["backups"]> {
  const json = Buffer.from(await storage.read(LIST_FILE)).toString();
  return repositoryReportSchema.shape.backups.parse(JSON.parse(json));
}

/** Notes each node's name on its newest backup, since nothing else remembers it once the node is gone. */
function withNodeNames(
  backups: RepositoryReport["backups"],
  earlier: RepositoryReport["backups"],
  nameOf: KeeperComponents["nameOf"],
): RepositoryReport["backups"] {
  return backups.map(({ formerName: _claimed, ...backup }, index) => {
    const isSameNode = ({ node }: { readonly node: NodeId }): boolean => node === backup.node;
    const formerName = nameOf?.(backup.node) ?? earlier.find(isSameNode)?.formerName;
    return formerName !== undefined && backups.findIndex(isSameNode) === index
      ? { ...backup, formerName }
      : backup;
  });
}

function digestFieldOf(
  { id, target, writer }: Pick<RepositoryReport, "id" | "target" | "writer">,
  password: string,
): Pick<RepositoryReport, "passwordDigest"> {
  return target === null || writer !== undefined
    ? {}
    : { passwordDigest: passwordDigestOf({ id, target }, password) };
}

/** Compares hashes, so that the time taken reveals nothing about the secret. */
function isSameSecret(one: string, other: string): boolean {
  return hash("sha256", one) === hash("sha256", other);
}
