import { beforeAll, describe, expect, it } from "vitest";
import type { Journal, JournalRecord, JournalScan } from "../journal/journal.ts";

export interface WrittenLine {
  readonly timeMs: number;
  /** Counts the boots, and never falls. */
  readonly boot: number;
  readonly unit: string;
  readonly severity: number;
  readonly message: string;
}

export interface JournalBench {
  readonly journal: Journal;
  write(lines: readonly WrittenLine[]): Promise<void>;
}

const START_MS = Date.now() - 3_600_000;
const never = new AbortController().signal;

function line(second: number, unit: string, message: string, severity = 6): WrittenLine {
  return { timeMs: START_MS + second * 1_000, boot: second < 10 ? 0 : 1, unit, severity, message };
}

const LINES = [
  line(1, "kernel", "booting"),
  line(2, "ssh.service", "listening"),
  line(10, "kernel", "under-voltage", 2),
  line(20, "cron.service", "\u001b[31mred\u001b[0m\r\nand\u0000more", 4),
  line(30, "ssh.service", "accepted"),
];
const MESSAGES = ["booting", "listening", "under-voltage", "red\nand\ufffdmore", "accepted"];

/** Contract tests for every adapter of `Journal`. @param make creates an empty journal */
export function describeJournalContract(name: string, make: () => Promise<JournalBench>): void {
  describe(`the journal port: ${name}`, () => {
    let journal: Journal;
    let all: readonly JournalRecord[];
    async function read(scan: JournalScan): Promise<JournalRecord[]> {
      const records: JournalRecord[] = [];
      for await (const batch of journal.scan(scan, never)) records.push(...batch);
      return records;
    }
    const messages = async (scan: Partial<JournalScan>) =>
      (await read({ direction: "forward", ...scan })).map(({ message }) => message);

    beforeAll(async () => {
      const bench = await make();
      await bench.write(LINES);
      journal = bench.journal;
      all = await read({ direction: "forward" });
    });

    it("reads all boots in both directions, with clean text", async () => {
      expect(all.map(({ message }) => message)).toEqual(MESSAGES);
      expect(all[2]).toMatchObject({ timeMs: START_MS + 10_000, unit: "kernel", severity: 2 });
      expect(await messages({ direction: "backward" })).toEqual(MESSAGES.toReversed());
    });

    it("filters by unit, priority and boot", async () => {
      expect(await messages({ unit: "ssh" })).toEqual(["listening", "accepted"]);
      expect(await messages({ unit: "kernel" })).toEqual(["booting", "under-voltage"]);
      expect(await messages({ unit: "--version" })).toEqual([]);
      expect(await messages({ priority: "err" })).toEqual(["under-voltage"]);
      expect(await messages({ boot: -1 })).toEqual(["booting", "listening"]);
      expect(await messages({ boot: 0, unit: "kernel" })).toEqual(["under-voltage"]);
      await expect(messages({ boot: -5 })).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    });

    it("keeps every record up to untilMs", async () => {
      const found = await messages({ direction: "backward", untilMs: START_MS + 10_000 });
      expect(found.slice(-3)).toEqual(["under-voltage", "listening", "booting"]);
    });

    it("resumes from a cursor, even if the filter excludes its record", async () => {
      const cursor = all[2]?.cursor;
      expect(await messages({ cursor })).toEqual(MESSAGES.slice(3));
      expect(await messages({ cursor, direction: "backward" })).toEqual(["listening", "booting"]);
      expect(await messages({ cursor, unit: "ssh" })).toEqual(["accepted"]);
      expect(await messages({ cursor, unit: "ssh", direction: "backward" })).toEqual(["listening"]);
      expect(await messages({ cursor: all[4]?.cursor })).toEqual([]);
      expect(await messages({ cursor: all[4]?.cursor, unit: "kernel" })).toEqual([]);
      await expect(messages({ cursor: "1.2" })).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    });

    it("reports which cursors and units exist", async () => {
      expect(await journal.has(all[1]?.cursor ?? "", never)).toBe(true);
      expect(await journal.has(`${"f".repeat(32)}.1.${"f".repeat(32)}.1.1.1`, never)).toBe(false);
      expect((await journal.units(never)).toSorted()).toEqual(["cron.service", "ssh.service"]);
    });

    it("follows from a cursor of an earlier boot", async () => {
      let first: JournalRecord | undefined;
      for await ([first] of journal.scan({ direction: "follow", cursor: all[0]?.cursor }, never)) break;
      expect(first?.message).toBe("listening");
    });

    it("follows from the start, until the signal aborts", async () => {
      const bench = await make();
      await bench.write(LINES);
      const stop = new AbortController();
      const seen: string[] = [];
      const follow = async () => {
        for await (const batch of bench.journal.scan({ direction: "follow" }, stop.signal)) {
          seen.push(...batch.map(({ message }) => message));
          if (seen.length === LINES.length) await bench.write([line(40, "ssh.service", "later")]);
          if (seen.length > LINES.length) stop.abort(new Error("enough"));
        }
      };
      await expect(follow()).rejects.toThrow("enough");
      expect(seen).toEqual([...MESSAGES, "later"]);
    });
  });
}
