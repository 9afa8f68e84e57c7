import { type FileHandle, open, stat } from "node:fs/promises";
import { encodeJson } from "@pi-controller/mesh";
import { sleep } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { FileDirectory } from "./file-directory.ts";
import { decodePieces, decodeReadAnswer, PIECES_METHOD, READ_METHOD } from "./file-messages.ts";
import type { ComingFile } from "./file-server.ts";
import { type MeshFileStoreComponents, type StoredFile, throwIfCancelled } from "./file-store.ts";
import type { Holders } from "./holders.ts";
import { PieceSources, type WantedPiece } from "./piece-sources.ts";
import {
  hashFile,
  isPiece,
  PIECE_BYTES,
  type PieceList,
  pieceCount,
  pieceLength,
  readPiece,
  SlowHash,
  writeAll,
} from "./pieces.ts";

export interface DownloadComponents
  extends Pick<MeshFileStoreComponents, "clock" | "logger" | "random" | "network"> {
  readonly directory: FileDirectory;
  readonly holders: Pick<Holders, "of" | "forget">;
}

/** Where pieces go. */
type CollectedPart = Pick<PartFile, "doneBytes" | "pieces" | "write">;

/** Pieces under way at a time: more would not be faster on a Pi, and cost it memory. */
const PARALLEL = 4;
/** Of one question; a piece over a bad wireless link takes some seconds. */
const TIMEOUT_MS = 60_000;
/** A node that has just started soon hears who has what. */
const NOBODY_MS = 5_000;
/** Without a new piece for so long the transfer ends; what is there is kept for the next attempt. */
const STALL_MS = 60_000;
const LOOK_AGAIN_MS = 50;
const DEFAULT_RETRY_MS = 100;

