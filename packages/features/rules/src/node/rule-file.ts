import { randomUUID } from "node:crypto";
import { readFile, rename, rm, writeFile } from "node:fs/promises";
import { ifThere, type Logger, writePrivateFile } from "@pi-controller/runtime";
import { MeshError, parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { outcomeSchema, ruleSpecSchema } from "../contract/index.ts";
import { checkpointSchema } from "../engine/checkpoint.ts";
import { pausedSchema } from "../engine/pauses.ts";
import { ruleRecordSchema } from "../published.ts";

const timeMsSchema = z.int().min(0).max(Date.UTC(9999, 0));

const storedRuleSchema = ruleRecordSchema.extend({
  /** The text that `signature` covers. Earlier releases omit it. */
  text: z.string().optional(),
  signature: z.string(),
  jobGrants: z.record(z.string(), z.string()),
  /** The meanings of its devices when it was saved or, for a rule of an earlier release, first seen. */
  meanings: z.record(z.string(), z.string()).optional(),
  /** Why the loop guard or an old card has stopped it. */
  suspension: z.string().optional(),
  /** It comes from an old card, and was changed or deleted after that was copied. */
  isOutdated: z.literal(true).optional(),
  /** The faults that have been reported and still last, so that a restart does not report them again. */
  reportedFaults: z.array(z.string()).optional(),
  /** Whether its block holds, so that its hysteresis, durations and off delay still apply after a restart. */
  isBlocking: z.boolean().optional(),
  lastFiredAtMs: timeMsSchema.optional(),
  /** When its time was last due without firing it. */
  lastSkippedAtMs: timeMsSchema.optional(),
  checkpoint: checkpointSchema.omit({ pendingOff: true }).optional().catch(undefined),
  /** What an interrupted sequence has not set back, until something else does. */
  leftOff: z
    .object({ cause: z.string(), paused: z.array(pausedSchema) })
    .optional()
    .catch(undefined),
  /** A part of the checkpoint, stored where earlier releases read and write it. */
  pendingOff: z.array(z.string()).optional(),
  /** Oldest first. */
  outcomes: z.array(outcomeSchema.omit({ at: true }).extend({ atMs: timeMsSchema })).optional(),
});
export type StoredRule = z.infer<typeof storedRuleSchema>;

const fileSchema = z.object({ rules: z.array(z.unknown()) });
const remindersSchema = z.object({ remindEverySeconds: ruleSpecSchema.shape.remindEverySeconds });

/** Where a node keeps its rules. */
export interface RuleStorage {
  read(): Promise<StoredRule[]>;
  /** Replaces all rules, and resolves once they are on the disk. Calls must not overlap. */
  write(rules: readonly StoredRule[], options?: WriteOptions): Promise<void>;
  /** Changes nothing. Rejects if the disk would not accept these rules now. */
  checkWritable(rules: readonly StoredRule[]): Promise<void>;
}

export interface WriteOptions {
  /** For changes that must apply even on an unwritable disk. They may then be kept in memory that outlives the process. */
  readonly maySpill?: boolean;
}

/** Access to the file's text. */
export interface RuleText {
  /** @returns undefined if the file does not exist */
  read(): Promise<string | undefined>;
  /** See `WriteOptions.maySpill`. */
  write(text: string): Promise<void>;
  writeDurably(text: string): Promise<void>;
}

function textAt(path: string): RuleText {
  const write = (text: string) => writePrivateFile(path, text);
  return { read: () => ifThere(readFile(path, "utf8")), write, writeDurably: write };
}

/** One JSON file, which exists only while there are rules. */
export class RuleFile implements RuleStorage {
  readonly #path: string;
  readonly #text: RuleText;
  readonly #logger: Logger;
  /** Rules that a newer version wrote. They do not run, but survive until that version is back. */
  #unreadable: unknown[] = [];

  constructor(path: string, logger: Logger, text: RuleText = textAt(path)) {
    this.#text = text;
    this.#path = path;
    this.#logger = logger;
  }

  /** A damaged file is set aside. */
  async read(): Promise<StoredRule[]> {
    const text = await this.#text.read();
    if (text === undefined) return [];
    const entries = fileSchema.safeParse(parseJson(text)).data?.rules;
    if (entries === undefined) {
      const aside = `${this.#path}.damaged-${new Date().toISOString().replaceAll(/[:.]/g, "-")}`;
      await rename(this.#path, aside);
      this.#logger.error({ aside }, "The file with this node's rules is damaged. Save each rule again");
      return [];
    }
    const rules = entries.map((entry) => storedRuleSchema.safeParse(entry).data);
    this.#unreadable = entries.filter((_, index) => rules[index] === undefined);
    if (this.#unreadable.length > 0)
      this.#logger.warn(
        { count: this.#unreadable.length },
        "Some rules need a newer version, and do not run",
      );
    return withoutNamesakes(rules.filter((rule) => rule !== undefined)).map(withReminders);
  }

  /** @throws MeshError UNAVAILABLE */
  async write(rules: readonly StoredRule[], { maySpill }: WriteOptions = {}): Promise<void> {
    const entries = this.#entries(rules);
    const text = JSON.stringify({ rules: entries });
    try {
      // An empty list is synced first, so that a power cut cannot bring the last rule back.
      await (maySpill && entries.length > 0 ? this.#text.write(text) : this.#text.writeDurably(text));
      if (entries.length === 0) await rm(this.#path);
    } catch (error) {
      throw writeError(error);
    }
  }

  /** Writes a temporary file. A full or read-only disk refuses that even without a sync. @throws MeshError UNAVAILABLE */
  async checkWritable(rules: readonly StoredRule[]): Promise<void> {
    const temporary = `${this.#path}.${randomUUID()}`;
    const text = JSON.stringify({ rules: this.#entries(rules) });
    try {
      await writeFile(temporary, text, { mode: 0o600 });
    } catch (error) {
      throw writeError(error);
    } finally {
      await rm(temporary, { force: true });
    }
  }

  #entries(rules: readonly StoredRule[]): unknown[] {
    return [...this.#unreadable, ...rules.map(withoutReminders)];
  }
}

function writeError(cause: unknown): MeshError {
  return new MeshError("UNAVAILABLE", "The node could not write its rules to the disk", { cause });
}

/** Release 0.2.0 would not run an alarm with this field, so it is stored only in the signed text, which that release keeps. */
function withoutReminders(rule: StoredRule): StoredRule {
  const { remindEverySeconds: _seconds, ...spec } = rule.spec;
  return { ...rule, spec };
}

function withReminders(rule: StoredRule): StoredRule {
  return { ...rule, spec: { ...rule.spec, ...remindersSchema.safeParse(parseJson(rule.text ?? "{}")).data } };
}

/** An earlier release lets a user reuse the name of a rule that it cannot read. The newer rule wins, but not against a block. */
function withoutNamesakes(rules: readonly StoredRule[]): StoredRule[] {
  return [...Map.groupBy(rules, ({ spec }) => spec.name).values()].flatMap(
    (namesakes) =>
      namesakes.find(({ spec }) => spec.enabled && spec.block !== undefined) ?? namesakes.slice(-1),
  );
}
