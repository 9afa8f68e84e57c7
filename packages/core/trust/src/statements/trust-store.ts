import { existsSync } from "node:fs";
import { rename } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  type Database,
  type DatabaseFile,
  describingFailures,
  describingRejection,
  openDatabase,
  removeFiles,
  type Tables,
} from "@pi-controller/database";
import { syncPath } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { isMeshSecretKey } from "../migrations/mesh-secrets.ts";
import { keptStatements } from "./precedence.ts";
import { readEnvelope, type SignedStatement } from "./signed-statement.ts";
import { type Envelope, meshIdSchema } from "./statements.ts";

/** Commits are synced, so that a revocation survives a power cut. There are few of them. */
const trustTables: Tables = {
  sync: "commit",
  maxBytes: 64 * 2 ** 20,
  cacheBytes: 2 ** 20,
  create: (database) =>
    database.exec(`
      CREATE TABLE mesh (id TEXT NOT NULL) STRICT;
      CREATE TABLE envelopes (key TEXT PRIMARY KEY, envelope TEXT NOT NULL) STRICT;
      CREATE TABLE clock (last_seen_ms INTEGER NOT NULL) STRICT;
    `),
};

const FILE_NAME = "trust.db";

const meshRowSchema = z.object({ id: meshIdSchema });
const envelopeRowSchema = z.object({ key: z.string(), envelope: z.string() });
const clockRowSchema = z.object({ last_seen_ms: z.int() });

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
  readonly #database: Database;
  readonly #file: DatabaseFile;
  readonly #refusal: MeshError | undefined;

  private constructor(database: Database, file: DatabaseFile, refusal: MeshError | undefined) {
    const row = meshRowSchema.safeParse(database.get("SELECT id FROM mesh"));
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
   * Creates the store, durably, which makes this node a member of a mesh.
   *
   * @param envelopes all known statements, including the genesis, already verified by the caller
   * @throws MeshError ALREADY_EXISTS if the node already belongs to a mesh; otherwise as `open`
   */
  static async create(dataDirectory: string, meshId: string, envelopes: readonly Envelope[]): Promise<void> {
    const file = join(dataDirectory, FILE_NAME);
    if (existsSync(file)) throw new MeshError("ALREADY_EXISTS", "This node already belongs to a mesh");
    await describingRejection(trustFile(file), createFile(file, meshId, envelopes));
  }

  static #openFile(path: string, refusal?: MeshError): TrustStore {
    const file = trustFile(path);
    const read = (database: Database) => new TrustStore(database, file, refusal);
    return describingFailures(file, () => openDatabase(file, trustTables, read));
  }

  /** Returns all stored statements, which the caller must verify. */
  statements(): StoredStatements {
    const statements: SignedStatement[] = [];
    const damaged: string[] = [];
    for (const row of this.#rows(envelopeRowSchema, "SELECT key, envelope FROM envelopes")) {
      if (isMeshSecretKey(row.key)) continue;
      try {
        statements.push(readEnvelope(JSON.parse(row.envelope)));
      } catch (error) {
        if (!(error instanceof MeshError || error instanceof SyntaxError)) throw error;
        damaged.push(row.key);
      }
    }
    return { statements, damaged };
  }

  /** Writes and deletes statements atomically. Await `sync` before confirming the change. */
  change(changed: readonly SignedStatement[], dropped: readonly string[]): void {
    if (changed.length === 0 && dropped.length === 0) return;
    if (this.#refusal !== undefined) throw this.#refusal;
    this.#inTransaction(() => {
      for (const key of dropped) this.#database.run("DELETE FROM envelopes WHERE key = ?", key);
      for (const { key, envelope } of changed)
        this.#database.run(
          "INSERT OR REPLACE INTO envelopes (key, envelope) VALUES (?, ?)",
          key,
          JSON.stringify(envelope),
        );
    });
  }

  /** The last saved time, or 0 if there is none. */
  lastSeenMs(): number {
    return this.#rows(clockRowSchema, "SELECT last_seen_ms FROM clock LIMIT 1")[0]?.last_seen_ms ?? 0;
  }

  rememberTime(nowMs: number): void {
    this.#inTransaction(() => {
      this.#database.run("DELETE FROM clock");
      this.#database.run("INSERT INTO clock (last_seen_ms) VALUES (?)", Math.floor(nowMs));
    });
  }

  /** Resolves once all earlier writes are durable. */
  sync(): Promise<void> {
    return describingRejection(this.#file, this.#database.sync());
  }

  close(): Promise<void> {
    return this.#database.close();
  }

  #rows<Row>(schema: z.ZodType<Row>, query: string): Row[] {
    return z.array(schema).parse(describingFailures(this.#file, () => this.#database.all(query)));
  }

  #inTransaction(work: () => void): void {
    describingFailures(this.#file, () => this.#database.transaction(work));
  }
}

async function createFile(path: string, meshId: string, envelopes: readonly Envelope[]): Promise<void> {
  const temporary = `${path}.new`;
  // Left over from an interrupted attempt.
  await removeFiles(temporary);
  await using database = openDatabase(trustFile(temporary), trustTables, (opened) => opened);
  database.transaction(() => {
    database.run("INSERT INTO mesh (id) VALUES (?)", meshId);
    database.run("INSERT INTO clock (last_seen_ms) VALUES (0)");
    for (const { envelope, key } of keptStatements(envelopes.map(readEnvelope)).flat()) {
      database.run("INSERT INTO envelopes (key, envelope) VALUES (?, ?)", key, JSON.stringify(envelope));
    }
  });
  await database.closeWithoutLog();
  await rename(temporary, path);
  await syncPath(dirname(path));
}

/** The trust database, with the name that error messages use for it. */
function trustFile(path: string): DatabaseFile {
  return {
    path,
    name: "trust database",
    remedy: "Restore it from a backup, or move it aside and enrol this node again",
  };
}
