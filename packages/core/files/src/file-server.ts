import { ConcurrencyLimiter, type IncomingRequest, type Network, serveMethod } from "@pi-controller/mesh";
import type { Clock, Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { type FileDirectory, missing } from "./file-directory.ts";
import {
  encodePieces,
  encodeReadAnswer,
  piecesMethod,
  type ReadQuestion,
  readMethod,
} from "./file-messages.ts";
import { type PieceList, pieceCount } from "./pieces.ts";

/** Limit on concurrent piece reads, across all requesters. */
const MAX_READS = 4;
/** How many nodes receive a piece before later requesters are redirected to them. */
const COPIES = 2;
/** How long after the last request the recipients of each piece are remembered. */
const MEMORY_MS = 10 * 60_000;

/** A download in progress, whose finished pieces are already served. */
export interface ComingFile {
  readonly pieces: PieceList;
  /** @returns undefined for a piece that is not there yet */
  read(piece: number): Promise<Uint8Array | undefined>;
}

interface Taken {
  readonly byPiece: Map<number, Set<NodeId>>;
  usedAtMs: number;
}

export interface FileServerComponents {
  readonly clock: Clock;
  readonly network: Pick<Network, "handle">;
  readonly directory: FileDirectory;
  readonly coming: (sha256: string) => ComingFile | undefined;
}

/**
 * Serves files to other members, piece by piece. Each piece goes to two nodes, and later requesters are redirected to
 * those. A file therefore spreads as a tree, and its origin sends two copies however many nodes want it. Registers its
 * handlers immediately, and may be called before the network starts.
 */
export function serveFiles(components: FileServerComponents): readonly Unsubscribe[] {
  const { clock, coming, directory, network } = components;
  const takenByFile = new Map<string, Taken>();
  const refusal = () =>
    new MeshError("RESOURCE_EXHAUSTED", "This node is busy sending files to other nodes", {
      retryAfterMs: 100,
    });
  const reads = new ConcurrencyLimiter({ perSender: MAX_READS, inAll: MAX_READS, refusal });
  return [
    serveMethod(network, piecesMethod, async ({ sha256 }) =>
      encodePieces(coming(sha256)?.pieces ?? (await directory.pieces(sha256))),
    ),
    serveMethod(network, readMethod, answerRead),
  ];

  async function answerRead(question: ReadQuestion, { from }: IncomingRequest): Promise<Uint8Array> {
    const takers = takersOf(question);
    const others = [...takers].filter((node) => node !== from && !question.asked.includes(node));
    if (others.length >= COPIES) return encodeReadAnswer({ ask: others.slice(0, COPIES) });
    return reads.run(from, async () => {
      // Recorded before the read, so that concurrent requesters are redirected to this node.
      takers.add(from);
      try {
        return encodeReadAnswer({ content: await contentOf(question) });
      } catch (error) {
        takers.delete(from);
        throw error;
      }
    });
  }

  async function contentOf({ sha256, piece }: ReadQuestion): Promise<Uint8Array> {
    const partial = coming(sha256);
    if (partial === undefined) return directory.read(sha256, piece);
    const content = await partial.read(piece);
    if (content !== undefined) return content;
    throw new MeshError("UNAVAILABLE", "This piece has not been downloaded yet", { retryAfterMs: 100 });
  }

  function takersOf({ sha256, piece }: ReadQuestion): Set<NodeId> {
    const nowMs = clock.monotonic();
    for (const [other, { usedAtMs }] of takenByFile) {
      if (nowMs - usedAtMs > MEMORY_MS) takenByFile.delete(other);
    }
    const bytes = coming(sha256)?.pieces.bytes ?? directory.get(sha256)?.bytes;
    if (bytes === undefined) throw missing(sha256);
    if (piece >= pieceCount(bytes))
      throw new MeshError("OUT_OF_RANGE", "The piece is beyond the end of the file");
    const taken = takenByFile.get(sha256) ?? { byPiece: new Map<number, Set<NodeId>>(), usedAtMs: nowMs };
    taken.usedAtMs = nowMs;
    takenByFile.set(sha256, taken);
    const takers = taken.byPiece.get(piece) ?? new Set<NodeId>();
    taken.byPiece.set(piece, takers);
    return takers;
  }
}
