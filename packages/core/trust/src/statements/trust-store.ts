import { existsSync, renameSync } from "node:fs";
import { join } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import {
  type DatabaseFile,
  describingFailures,
  inTransaction,
  openDatabase,
  removeFiles,
  syncDirectory,
  type Tables,
} from "@pi-controller/database";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { readEnvelope, type SignedStatement } from "./signed-statement.ts";
import { type Envelope, meshIdSchema } from "./statements.ts";

/** Commits are durable, so that a revocation survives a power cut. There are few of them. */
const trustTables: Tables = {
  sync: "commit",
  maxBytes: 64 * 2 ** 20,
  cacheBytes: 2 ** 20,
  create: (database) =>
    database.exec(`
      CREATE TABLE mesh (id TEXT NOT NULL) STRICT;
      CREATE TABLE envelopes (key TEXT PRIMARY KEY, envelope TEXT NOT NULL) STRICT;
      CREATE TABLE secrets (epoch INTEGER NOT NULL, sealed TEXT NOT NULL) STRICT;
      CREATE TABLE clock (last_seen_ms INTEGER NOT NULL) STRICT;
    `),
};

const FILE_NAME = "trust.db";

const meshRowSchema = z.object({ id: meshIdSchema });
const envelopeRowSchema = z.object({ key: z.string(), envelope: z.string() });
const secretRowSchema = z.object({ epoch: z.int(), sealed: z.string() });
const clockRowSchema = z.object({ last_seen_ms: z.int() });

/** A mesh secret as stored, sealed with the node's own key. */
export interface StoredSecret {
  readonly epoch: number;
  readonly sealed: string;
}

export interface StoredStatements {
  readonly statements: readonly SignedStatement[];
  /** Keys of rows that can no longer be parsed. */
  readonly damaged: readonly string[];
}

/**
 * Stores this node's statements in `trust.db`. The file only appears once it holds a complete mesh, so its presence
 * means that the node is a member, even if it is damaged.
 */
export class TrustStore {
  readonly meshId: string;
  readonly #database: DatabaseSync;
  readonly #file: DatabaseFile;
  readonly #refusal: MeshError | undefined;

  private constructor(database: DatabaseSync, file: DatabaseFile, refusal: MeshError | undefined) {
    const row = meshRowSchema.safeParse(database.prepare("SELECT id FROM mesh").get());
    if (!row.success) {
      throw new MeshError("DATA_LOSS", `The trust database ${file.path} has no mesh id`);
    }
    this.meshId = row.data.id;
    this.#database = database;
    this.#file = file;
    this.#refusal = refusal;
  }

  /**
   * @param refusal set if writes would not persist; statement changes then fail with it
   * @returns undefined if the node belongs to no mesh
   * @throws MeshError FAILED_PRECONDITION if another process has it open or a newer version wrote it, DATA_LOSS if it
   *   is damaged, UNAVAILABLE for other failures
   */
  static open(dataDirectory: string, refusal?: MeshError): TrustStore | undefined {
    const file = join(dataDirectory, FILE_NAME);
    return existsSync(file) ? TrustStore.#openFile(file, refusal) : undefined;
  }

  /**
   * Creates the store, which makes this node a member of a mesh.
   *
   * @param envelopes all known statements, including the genesis, already verified by the caller
   * @throws MeshError ALREADY_EXISTS if the node already belongs to a mesh; otherwise as `open`
   */
  static create(dataDirectory: string, meshId: string, envelopes: readonly Envelope[]): TrustStore {
    const file = join(dataDirectory, FILE_NAME);
    if (existsSync(file)) throw new MeshError("ALREADY_EXISTS", "This node already belongs to a mesh");
    const temporary = `${file}.new`;
    describingFailures(trustFile(file), () => {
      // Left over from an interrupted attempt.
      removeFiles(temporary);
      openDatabase(trustFile(temporary), trustTables, (database) => {
        inTransaction(database, () => {
          database.prepare("INSERT INTO mesh (id) VALUES (?)").run(meshId);
          database.prepare("INSERT INTO clock (last_seen_ms) VALUES (0)").run();
          const insert = database.prepare("INSERT INTO envelopes (key, envelope) VALUES (?, ?)");
          for (const envelope of envelopes) insert.run(readEnvelope(envelope).key, JSON.stringify(envelope));
        });
        return database;
      }).close();
      renameSync(temporary, file);
      syncDirectory(file);
    });
    return TrustStore.#openFile(file);
  }

  static #openFile(path: string, refusal?: MeshError): TrustStore {
    const file = trustFile(path);
    const read = (database: DatabaseSync) => new TrustStore(database, file, refusal);
    return describingFailures(file, () => openDatabase(file, trustTables, read));
  }

  /** Returns all stored statements, which the caller must verify. */
  statements(): StoredStatements {
    const statements: SignedStatement[] = [];
    const damaged: string[] = [];
    for (const row of this.#rows(envelopeRowSchema, "SELECT key, envelope FROM envelopes")) {
      try {
        statements.push(readEnvelope(JSON.parse(row.envelope)));
      } catch (error) {
        if (!(error instanceof MeshError || error instanceof SyntaxError)) throw error;
        damaged.push(row.key);
      }
    }
    return { statements, damaged };
  }

  /** Writes and deletes statements atomically. The change is durable on return. */
  change(changed: readonly SignedStatement[], dropped: readonly string[]): void {
    if (changed.length === 0 && dropped.length === 0) return;
    if (this.#refusal !== undefined) throw this.#refusal;
    this.#inTransaction(() => {
      const put = this.#database.prepare("INSERT OR REPLACE INTO envelopes (key, envelope) VALUES (?, ?)");
      const remove = this.#database.prepare("DELETE FROM envelopes WHERE key = ?");
      for (const key of dropped) remove.run(key);
      for (const { key, envelope } of changed) put.run(key, JSON.stringify(envelope));
    });
  }

  /** The last saved time, or 0 if there is none. */
  lastSeenMs(): number {
    return this.#rows(clockRowSchema, "SELECT last_seen_ms FROM clock LIMIT 1")[0]?.last_seen_ms ?? 0;
  }

  rememberTime(nowMs: number): void {
    this.#inTransaction(() => {
      this.#database.exec("DELETE FROM clock");
      this.#database.prepare("INSERT INTO clock (last_seen_ms) VALUES (?)").run(Math.floor(nowMs));
    });
  }

  secrets(): readonly StoredSecret[] {
    return this.#rows(secretRowSchema, "SELECT epoch, sealed FROM secrets ORDER BY epoch DESC");
  }

  /** Replaces all stored secrets. */
  keepSecrets(secrets: readonly StoredSecret[]): void {
    this.#inTransaction(() => {
      this.#database.exec("DELETE FROM secrets");
      const insert = this.#database.prepare("INSERT INTO secrets (epoch, sealed) VALUES (?, ?)");
      for (const { epoch, sealed } of secrets) insert.run(epoch, sealed);
    });
  }

  close(): void {
    if (this.#database.isOpen) this.#database.close();
  }

  #rows<Row>(schema: z.ZodType<Row>, query: string): Row[] {
    return z.array(schema).parse(describingFailures(this.#file, () => this.#database.prepare(query).all()));
  }

  #inTransaction(work: () => void): void {
    describingFailures(this.#file, () => inTransaction(this.#database, work));
  }
}

/** The trust database, with the name that error messages use for it. */
function trustFile(path: string): DatabaseFile {
  return {
    path,
    name: "trust database",
    remedy: "Restore it from a backup, or move it aside and enrol this node again",
  };
}
