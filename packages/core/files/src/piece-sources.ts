import { backoffMs, pick, type Random, shuffle } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { MAX_ASKED } from "./file-messages.ts";

/** A missing piece, and what is known about its sources. */
export interface WantedPiece {
  readonly piece: number;
  /** Nodes that recently received it, according to a holder. */
  hints: readonly NodeId[];
  /** Nodes that failed to supply it. */
  asked: readonly NodeId[];
  /** How often a hinted node did not have it yet. */
  waits: number;
  notBeforeMs: number;
}

interface Source {
  underWay: number;
  failures: number;
  notBeforeMs: number;
}

/** Limit on concurrent requests to one node. */
const PER_SOURCE = 2;
/** How many pieces are scanned for one that can be requested now. */
const LOOK_AHEAD = 64;
/** Limit on retries at a node that is still downloading the piece itself. */
const MAX_WAITS = 10;
const BACKOFF = { initialMs: 500, maximumMs: 30_000 } as const;

/** Chooses the next piece to request, and from which node. Does no I/O; times are monotonic. */
export class PieceSources {
  readonly #random: Random;
  /** Nodes that say they have the whole file. */
  readonly #holders: () => readonly NodeId[];
  readonly #sources = new Map<NodeId, Source>();
  readonly #excluded = new Set<NodeId>();
  /** In random order, so that nodes that want the same file soon have different parts of it for each other. */
  readonly #wanted: WantedPiece[] = [];

  constructor(
    components: { readonly random: Random; readonly holders: () => readonly NodeId[] },
    pieces: readonly number[],
  ) {
    this.#random = components.random;
    this.#holders = components.holders;
    this.want(pieces);
  }

  /** Adds pieces to fetch from the same sources. */
  want(pieces: readonly number[]): void {
    for (const piece of shuffle(this.#random, pieces))
      this.#wanted.push({ piece, hints: [], asked: [], waits: 0, notBeforeMs: 0 });
  }

  get isEmpty(): boolean {
    return this.#wanted.length === 0;
  }

  /** Whether every holder has sent bad data. */
  get isExhausted(): boolean {
    return this.#excluded.size > 0 && this.#holders().every((node) => this.#excluded.has(node));
  }

  /** @returns undefined if no node can be asked right now */
  next(nowMs: number): { readonly wanted: WantedPiece; readonly node: NodeId } | undefined {
    const isFree = (node: NodeId) => this.#isFree(node, nowMs);
    const holders = this.#holders().filter(isFree);
    for (const [index, wanted] of this.#wanted.slice(0, LOOK_AHEAD).entries()) {
      if (wanted.notBeforeMs > nowMs) continue;
      wanted.hints = wanted.hints.filter((node) => !this.#excluded.has(node));
      const nodes = wanted.hints.length > 0 ? wanted.hints.filter(isFree) : holders;
      if (nodes.length === 0) continue;
      const node = pick(this.#random, nodes);
      if (node === undefined) continue;
      this.#wanted.splice(index, 1);
      this.#source(node).underWay += 1;
      return { wanted, node };
    }
    return undefined;
  }

  gave(node: NodeId): void {
    const source = this.#source(node);
    source.underWay -= 1;
    source.failures = 0;
  }

  /** The node redirected the request to others. */
  referred(wanted: WantedPiece, node: NodeId, hints: readonly NodeId[]): void {
    this.#source(node).underWay -= 1;
    const unknown = hints.filter((hint) => !wanted.asked.includes(hint) && !this.#excluded.has(hint));
    // List the unusable hints in the next request, so that it is not redirected to them again.
    for (const hint of hints) if (!unknown.includes(hint)) remember(wanted, hint);
    wanted.hints = unknown;
    this.#wanted.push(wanted);
  }

  /** The node is overloaded. */
  busy(wanted: WantedPiece, node: NodeId, untilMs: number): void {
    const source = this.#source(node);
    source.underWay -= 1;
    source.notBeforeMs = untilMs;
    this.#wanted.push(wanted);
  }

  /** The node is still downloading the piece itself. */
  notYet(wanted: WantedPiece, node: NodeId, untilMs: number): void {
    this.#source(node).underWay -= 1;
    wanted.waits += 1;
    wanted.notBeforeMs = untilMs;
    if (wanted.waits >= MAX_WAITS) cannotGive(wanted, node);
    this.#wanted.push(wanted);
  }

  /** The node cannot be reached, or has no such file. */
  failed(wanted: WantedPiece, node: NodeId, nowMs: number): void {
    const source = this.#source(node);
    source.underWay -= 1;
    source.failures += 1;
    source.notBeforeMs = nowMs + backoffMs(source.failures, BACKOFF);
    cannotGive(wanted, node);
    this.#wanted.push(wanted);
  }

  /** The node sent bad data, and is not asked again. */
  wrong(wanted: WantedPiece, node: NodeId): void {
    this.#source(node).underWay -= 1;
    this.#excluded.add(node);
    cannotGive(wanted, node);
    this.#wanted.push(wanted);
  }

  #isFree(node: NodeId, nowMs: number): boolean {
    const source = this.#sources.get(node);
    if (this.#excluded.has(node)) return false;
    return source === undefined || (source.underWay < PER_SOURCE && source.notBeforeMs <= nowMs);
  }

  #source(node: NodeId): Source {
    const known = this.#sources.get(node) ?? { underWay: 0, failures: 0, notBeforeMs: 0 };
    this.#sources.set(node, known);
    return known;
  }
}

function cannotGive(wanted: WantedPiece, node: NodeId): void {
  wanted.hints = wanted.hints.filter((hint) => hint !== node);
  wanted.waits = 0;
  remember(wanted, node);
}

function remember(wanted: WantedPiece, node: NodeId): void {
  wanted.asked = [...wanted.asked.filter((asked) => asked !== node), node].slice(-MAX_ASKED);
}
