import type { Logger } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type Column, keyOf } from "../bucket.ts";
import {
  decodeHeader,
  encodeHeader,
  GROUP_PAGES,
  HEADER_PAGES,
  MAX_GROUPS,
  SLOTS,
  type Slots,
} from "./layout.ts";
import type { PageFile } from "./page-file.ts";

export interface Place {
  readonly column: Column;
  readonly group: number;
  readonly slot: number;
}

/** Which column is stored where, as the headers of the groups record it. */
export class ColumnIndex {
  readonly #file: PageFile;
  readonly #groups = new Map<number, Slots>();
  #places = new Map<string, Place>();

  private constructor(file: PageFile) {
    this.#file = file;
  }

  static async load(file: PageFile, logger: Logger): Promise<ColumnIndex> {
    const index = new ColumnIndex(file);
    const count = Math.min(Math.ceil((await file.pageCount()) / GROUP_PAGES), MAX_GROUPS);
    for (let group = 0; group < count; group++) {
      let slots: Slots | undefined;
      for (const page of HEADER_PAGES) slots ??= decodeHeader(await file.read(group * GROUP_PAGES + page, 1));
      if (slots === undefined) logger.warn({ group }, "Skipping a damaged part of the history file");
      else index.#groups.set(group, slots);
    }
    index.#reindex();
    return index;
  }

  /** In the order of the file. */
  places(): Place[] {
    return [...this.#places.values()];
  }

  find(column: Column): Place | undefined {
    return this.#places.get(keyOf(column));
  }

  /**
   * Gives a slot to each of a series' columns that has none. They go into one group, so that a chart reads only that.
   *
   * @throws MeshError RESOURCE_EXHAUSTED; file system errors
   */
  async add(columns: readonly Column[]): Promise<void> {
    const missing = [...new Map(columns.map((each) => [keyOf(each), each])).values()].filter(
      (column) => this.find(column) === undefined,
    );
    while (missing.length > 0) {
      const needed = Math.min(missing.length, SLOTS);
      const hasRoom = ([, slots]: [number, Slots]) => slots.filter((each) => each === null).length >= needed;
      const [group, slots] = [...this.#groups].find(hasRoom) ?? (await this.#newGroup());
      await this.#update(
        group,
        slots.map((each) => each ?? missing.shift() ?? null),
      );
    }
  }

  /** Frees the slots that a series has in a group. Their buckets must have been cleared. */
  async remove(group: number, series: string): Promise<void> {
    const slots = this.#groups.get(group) ?? [];
    await this.#update(
      group,
      slots.map((each) => (each?.series === series ? null : each)),
    );
  }

  /** Rewrites the copies of headers that are damaged or out of date. */
  async repair(): Promise<void> {
    for (const [group, slots] of this.#groups) await this.#writeHeader(group, slots);
  }

  async #newGroup(): Promise<[number, Slots]> {
    const group = Math.max(-1, ...this.#groups.keys()) + 1;
    if (group >= MAX_GROUPS) {
      const limit = `a node keeps at most ${MAX_GROUPS * SLOTS} channels; delete the history of former devices`;
      throw new MeshError("RESOURCE_EXHAUSTED", limit);
    }
    await this.#file.allocate(group * GROUP_PAGES, GROUP_PAGES);
    await this.#file.sync();
    return [group, Array.from({ length: SLOTS }, () => null)];
  }

  async #update(group: number, slots: Slots): Promise<void> {
    await this.#writeHeader(group, slots);
    this.#groups.set(group, slots);
    this.#reindex();
  }

  /** One copy at a time, so that a power cut leaves the other intact. */
  async #writeHeader(group: number, slots: Slots): Promise<void> {
    const header = encodeHeader(slots);
    for (const page of HEADER_PAGES) {
      const position = group * GROUP_PAGES + page;
      if (header.equals(await this.#file.read(position, 1))) continue;
      await this.#file.write(position, header);
      await this.#file.sync();
    }
  }

  #reindex(): void {
    this.#places = new Map();
    for (const [group, slots] of this.#groups) {
      for (const [slot, column] of slots.entries()) {
        if (column !== null) this.#places.set(keyOf(column), { column, group, slot });
      }
    }
  }
}
