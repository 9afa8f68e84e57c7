import * as z from "zod";

export type Severity = "good" | "info" | "warning" | "bad";

/** An event in words. The text follows the name of the node that the event is about, as in "kitchen is hot". */
export interface EventText {
  readonly severity: Severity;
  readonly text: string;
}

/** Formats values in an event's text. The program that shows the event supplies this, with its locale and node names. */
export interface EventFormat {
  nodeName(id: string): string;
  celsius(degrees: number): string;
  duration(durationMs: number): string;
  /** @param timestamp in ISO 8601 */
  moment(timestamp: string): string;
  /** For example "3 min behind". */
  clockError(behindByMs: number): string;
}

export interface EventDefinition<Data = Record<string, unknown>> {
  /** Whether the event stays in the log of the peer that emits it, instead of being gossiped. */
  readonly isLocal: boolean;
  /** The event is usually followed by others at once, so it may wait a little to be gossiped with them. */
  readonly isBatched?: true;
  readonly data: z.ZodType<Data>;
  describe(data: Data, format: EventFormat): EventText;
}

export type EventDefinitions = Readonly<Record<string, EventDefinition>>;

/** Maps each event type of a manifest to the type of its `data`. */
export type EventsOf<Declared> = Declared extends { readonly events: infer Events extends EventDefinitions }
  ? { [Type in keyof Events]: z.output<Events[Type]["data"]> }
  : object;

type DataOf<Shape extends z.ZodRawShape> = z.output<z.ZodObject<Shape>>;

/** Declares an event that happens at one node and is gossiped to the whole mesh. */
export function meshEvent<Shape extends z.ZodRawShape>(
  data: Shape,
  describe: (data: DataOf<Shape>, format: EventFormat) => EventText,
): EventDefinition<DataOf<Shape>> {
  return { isLocal: false, data: z.object(data), describe };
}

/** Declares an event that each peer observes for itself, such as another node's failure. It is not gossiped. */
export function localEvent<Shape extends z.ZodRawShape>(
  data: Shape,
  describe: (data: DataOf<Shape>, format: EventFormat) => EventText,
): EventDefinition<DataOf<Shape>> {
  return { isLocal: true, data: z.object(data), describe };
}

/** Creates the text of an event with the given severity, as in `eventText.warning("is hot")`. */
export const eventText: Readonly<Record<Severity, (text: string) => EventText>> = {
  good: (text) => ({ severity: "good", text }),
  info: (text) => ({ severity: "info", text }),
  warning: (text) => ({ severity: "warning", text }),
  bad: (text) => ({ severity: "bad", text }),
};
