import { isDeepStrictEqual } from "node:util";
import type { StateMap } from "@pi-controller/feature/state";
import { Reconciler } from "@pi-controller/runtime";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { severitySchema, topicSchema } from "../contract/index.ts";
import type { AlertsContext } from "../ports.ts";
import { emptyJournal, type Journal, journalSchema, merge } from "./journal.ts";

const savedAlarmSchema = z.object({
  key: z.string(),
  /** The id of the alert that reports it. */
  id: z.string(),
  severity: severitySchema,
  title: z.string(),
  text: z.string(),
  raisedMs: z.number(),
  page: z.string().optional(),
  remindEverySeconds: z.number().optional(),
  remindedMs: z.number().optional(),
  cleared: z
    .object({ atMs: z.number(), reason: z.string().optional(), detail: z.string().optional() })
    .optional(),
});
export type SavedAlarm = z.infer<typeof savedAlarmSchema>;

const descriptionSchema = z.object({
  title: z.string(),
  topic: topicSchema,
  isMeshWide: z.boolean().optional(),
  page: z.string().optional(),
});
type OpenProblem = z.infer<typeof descriptionSchema> & { readonly key: string };

export const savedStateSchema = z.object({
  /** By channel id. A node that is not a holder has only its own alerts here. */
  journals: z.record(z.string(), journalSchema),
  /** By channel id: this node's own problems that it has reported, and that have not ended. */
  reported: z.record(z.string(), z.array(z.string())),
  /** By key: what a closing message needs to know about a reported problem that has vanished. */
  descriptions: z.record(z.string(), descriptionSchema),
  /** Nodes whose peer announced its shutdown, and whether it meant to come back. */
  departures: z.record(nodeIdSchema, z.enum(["restart", "shutdown"])),
  /** Lasting alarms that are raised, or whose all-clear a channel still needs. */
  alarms: z.array(savedAlarmSchema),
});
export type SavedState = z.infer<typeof savedStateSchema>;
export type Departure = SavedState["departures"][NodeId];

const KEY = "state";
const EMPTY: SavedState = { journals: {}, reported: {}, descriptions: {}, departures: {}, alarms: [] };

export interface AlertStateComponents extends Pick<AlertsContext, "clock" | "logger" | "nodes" | "random"> {
  readonly file: StateMap<SavedState>;
}

/**
 * State that must survive a restart. Changes apply at once and are written in the background, so that a full disk can still
 * be reported.
 */
export class AlertState {
  readonly #components: AlertStateComponents;
  readonly #writer: Reconciler;
  #state: SavedState = EMPTY;
  #isUnsaved = false;

  constructor(components: AlertStateComponents) {
    this.#components = components;
    this.#writer = new Reconciler(components, {
      pass: () => this.#write(),
      failureMessage: "Could not save the alert queue; alerts will still be sent",
    });
  }

  /** Never rejects. Alerts are sent even while the file is unreadable, because that is one of the things to report. */
  async load(): Promise<void> {
    const { file, nodes } = this.#components;
    try {
      await file.load();
      this.#state = file.get(KEY) ?? this.#state;
    } catch {
      file.onReadable(() => this.#change(combine(file.get(KEY) ?? EMPTY, this.#state, nodes.all())));
    }
  }

  async close(): Promise<void> {
    await this.#writer.settled();
    this.#writer.stop();
  }

  /** Waits for the changes so far to be written. @returns false if that failed; it is then tried again */
  async saved(): Promise<boolean> {
    await this.#writer.caughtUp();
    return !this.#isUnsaved;
  }

  /** The same object until the journal changes. */
  journal(channel: string): Journal {
    return this.#state.journals[channel] ?? emptyJournal;
  }

  updateJournal(channel: string, update: (journal: Journal) => Journal): void {
    const journal = update(this.journal(channel));
    if (isDeepStrictEqual(journal, this.journal(channel))) return;
    this.#change({ journals: { ...this.#state.journals, [channel]: journal } });
  }

  reported(channel: string): readonly string[] {
    return this.#state.reported[channel] ?? [];
  }

  /** Records that a channel has been told of these beginnings and ends. */
  setReported(channel: string, changes: readonly (OpenProblem & { readonly isBad: boolean })[]): void {
    const keys = new Set(this.reported(channel));
    const descriptions = new Map(Object.entries(this.#state.descriptions));
    for (const { isBad, isMeshWide, key, page, title, topic } of changes) {
      if (isBad) {
        keys.add(key);
        descriptions.set(key, { isMeshWide, page, title, topic });
      } else keys.delete(key);
    }
    const reported = { ...this.#state.reported, [channel]: [...keys] };
    const open = new Set(Object.values(reported).flat());
    this.#change({
      reported,
      descriptions: Object.fromEntries([...descriptions].filter(([key]) => open.has(key))),
    });
  }

  /** The problems that any channel has been told of, and that have not ended. Rules' alarms are not among them. */
  openProblems(): OpenProblem[] {
    const { descriptions, reported } = this.#state;
    const open = new Set(Object.values(reported).flat());
    return Object.entries(descriptions)
      .filter(([key]) => open.has(key) && !this.alarms.some(({ id }) => id === key))
      .map(([key, description]) => ({ key, ...description }));
  }

  get alarms(): readonly SavedAlarm[] {
    return this.#state.alarms;
  }

  setAlarms(alarms: SavedAlarm[]): void {
    if (!isDeepStrictEqual(alarms, this.alarms)) this.#change({ alarms });
  }

  get departures(): Readonly<SavedState["departures"]> {
    return this.#state.departures;
  }

  setDeparture(node: NodeId, departure: Departure | undefined): void {
    const { [node]: current, ...others } = this.#state.departures;
    if (departure === current) return;
    this.#change({ departures: departure === undefined ? others : { ...others, [node]: departure } });
  }

  forgetChannel(channel: string): void {
    const { [channel]: _journal, ...journals } = this.#state.journals;
    const { [channel]: _reported, ...reported } = this.#state.reported;
    this.#change({ journals, reported });
  }

  channels(): readonly string[] {
    return Object.keys({ ...this.#state.journals, ...this.#state.reported });
  }

  #change(changes: Partial<SavedState>): void {
    this.#state = { ...this.#state, ...changes };
    this.#writer.trigger();
  }

  async #write(): Promise<void> {
    try {
      await this.#components.file.set(KEY, this.#state);
      this.#isUnsaved = false;
    } catch (error) {
      this.#isUnsaved = true;
      throw error;
    }
  }
}

/** Adds what was saved before the start to what has happened since. */
function combine(saved: SavedState, current: SavedState, members: readonly NodeId[]): SavedState {
  const journals = { ...saved.journals };
  for (const [channel, journal] of Object.entries(current.journals)) {
    journals[channel] = merge(journal, journals[channel] ?? emptyJournal, members);
  }
  const reported = { ...saved.reported };
  for (const [channel, keys] of Object.entries(current.reported)) {
    reported[channel] = [...new Set([...keys, ...(reported[channel] ?? [])])];
  }
  return {
    journals,
    reported,
    descriptions: { ...saved.descriptions, ...current.descriptions },
    departures: { ...saved.departures, ...current.departures },
    alarms: [...saved.alarms, ...current.alarms],
  };
}