export interface Download {
  /** What is there so far, for others. */
  coming(): ComingFile | undefined;
  /** @throws MeshError as `FileStore.fetch` */
  run(signal: AbortSignal): Promise<void>;
  /** The pieces in their order, a few at a time, in memory alone. @throws MeshError as `FileStore.read` */
  read(signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined>;
}

/**
 * Gets one file from other nodes. The hashes of its pieces are only another node's word until the file is whole: then
 * its own hash says whether they were right. If not, another node is asked for them, and what fits is kept.
 */
export function fileDownload(
  components: DownloadComponents,
  file: StoredFile,
  onProgress: (doneBytes: number) => void,
): Download {
  const { clock, directory, holders, logger, network, random } = components;
  const { bytes, sha256 } = file;
  let coming: PartFile | undefined;
  return {
    coming: () => coming,

    async run(signal) {
      const liars = new Set<NodeId>();
      for (;;) {
        const { node, pieces } = await askPieces(liars, signal);
        const part = await PartFile.open(`${directory.pathOf(sha256)}.part`, pieces, signal);
        try {
          await directory.checkRoom(bytes - part.doneBytes);
          coming = part;
          const isComplete = await collect(part, sourcesOf(part.missing()), signal);
          if (isComplete && (await part.finish(signal)) === sha256) {
            await directory.adopt(part.path, file, pieces);
            return;
          }
        } finally {
          coming = undefined;
          await part.close();
        }
        logger.warn({ sha256, node }, "A node gave hashes that are not those of the file");
        liars.add(node);
      }
    },

    async *read(signal) {
      const { node, pieces } = await askPieces(new Set(), signal);
      const sources = sourcesOf([]);
      const whole = new SlowHash();
      const count = pieceCount(bytes);
      for (let first = 0; first < count; first += PARALLEL) {
        const next = Array.from({ length: Math.min(PARALLEL, count - first) }, (_, index) => first + index);
        const found = new Map<number, Uint8Array>();
        sources.want(next);
        const part = {
          pieces,
          doneBytes: first * PIECE_BYTES,
          write: async (piece: number, content: Uint8Array) => void found.set(piece, content),
        };
        if (!(await collect(part, sources, signal))) throw damaged(sha256);
        for (const piece of next) {
          const content = found.get(piece) as Uint8Array;
          await whole.update(content);
          if (piece === count - 1 && whole.digest() !== sha256) {
            logger.warn({ sha256, node }, "A node gave hashes that are not those of the file");
            // The next attempt asks another one.
            holders.forget(node, sha256);
            throw damaged(sha256);
          }
          yield content;
        }
      }
    },
  };

  function sourcesOf(pieces: readonly number[]): PieceSources {
    return new PieceSources({ random, holders: () => holders.of(sha256) }, pieces);
  }

  /** @throws MeshError NOT_FOUND, UNAVAILABLE, DATA_LOSS */
  async function askPieces(
    liars: ReadonlySet<NodeId>,
    signal: AbortSignal,
  ): Promise<{ readonly node: NodeId; readonly pieces: PieceList }> {
    const startedAtMs = clock.monotonic();
    for (;;) {
      throwIfCancelled(signal);
      const known = holders.of(sha256);
      for (const node of known.filter((holder) => !liars.has(holder))) {
        try {
          const options = { timeoutMs: TIMEOUT_MS, signal };
          const answer = await network.request(node, PIECES_METHOD, encodeJson({ sha256 }), options);
          const pieces = decodePieces(answer, file);
          if (pieces !== undefined) return { node, pieces };
          holders.forget(node, sha256);
        } catch (error) {
          throwIfCancelled(signal);
          if (!(error instanceof MeshError)) throw error;
          if (error.code === "NOT_FOUND") holders.forget(node, sha256);
        }
      }
      const waitedMs = clock.monotonic() - startedAtMs;
      if (known.length === 0 && waitedMs > NOBODY_MS) {
        if (liars.size > 0) throw damaged(sha256);
        throw new MeshError("NOT_FOUND", `No reachable node has the file ${sha256}`);
      }
      if (known.length > 0 && known.every((node) => liars.has(node))) throw damaged(sha256);
      if (waitedMs > STALL_MS) throw silent(sha256);
      await sleep(clock, 500, signal).catch(() => throwIfCancelled(signal));
    }
  }

  /** @returns false when nobody is left who gives what the hashes say, so that those may be wrong */
  async function collect(part: CollectedPart, sources: PieceSources, signal: AbortSignal): Promise<boolean> {
    const failure = new AbortController();
    const ends = AbortSignal.any([signal, failure.signal]);
    let underWay = 0;
    let lastPieceAtMs = clock.monotonic();
    onProgress(part.doneBytes);
    const work = async (): Promise<void> => {
      while (!sources.isEmpty || underWay > 0) {
        throwIfCancelled(ends);
        const next = sources.next(clock.monotonic());
        if (next === undefined) {
          if (underWay === 0 && sources.isExhausted) return;
          if (clock.monotonic() - lastPieceAtMs > STALL_MS) throw silent(sha256);
          await sleep(clock, LOOK_AGAIN_MS, ends).catch(() => throwIfCancelled(ends));
          continue;
        }
        underWay += 1;
        try {
          if (await ask(part, sources, next.wanted, next.node, ends)) {
            lastPieceAtMs = clock.monotonic();
            onProgress(part.doneBytes);
          }
        } finally {
          underWay -= 1;
        }
      }
    };
    // When one fails the others end, too; the first reason is the one that counts.
    await Promise.all(
      Array.from({ length: PARALLEL }, () => work().catch((error: unknown) => failure.abort(error))),
    );
    throwIfCancelled(signal);
    if (failure.signal.aborted) throw failure.signal.reason as Error;
    return sources.isEmpty;
  }

  /** Asks one node for one piece. @returns whether it is here now */
  async function ask(
    part: CollectedPart,
    sources: PieceSources,
    wanted: WantedPiece,
    node: NodeId,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { asked, piece } = wanted;
    let payload: Uint8Array;
    try {
      const options = { timeoutMs: TIMEOUT_MS, signal };
      payload = await network.request(node, READ_METHOD, encodeJson({ sha256, piece, asked }), options);
    } catch (error) {
      throwIfCancelled(signal);
      if (!(error instanceof MeshError)) throw error;
      const nowMs = clock.monotonic();
      const retryAtMs = nowMs + (error.details.retryAfterMs ?? DEFAULT_RETRY_MS) * (0.5 + random.next());
      if (error.code === "RESOURCE_EXHAUSTED") sources.busy(wanted, node, retryAtMs);
      else if (error.details.retryAfterMs !== undefined) sources.notYet(wanted, node, retryAtMs);
      else {
        if (error.code === "NOT_FOUND") holders.forget(node, sha256);
        sources.failed(wanted, node, nowMs);
      }
      return false;
    }
    const answer = decodeReadAnswer(payload);
    if (answer !== undefined && "ask" in answer) {
      sources.referred(wanted, node, answer.ask);
      return false;
    }
    if (answer === undefined || !(await isPiece(part.pieces, piece, answer.content))) {
      logger.warn({ sha256, piece, node }, "A node gave a damaged piece of a file");
      sources.wrong(wanted, node);
      return false;
    }
    await part.write(piece, answer.content);
    sources.gave(node);
    return true;
  }
}

function silent(sha256: string): MeshError {
  return new MeshError("UNAVAILABLE", `No node that has the file ${sha256} is responding`, {
    retryAfterMs: 10_000,
  });
}

function damaged(sha256: string): MeshError {
  return new MeshError("DATA_LOSS", `All reachable copies of the file ${sha256} are damaged`);
}

/** A file that is still coming, on the disk. What is there is judged by the hashes of its pieces, after a kill too. */
class PartFile {
  readonly path: string;
  readonly pieces: PieceList;
  readonly #file: FileHandle;
  readonly #there: Set<number>;

  private constructor(path: string, pieces: PieceList, file: FileHandle, there: Set<number>) {
    this.path = path;
    this.pieces = pieces;
    this.#file = file;
    this.#there = there;
  }

  /** Opens what an earlier attempt has left, or begins anew. */
  static async open(path: string, pieces: PieceList, signal: AbortSignal): Promise<PartFile> {
    const isNew = (await stat(path).catch(() => undefined)) === undefined;
    const file = await open(path, isNew ? "wx+" : "r+", 0o600);
    try {
      const there = new Set<number>();
      const { size } = await file.stat();
      for (let piece = 0; piece < pieceCount(Math.min(size, pieces.bytes)); piece++) {
        throwIfCancelled(signal);
        if (await isPiece(pieces, piece, await readPiece(file, pieces.bytes, piece))) there.add(piece);
      }
      await file.truncate(pieces.bytes);
      return new PartFile(path, pieces, file, there);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  get doneBytes(): number {
    const { bytes } = this.pieces;
    const last = pieceCount(bytes) - 1;
    const lastIsShort = this.#there.has(last) ? pieceLength(bytes, 0) - pieceLength(bytes, last) : 0;
    return this.#there.size * pieceLength(bytes, 0) - lastIsShort;
  }

  missing(): readonly number[] {
    const all = Array.from({ length: pieceCount(this.pieces.bytes) }, (_, piece) => piece);
    return all.filter((piece) => !this.#there.has(piece));
  }

  /** @param content that was judged */
  async write(piece: number, content: Uint8Array): Promise<void> {
    await writeAll(this.#file, content, piece * pieceLength(this.pieces.bytes, 0));
    this.#there.add(piece);
  }

  async read(piece: number): Promise<Uint8Array | undefined> {
    return this.#there.has(piece) ? readPiece(this.#file, this.pieces.bytes, piece) : undefined;
  }

  /** The hash of all of it, synced to the disk. */
  async finish(signal: AbortSignal): Promise<string> {
    const { sha256 } = await hashFile(this.#file, this.pieces.bytes, signal);
    await this.#file.sync();
    return sha256;
  }

  async close(): Promise<void> {
    await this.#file.close();
  }
}
